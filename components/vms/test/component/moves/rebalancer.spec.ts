import { createVirtualClock } from '@mycelium/simulator'
import { expect, it, onTestFinished } from 'vitest'
import { VMS_HISTORY } from '../../../src/component/history.ts'
import { type RebalancerDeps, runRebalancer } from '../../../src/component/moves/rebalancer.ts'
import { surveyed } from '../../core/placement/layout-kit.ts'
import { loadsOf } from '../../core/moves/load-kit.ts'
import { someVm } from '../../some-vm.ts'

const MINUTE_MS = 60_000
const NODES = { a: {}, b: {} }
const BUSY = [
  { name: 'db', hosts: 'ab', cpu: 1_000 },
  { name: 'web', hosts: 'ab', cpu: 1_000, rules: { prefer: ['a'] } },
]

/** Runs the loop beside a machine that stays full, since each move fails. */
function start({ isLeader = true, state = 'running', severity = 'weakened' } = {}) {
  const clock = createVirtualClock()
  const site = { vm: someVm(), moves: [] as unknown[], askCount: 0, clock, logged: [] as string[] }
  const deps = {
    ...{
      clock,
      logger: { log: (_: string, event: string) => site.logged.push(event) },
      isLeader: () => isLeader,
    },
    workload: { survey: () => [{ state }] },
    loads: () => (site.askCount++, loadsOf(NODES, BUSY)),
    survey: () => surveyed(NODES, BUSY).map((vm) => ({ ...vm, leftAt: site.vm.leftAt })),
    change: (_: string, change: (vm: typeof site.vm) => typeof site.vm) =>
      (site.vm = change(site.vm)),
    call: (name: string, input: unknown) => {
      if (name === 'placement.capacity') return { machines: [{ shortfalls: [{ severity }] }] }
      site.moves.push(input)
      throw new Error('the move fails')
    },
  }
  const stopping = new AbortController()
  const running = runRebalancer(deps as unknown as RebalancerDeps, stopping.signal)
  onTestFinished(() => (stopping.abort(), running))
  return site
}

it('moves after three minutes, and tries a move that has failed only an hour later', async () => {
  const site = start()
  await site.clock.advance(2.5 * MINUTE_MS)
  expect(site.moves).toEqual([])
  expect(site.logged.map((event) => VMS_HISTORY[event]?.({ node: 'a' })?.message)).toEqual([
    expect.stringMatching(/^a is full. autoRebalance measures it/),
  ])
  await site.clock.advance(58 * MINUTE_MS)
  expect(site.moves).toEqual([{ kind: 'guest', name: 'db', from: 'a', to: 'b' }])
  expect(Object.keys(site.vm.leftAt ?? {})).toEqual(['a'])
  await site.clock.advance(5 * MINUTE_MS)
  expect(site.moves).toHaveLength(2)
})

it.each([{ state: 'unprotected' }, { severity: 'blocked' }])('waits while %j', async (trouble) => {
  const site = start(trouble)
  await site.clock.advance(6 * MINUTE_MS)
  expect([site.moves, site.vm.leftAt]).toEqual([[], undefined])
})

it('asks nobody unless it is the leader', async () => {
  const site = start({ isLeader: false })
  await site.clock.advance(6 * MINUTE_MS)
  expect(site.askCount).toBe(0)
})
