/** Assigns each published port one fixed number, which the LAN can forward to. */
import { advise } from '@mycelium/interface/errors'
import {
  type ComposeModel,
  type ComposePort,
  type ProjectPort,
  replicasOf,
} from '../model/project-source.ts'
import type { RemarksAt } from '../model/outline.ts'

const FEWER_PORTS =
  'make its ranges smaller, or replace its ports by network_mode: host, and deploy it with ' +
  '--lan-device'

/** The range in which Docker looks for a free port. */
const ANY_PORT = [32_768, 60_999] as const
/** The maximum number of ports that one VM can publish on the LAN. */
const PORTS_MAX = 1_024

/** The engine adds firewall rules for each port, which takes over a second when emulated. */
const QUICK_PORTS_MAX = 50

interface PortRequest extends ComposePort {
  readonly service: string
}

type Fixed = ProjectPort & { readonly target: number }

/**
 * Returns the model with fixed ports, and those ports.
 * @param known - `enginePort` is reserved in the guest, and the file's `ports` lack those `added`
 */
export function fixPorts(
  model: ComposeModel,
  known: { readonly enginePort: number; readonly added: readonly number[] },
  at: RemarksAt,
): { readonly model: ComposeModel; readonly ports: readonly ProjectPort[] } {
  const { enginePort } = known
  const fixed = new Map<string, Fixed>()
  for (const request of requestsOf(model, at)) {
    const { service, target, published } = request
    const remarks = at(['services', service, 'ports'], isExact(request) ? published : `${target}`)
    const protocol = request.protocol?.toLowerCase() ?? 'tcp'
    const address = request.host_ip
      ?.replace(/^(?:0\.0\.0\.0|::)$/, '')
      .replace(/^::1$/, '127.0.0.1')
    const port = choose(request, (one) => one !== enginePort && !fixed.has(`${one}/${protocol}`))
    const key = `${port}/${protocol}`
    const other = fixed.get(key)
    if ((protocol !== 'tcp' && protocol !== 'udp') || address?.includes(':')) {
      remarks.refuse(advise('only TCP and UDP over IPv4 are published', 'remove this port'))
    } else if (!(port >= 1 && port <= 65_535)) {
      remarks.refuse('a port is a number from 1 to 65535')
    } else if (
      key === `${enginePort}/tcp` ||
      (other && (other.service !== service || other.target !== target))
    ) {
      const user = other?.service ?? "the guest's engine"
      remarks.refuse(advise(`port ${key} is taken by ${user}`, 'choose another'))
    } else if (fixed.size === PORTS_MAX) {
      remarks.refuse(advise(`a project publishes at most ${PORTS_MAX} ports`, FEWER_PORTS))
      break
    } else if (other) {
      if (other.address !== (address || undefined))
        remarks.warn(`port ${key} is published only on its first address`)
    } else {
      if (!isExact(request))
        remarks.warn(
          `port ${target} is published as ${port}, where Docker would choose a random port`,
        )
      if (address && !address.startsWith('127.')) {
        remarks.warn(
          `${address} must be in the LAN's address range, and not a machine's own address`,
        )
      }
      fixed.set(key, { service, port, protocol, target, ...(address && { address }) })
    }
  }
  warnOfRanges(model, [...fixed.values()], at)
  const services = Object.entries(model.services).map(
    ([name, { ports: requested, ...service }]) => {
      const ports = [...fixed.values()]
        .filter((one) => one.service === name)
        .map(({ port, target, protocol }) => ({ target, published: `${port}`, protocol }))
      return [
        name,
        requested && service['network_mode'] !== 'host' ? { ...service, ports } : service,
      ] as const
    },
  )
  return {
    model: { ...model, services: Object.fromEntries(services) },
    ports: [...fixed.values()].map(({ target: _, ...one }) =>
      one.protocol === 'tcp' && known.added.includes(one.port) ? { ...one, isInferred: true } : one,
    ),
  }
}

function warnOfRanges({ services }: ComposeModel, fixed: readonly Fixed[], at: RemarksAt): void {
  for (const [name, { length }] of Map.groupBy(fixed, ({ service }) => service)) {
    if (length <= QUICK_PORTS_MAX || services[name]?.['network_mode'] === 'host') continue
    at(['services', name, 'ports']).warn(
      `${name} publishes ${length} ports, so each start may take minutes. ` +
        'With network_mode: host, it does not',
    )
  }
}

const isExact = ({ published = '0' }: PortRequest): boolean => !/^0?$|-/.test(published)

/** Returns the requested ports, those with an exact number first. */
function requestsOf({ services }: ComposeModel, at: RemarksAt): PortRequest[] {
  const requests = Object.entries(services).flatMap(([name, service]) => {
    const { ports = [] } = service
    if (ports.length > 0 && replicasOf(service) > 1) {
      at(['services', name, 'ports']).refuse(
        advise('replicas cannot share a port', 'keep one, or publish a proxy in front of them'),
      )
    }
    const isBare = service['network_mode'] === 'host'
    return ports.map((port) => ({
      ...port,
      service: name,
      ...(isBare && { published: `${port.target}` }),
    }))
  })
  return [...requests.filter(isExact), ...requests.filter((request) => !isExact(request))]
}

function choose(
  { target, published = '' }: PortRequest,
  isFree: (port: number) => boolean,
): number {
  const isAny = Number(published) === 0
  if (isAny && isFree(target)) return target
  const [first = 0, last = first] = isAny ? ANY_PORT : published.split('-').map(Number)
  let port = first
  while (port < last && !isFree(port)) port++
  return port
}
