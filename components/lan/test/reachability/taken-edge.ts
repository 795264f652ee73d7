import { batchOf, framesIn, openTap } from '@mycelium/gateway'
import { createSystemClock } from '@mycelium/interface/system'
import { certifyNodeKey, startLinkRelay } from '@mycelium/rhizomorph'
import { Tunnel } from '../../src/component/edge/tunnel.ts'
import { type FromEdge, NODE_KEYS, RELAY_PORTS, toEdge } from '../../src/component/edge/wire.ts'
import { idOf, seedOf } from '../edge-kit.ts'

/**
 * Stands in for an edge that applies none of its own rules. The interface `tunnel` of this network
 * namespace leads straight to the gateway that connects.
 *
 * @param address - the address from which it wants the gateway's replies to come
 */
export async function runTakenEdge(mac: readonly number[], address: string): Promise<void> {
  const [clock, tap] = [createSystemClock(), openTap({ name: 'tunnel' })]
  let tunnel: Tunnel<FromEdge, unknown> | undefined
  const ignore = (): void => {}
  const frames = (all: Iterable<Uint8Array>): void =>
    tap.send(batchOf([...all].map((frame) => (frame.set(mac), frame))))
  tap.receive((batch) => tunnel?.send([...framesIn(batch)]), ignore)
  await startLinkRelay(
    {
      trust: { ...NODE_KEYS, mayLink: () => true },
      serve: (socket) => {
        tunnel = new Tunnel(
          { clock, schema: toEdge, control: ignore, tick: ignore, frames },
          socket,
        )
        const status = { address, mtu: 1_500, served: [], isRelaying: false }
        tunnel.tell({ status })
      },
    },
    {
      credentials: certifyNodeKey(idOf(0), seedOf(0)),
      listen: { hosts: ['0.0.0.0'], port: RELAY_PORTS.links },
    },
  )
}
