import { createVmPort, type GatewaysVmPort, LAN_DEVICE_VLAN, openTap } from '@mycelium/gateway'
import type { BulkChannelProvider, NodeId } from '@mycelium/interface'
import { withTagged } from './tagged-cards.ts'

export interface Cards {
  /** The id of a private network, for which it gets the interface `vlan`. */
  readonly vlan?: number
  /** If true, it gets the interface `eth1` as its card on the LAN. */
  readonly hasLanCard?: boolean
  /** @default the one named `gateway` */
  readonly gateways?: readonly NodeId[]
}

/** Makes the interface `eth0` of this network namespace the network card of a VM. */
export async function plugIn(
  channels: BulkChannelProvider,
  vm: string,
  { vlan, hasLanCard, gateways = ['gateway' as NodeId] }: Cards,
): Promise<GatewaysVmPort> {
  const tap = openTap({ name: 'eth0' })
  const first = vlan === undefined ? tap : withTagged(tap, 'vlan', vlan)
  const card = hasLanCard ? withTagged(first, 'eth1', LAN_DEVICE_VLAN) : first
  const port = createVmPort({ channels }, { vm, gateways })
  await port.activate({ fencing: 1n })
  port.open()
  port.receive((frames) => card.send(frames))
  card.receive(
    (frames) => port.send(frames),
    () => {},
  )
  return port
}
