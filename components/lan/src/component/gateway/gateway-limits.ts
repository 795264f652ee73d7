/** How many VMs the gateways serve, and what the owner is told about more. */
import { ConflictError, type Directory, type Finding } from '@mycelium/component'
import { VMS_MAX } from '@mycelium/gateway'
import type { NodeId } from '@mycelium/interface'
import { FORMER_VMS_MAX, GATEWAY_SERVICE } from '../../constants.ts'
import { isSameNetwork, parseIpv4Interface } from '../../core/ipv4.ts'
import type { NetworkedVm } from '../../core/networked-vm.ts'
import { FINDINGS } from './findings.ts'

type Offers = Pick<Directory, 'offersOf'>
type Connected = Pick<NetworkedVm, 'gateways' | 'network'>

/**
 * Returns the gateways, reachable or not, that serve only {@link FORMER_VMS_MAX} VMs. With
 * `forGood`, that includes those that are trying an upgrade, and so may return to such a release.
 */
export function olderGateways(directory: Offers, { forGood = false } = {}): NodeId[] {
  return directory
    .offersOf(GATEWAY_SERVICE)
    .filter(({ details }) => !details?.['vmsMax'] || (forGood && details['triesRelease']))
    .map(({ node }) => node)
}

/**
 * Checks that the gateways of a new VM can serve one more. All VMs of its subnet count, because a
 * gateway is later added to each of them.
 *
 * @throws {ConflictError} they cannot
 */
export function checkGatewayRoom(
  vm: Connected,
  all: readonly Connected[],
  directory?: Offers,
): void {
  const subnetOf = ({ network }: Connected) => network && parseIpv4Interface(network.address)
  const neighbors = all.filter((other) => {
    const [own, its] = [vm, other].map(subnetOf)
    if (own && its && isSameNetwork(own, its)) return true
    return other.gateways.some((node) => vm.gateways.includes(node))
  })
  const limit = (count: number) => `at most ${count} projects and VMs, including stopped ones`
  if (neighbors.length >= VMS_MAX)
    throw new ConflictError(`a gateway serves ${limit(VMS_MAX)}`, { remedy: 'remove one' })
  if (neighbors.length < FORMER_VMS_MAX || directory === undefined) return
  const old = olderGateways(directory, { forGood: true }).find((node) =>
    [vm, ...neighbors].some(({ gateways }) => gateways.includes(node)),
  )
  if (old === undefined) return
  throw new ConflictError(
    `until its upgrade is finished, the gateway ${old} serves ${limit(FORMER_VMS_MAX)}`,
    { remedy: 'upgrade it, or remove one' },
  )
}

/** Reports the gateways that leave VMs out, since earlier releases create VMs without a check. */
export function gatewayLimitFindings(all: readonly Connected[], directory: Offers): Finding[] {
  const served = all.filter(({ gateways }) => gateways.length > 0)
  if (served.length <= FORMER_VMS_MAX) return []
  const byGateway = Map.groupBy(
    served.flatMap(({ gateways }) => gateways),
    (node) => node,
  )
  return [
    ...olderGateways(directory).map((gateway) => FINDINGS['gateway-outdated']({ gateway })),
    ...[...byGateway].flatMap(([gateway, { length: count }]) =>
      count > VMS_MAX ? FINDINGS['gateway-full']({ gateway, count, countMax: VMS_MAX }) : [],
    ),
  ]
}
