import { createMemoryTransports } from '@mycelium/interface/testing'
import type { NodeId } from '@mycelium/interface'
import { createWorld } from '@mycelium/simulator'
import { expect, onTestFinished, test, vi } from 'vitest'
import { watchNode } from '../../src/component/watch-node.ts'
import { encodeAnswer } from '../../src/introduction-wire.ts'
import { targetsElsewhere } from '../../src/probe-targets.ts'
import { createNet } from '../member-harness.ts'

const WAIT = { timeout: 60_000, interval: 5 }

function signalOfTest(): AbortSignal {
  const ended = new AbortController()
  onTestFinished(() => ended.abort())
  return ended.signal
}

test('a node is down while its port is unreachable, and up again at a new address', async () => {
  const { net, opener, acceptor, cables } = await createNet(1)
  const transport = net.wires.transports.find(({ self }) => self === opener.node)!
  const changes: boolean[] = []
  let ticks = 0
  watchNode(
    { clock: net.clock, transport, changed: (is) => void changes.push(is) },
    acceptor.node,
    {
      quietMs: 10,
      probes: 2,
      heardAt: () => void ticks++,
      signal: signalOfTest(),
    },
  )
  await vi.waitUntil(() => ticks > 3, WAIT)
  expect(changes).toEqual([])
  await cables[0]?.close()
  await vi.waitUntil(() => changes.length === 1, WAIT)
  acceptor.hosts = ['127.0.0.1']
  net.wires.disconnect(opener.node, acceptor.node)
  net.wires.connect(opener.node, acceptor.node)
  await vi.waitUntil(() => changes.length === 2, WAIT)
  expect(changes).toEqual([true, false])
})

test('a node of an older release is asked once, and never probed', async () => {
  const { clock } = createWorld({ seed: 1 })
  const [own, old] = createMemoryTransports({ clock }, ['own', 'old'] as NodeId[]).transports
  let requests = 0
  old!.handle(() => {
    requests++
    return Promise.resolve(encodeAnswer({ hosts: ['127.0.0.1'], port: 1 }))
  })
  const heardAt = vi.fn(() => undefined)
  const init = { quietMs: 10, probes: 2, heardAt, signal: signalOfTest() }
  watchNode({ clock, transport: own!, changed: () => {} }, old!.self, init)
  await clock.runUntilIdle()
  expect(requests).toBe(1)
  expect(heardAt).not.toHaveBeenCalled()
})

test('addresses that this machine has too are probed only if the peer has no other', () => {
  const at = (...hosts: string[]) => hosts.map((host) => ({ host, port: 1 }))
  const own = ['127.0.0.1', '172.17.0.1', '192.0.2.1']
  expect(targetsElsewhere(at('127.0.0.1', '172.17.0.1', '192.0.2.2'), own)).toEqual(at('192.0.2.2'))
  expect(targetsElsewhere(at('192.0.2.1', '127.0.0.2'), own)).toEqual(at('192.0.2.1', '127.0.0.2'))
})
