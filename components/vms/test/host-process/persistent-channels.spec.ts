import type { BulkChannel, NodeId } from '@mycelium/interface'
import { createVirtualClock, type VirtualClock } from '@mycelium/simulator'
import { MemoryNetwork } from '@mycelium/test-support/memory-network'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { PersistentChannels } from '../../src/host-process/persistent-channels.ts'

const PURPOSE = 'vm/db/leases/1'
const [SELF, A, B] = ['self', 'a', 'b'] as NodeId[] as [NodeId, NodeId, NodeId]
/** This exceeds the retry delay. */
const LONG_MS = 1_000

let clock: VirtualClock
let network: MemoryNetwork
let channels: PersistentChannels
/** The channels that are being served. */
let served: Set<BulkChannel>
let serve: (channel: BulkChannel) => Promise<void>

beforeEach(() => {
  clock = createVirtualClock()
  network = new MemoryNetwork()
  for (const node of [A, B]) network.provider(node).accept('vm/')
  served = new Set()
  serve = async (channel) => {
    for await (const _ of channel.receive());
  }
  channels = new PersistentChannels(
    { clock, channels: network.provider(SELF) },
    {
      purpose: PURPOSE,
      serve: async (channel) => {
        served.add(channel)
        try {
          await serve(channel)
        } finally {
          served.delete(channel)
        }
      },
    },
  )
})
afterEach(async () => {
  await channels[Symbol.asyncDispose]()
})

function servedNodes(): string {
  return [...served].map(({ remote }) => remote).join()
}

async function setNodes(...nodes: NodeId[]): Promise<void> {
  channels.setNodes(nodes)
  await clock.advance(0)
}

describe('persistent channels', () => {
  it('are kept open, one per node, while that node is listed', async () => {
    await setNodes(A, B)
    await setNodes(B, A)
    expect([servedNodes(), network.opened.length]).toEqual(['a,b', 2])
    expect(network.lastTo(A).opener.purpose).toBe(PURPOSE)
    await setNodes(B)
    await clock.advance(LONG_MS)
    expect([servedNodes(), network.opened.length]).toEqual(['b', 2])
    expect(network.lastTo(A).acceptor.state).toBe('closed')
  })

  it.each([
    ['lost', () => network.lastTo(A).lose()],
    ['closed by the peer', async () => await network.lastTo(A).acceptor.close()],
    ['aborted by the peer', () => network.lastTo(A).acceptor.abort(new Error('enough'))],
  ])('are reopened after they were %s', async (_, end) => {
    await setNodes(A)
    await end()
    await clock.advance(0)
    expect([servedNodes(), network.opened.length]).toEqual(['', 1])
    await clock.advance(LONG_MS)
    expect([servedNodes(), network.opened.length]).toEqual(['a', 2])
  })

  it('are closed when their handler fails, and reopened', async () => {
    const usual = serve
    serve = async () => await Promise.reject(new Error('what a message'))
    await setNodes(A)
    expect(network.lastTo(A).acceptor.state).toBe('closed')
    serve = usual
    await clock.advance(LONG_MS)
    expect(servedNodes()).toBe('a')
  })

  it('are retried until the node is reachable', async () => {
    network.away.add(A)
    await setNodes(A)
    await clock.advance(10 * LONG_MS)
    expect(servedNodes()).toBe('')
    network.away.delete(A)
    await clock.advance(LONG_MS)
    expect(servedNodes()).toBe('a')
  })

  it('are reopened less often while they fail, and quickly after one has lasted', async () => {
    const usual = serve
    serve = async () => await Promise.reject(new Error('not ready'))
    await setNodes(A)
    await clock.advance(60_000)
    const before = network.opened.length
    await clock.advance(9_000)
    expect(network.opened.length - before).toBe(10)
    serve = usual
    await clock.advance(60_000)
    network.lastTo(A).lose()
    await clock.advance(0)
    await clock.advance(250)
    expect(servedNodes()).toBe('a')
  })

  it('leave no channel or timer behind when disposed', async () => {
    network.away.add(B)
    await setNodes(A, B)
    await channels[Symbol.asyncDispose]()
    expect([servedNodes(), clock.pendingCount]).toEqual(['', 0])
    expect(network.lastTo(A).acceptor.state).toBe('closed')
  })
})
