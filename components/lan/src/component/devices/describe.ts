/** Builds the status of the cards that VMs have on the LAN. */
import type { AbortOptions } from '@mycelium/interface'
import { signalOnly } from '@mycelium/interface/arguments'
import type { NetworkedVm } from '../../core/networked-vm.ts'
import type { Device } from '../lan/commands.ts'
import { leaseNameOf, statusCodec } from '../lan/gateway-state.ts'
import type { LanDeps } from '../lan/publisher.ts'
import { deviceSlotOf } from '../virtual-mac.ts'
import { ableAmong, deviceOffersIn } from './offers.ts'

export async function describeDevices(
  { vms, leases, directory }: LanDeps,
  options: AbortOptions,
): Promise<Device[]> {
  const describe = async (definition: NetworkedVm, mac: string): Promise<Device> => {
    const { name: vm, gateways, isIsolated } = definition
    const lease = leaseNameOf(deviceSlotOf(vm))
    const { holder, record } = await leases.read(lease, signalOnly(options))
    const { address, problems = [] } = statusCodec.decode(record, lease) ?? {}
    const offers = deviceOffersIn(directory)
    const standbys = ableAmong(offers, gateways).flatMap(({ node }) =>
      node === holder ? [] : node,
    )
    const reasons = offers.flatMap(({ node, why }) =>
      why && gateways.includes(node) ? `; ${node} cannot, as ${why}` : [],
    )
    const unheld = isIsolated
      ? 'its card is off the LAN while it is a copy without a route out'
      : `no gateway holds its card on the LAN now${reasons.join('')}`
    const notes = holder ? problems.map(([, problem]) => problem) : [unheld]
    return { vm, mac, ...(holder && { holder, address }), standbys, notes }
  }
  const all = vms.definitions.all.flatMap((one) => (one.lanMac ? describe(one, one.lanMac) : []))
  return await Promise.all(all)
}
