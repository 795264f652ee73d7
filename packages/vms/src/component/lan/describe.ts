/** Builds the status of a published VM. */
import type { NodeId } from '@mycelium/interface'
import { endpointOf, type Publication } from '../../core/lan/plan.ts'
import { formatPorts, isLocal, urlOf } from '../../core/lan/ports.ts'
import type { Published } from './commands.ts'
import type { VirtualIpStatus } from './gateway-state.ts'

export interface Found {
  readonly holder?: NodeId | undefined
  readonly status?: VirtualIpStatus | undefined
  /** The gateways that could hold its virtual IP. */
  readonly able: readonly NodeId[]
  readonly names: readonly [string, string]
  readonly isStopped: boolean
  /** A problem with its loopback ports on the responding node. */
  readonly localProblem: string | undefined
}

export function describePublication(publication: Publication, found: Found): Published {
  const { vm, ports } = publication
  const { holder, status, able, names } = found
  const address = status?.address
  const hosts = address === undefined ? [] : [address, names[0]]
  const notes = notesOf(publication, found)
  const urls = ports
    .toSorted((one, other) => Number(isLocal(other)) - Number(isLocal(one)))
    .flatMap((one) => {
      const closed = `${endpointOf(one.address ?? address ?? '', one)} `
      if (notes.some((note) => note.startsWith(closed))) return []
      return (one.address ? [one.address] : hosts).map((host) => urlOf(host, one))
    })
  return {
    vm,
    ...(address !== undefined && { address, holder }),
    ...(publication.address && { host: status?.whyPorts ? names[0] : publication.address }),
    names: publication.address === undefined ? [] : [...names],
    ports: ports.map(formatPorts),
    urls,
    standbys: able.filter((node) => node !== holder),
    notes,
  }
}

function notesOf(
  { vm, address, ports }: Publication,
  { status, isStopped, localProblem }: Found,
): string[] {
  const { stranger, whyPorts, problems = [] } = status ?? {}
  const notes = [
    isStopped && `it is stopped: mycelium vm start ${vm}`,
    stranger && `${stranger} has ${address}: publish ${vm} again, and it gets another address`,
    address && !stranger && !status?.address && `no gateway holds ${address} now`,
    whyPorts && `that gateway cannot hold ${address}, as ${whyPorts}: it forwards its own ports`,
    whyPorts &&
      'so use the name; connections end with that daemon, and the guest sees no client address',
    ports.some(isLocal) && 'ports of 127.x are open on each gateway, for its own programs',
    ...problems.map(([of, problem]) => of === vm && problem),
    localProblem,
  ]
  return notes.filter((note) => typeof note === 'string')
}
