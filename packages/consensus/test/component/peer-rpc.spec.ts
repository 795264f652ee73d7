/** Tests how members exchange their cards through peer RPC. */
import type { NodeId } from '@mycelium/interface'
import { createMemoryTransports } from '@mycelium/interface/testing'
import { createVirtualClock } from '@mycelium/simulator'
import { peerDepsOf } from '@mycelium/test-support/peer-deps'
import { expect, it, onTestFinished, vi } from 'vitest'
import { PeerRpc } from '../../src/component/peer-rpc.ts'

it('announces a changed card again at the next poll if the transport dropped it', async () => {
  const clock = createVirtualClock()
  const nodes = ['a', 'b'] as NodeId[]
  const ended = new AbortController()
  onTestFinished(() => ended.abort())
  const { transports } = createMemoryTransports({ clock }, nodes)
  let log: string | undefined = undefined
  const [founder, other] = transports.map((transport) => {
    const rpc = new PeerRpc({
      clock,
      ...peerDepsOf(),
      transport: () => transport,
      logger: { log: () => {} },
      signal: ended.signal,
      card: () => ({ log, height: 0, seat: undefined, approved: [], rejected: [] }),
      answer: () => Promise.resolve(undefined),
      heard: () => Promise.resolve(),
    })
    rpc.start()
    return rpc
  }) as [PeerRpc, PeerRpc]
  other.poll(nodes)
  await other.settled()

  log = 'ab'.repeat(32)
  // A fabric drops messages like this briefly after a peer, whose component was off, refused a
  // stream.
  const send = vi.spyOn(transports[0]!, 'send').mockReturnValueOnce(false)
  for (let polls = 0; polls < 3; polls++) founder.poll(nodes)
  await vi.waitFor(() => expect(other.cards.get(nodes[0]!)?.log).toBe(log))
  expect(send).toHaveBeenCalledTimes(2)
})
