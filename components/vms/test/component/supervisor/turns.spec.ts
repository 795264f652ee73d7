/** Tests the turns of host processes together with their daemon's side, without the channel. */
import type { HeavyJob } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { createVirtualClock } from '@mycelium/simulator'
import { MemoryNetwork } from '@mycelium/test-support/memory-network'
import { expect, test } from 'vitest'
import type { FromHost } from '../../../src/host-protocol/host-wire.ts'
import { CopyTurns } from '../../../src/host-process/copy-turns.ts'
import { GuestTurns } from '../../../src/component/supervisor/guest-turns.ts'
import { HostTurns } from '../../../src/host-process/host-turns.ts'

const [SELF, OTHER] = ['self', 'other'] as NodeId[] as [NodeId, NodeId]
const NEVER = new AbortController().signal

function createHost() {
  const told: FromHost[] = []
  const turns = new HostTurns((message) => told.push(message) > 0)
  turns.setQueue(true)
  return { told, turns }
}

test('a host goes ahead without a daemon, and asks nothing of one without a queue', async () => {
  const { told, turns } = createHost()
  const waiting = turns.take('boot', NEVER)
  expect(turns.isBootWaiting).toBe(true)
  turns.setQueue(false)
  for (const turn of [await waiting, await turns.take('copy', NEVER)]) turn[Symbol.dispose]()
  expect([told, turns.isBootWaiting]).toEqual([[{ type: 'ask-turn', id: 1, kind: 'boot' }], false])
})

test('a boot that begins again ends its earlier turn, for which it would wait', async () => {
  const { told, turns } = createHost()
  for (const id of [1, 2]) {
    const waiting = turns.take('boot', NEVER)
    turns.granted(id)
    await waiting
  }
  expect(told.slice(1)).toEqual([
    { type: 'end-turn', id: 1 },
    { type: 'ask-turn', id: 2, kind: 'boot' },
  ])
})

test('only a standby that needs a whole copy waits for a turn', async () => {
  const { told, turns } = createHost()
  const network = new MemoryNetwork()
  network.provider(OTHER).accept('vm/')
  const copies = new CopyTurns(turns)
  const dial = () => copies.over(network.provider(SELF), 'continue').open(OTHER, 'vm/db')
  const types = (): string[] => told.splice(0).map(({ type }) => type)

  copies.setConnected([OTHER])
  const first = dial()
  expect([types(), network.opened.length]).toEqual([['ask-turn'], 0])
  turns.granted(1)
  await first
  copies.inSync([OTHER])
  await dial()
  expect(types()).toEqual(['end-turn'])

  for (const nodes of [[], [OTHER]]) copies.setConnected(nodes)
  const afterReboot = dial()
  turns.granted(2)
  await afterReboot
  for (const nodes of [[], [OTHER]]) copies.setConnected(nodes)
  copies.tookOver()
  await dial()
  expect(types()).toEqual(['ask-turn', 'end-turn'])
})

test('a copy that clients wait for needs no turn', async () => {
  const { told, turns } = createHost()
  const network = new MemoryNetwork()
  network.provider(OTHER).accept('vm/')
  const copies = new CopyTurns(turns)
  copies.setConnected([OTHER])
  const dialled = copies.over(network.provider(SELF), 'hold').open(OTHER, 'vm/db')
  expect(told).toEqual([])
  await dialled
})

function createDaemon(order: readonly string[], active: Record<string, NodeId> = {}) {
  const clock = createVirtualClock()
  const queued: string[] = []
  const turn = ({ name, rank }: HeavyJob): Promise<Disposable> => {
    queued.push(`${rank}: ${name}`)
    return Promise.resolve({ [Symbol.dispose]: () => {} })
  }
  const definitions = () =>
    ['dns', 'db', 'media'].map((name) => ({ name, hosts: [SELF, OTHER], isStopped: false }))
  const activeOf = (vm: string) => Promise.resolve(active[vm])
  const deps = { clock, self: SELF, heavyWork: { turn }, definitions, activeOf }
  const keepsMemoryFor = (vm: string): boolean => vm !== 'media'
  const turns = new GuestTurns({ ...deps, keepsMemoryFor, hostOf: () => undefined }, order)
  const boot = (vm: string, isEarly = false): void =>
    void turns.serve(vm, { kind: 'boot', isEarly, grant: () => {}, signal: NEVER })
  return { clock, queued, boot }
}

test("boots enter the queue in the owner's order, whichever asks first", async () => {
  const { clock, queued, boot } = createDaemon(['dns', 'removed', 'db'])
  for (const vm of ['media', 'db', 'dns']) {
    boot(vm)
    await clock.advance(5_000)
  }
  expect(queued).toEqual(['0: the boot of dns', '2: the boot of db', '3: the boot of media'])
})

test('an early boot needs kept memory, and waits for earlier guests that others hold', async () => {
  const { clock, queued, boot } = createDaemon(['dns'], { dns: OTHER })
  for (const vm of ['media', 'db', 'dns']) {
    boot(vm, true)
    await clock.advance(1_000)
  }
  expect(queued).toEqual(['0: the boot of dns', '1: the boot of db'])
})

test('a boot waits for no guest that runs elsewhere, and a minute for one that fails', async () => {
  const { clock, queued, boot } = createDaemon(['dns', 'db'], { dns: OTHER })
  boot('media')
  await clock.advance(59_000)
  expect(queued).toEqual([])
  await clock.advance(1_000)
  boot('db')
  await clock.advance(0)
  expect(queued).toEqual(['2: the boot of media', '1: the boot of db'])
})
