import { createVmPort, openTap } from '@mycelium/gateway'
import type { BulkChannelProvider, NodeId } from '@mycelium/interface'
import { withVlan } from './vlan-card.ts'

/** Makes the interface `eth0` of this network namespace the network card of a VM. */
export async function plugIn(
  channels: BulkChannelProvider,
  vm: string,
  gateways: readonly NodeId[],
  vlan?: number,
): Promise<void> {
  const tap = openTap({ name: 'eth0' })
  const card = vlan === undefined ? tap : withVlan(tap, vlan)
  const port = createVmPort({ channels }, { vm, gateways })
  await port.activate({ fencing: 1n })
  port.open()
  port.receive((frames) => card.send(frames))
  card.receive(
    (frames) => port.send(frames),
    () => {},
  )
}
