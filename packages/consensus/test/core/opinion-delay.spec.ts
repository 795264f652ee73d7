/** Tests when a member delays its approvals to sign them together. */
import { expect, test } from 'vitest'
import type { Effect } from '../../src/core/effects.ts'
import { AUTHORS, Bench, entryOf } from './replica-kit.ts'

/** Returns the number of changes in each approval that is sent. */
const approvalsIn = (effects: readonly Effect[]): number[] =>
  effects.flatMap((it) =>
    it.type === 'send' && it.message.type === 'approve' ? it.message.approval.body.ids.length : [],
  )

function approveChangeOf(bench: Bench, from: number): number[] {
  const entry = entryOf(`next of ${from}`, { proposer: AUTHORS[from]!.node })
  bench.offer(from, [entry])
  bench.replica.step({ type: 'opinion', id: bench.item(entry).id, isApproved: true }, bench.now)
  return approvalsIn(bench.replica.endTurn(bench.now))
}

/** Decides the first height, with one change for each item of `proposers`. */
function decide(bench: Bench, proposers: readonly number[]): number[] {
  const batch = bench.batch(proposers.map((by, at) => entryOf(at, { proposer: AUTHORS[by]!.node })))
  const quorum = bench.quorum('finalize', 1, batch.value)
  return approvalsIn(bench.hear(1, { type: 'decided', heights: [[quorum, batch]] }))
}

function deciding(): Bench {
  const bench = new Bench()
  bench.offer(1, [entryOf(0)], bench.approvals([entryOf(0)]))
  return bench
}

test('changes that arrive during a height share one approval at its end', () => {
  const bench = deciding()
  expect([approveChangeOf(bench, 2), approveChangeOf(bench, 3)]).toEqual([[], []])
  expect(decide(bench, [1])).toEqual([2])
})

test('a height that does not end delays an approval by 250 ms, whatever else arrives', () => {
  const bench = deciding()
  approveChangeOf(bench, 2)
  bench.now.monotonicMs = 249
  expect([approveChangeOf(bench, 3), bench.replica.nextDeadline()]).toEqual([[], 250])
  bench.now.monotonicMs = 250
  expect(approvalsIn(bench.replica.endTurn(bench.now))).toEqual([2])
  expect(bench.replica.nextDeadline()).toBeGreaterThan(250)
})

test('an approval waits only for the proposers that had several changes in the last height', () => {
  const bench = new Bench()
  decide(bench, [1, 1, 2, 2, 3])
  expect([approveChangeOf(bench, 1), approveChangeOf(bench, 2)]).toEqual([[], [2]])
})

test('an approval waits at most 50 ms after a height for a proposer that stays silent', () => {
  const bench = new Bench()
  decide(bench, [1, 1, 2, 2])
  bench.now.monotonicMs = 20
  expect([approveChangeOf(bench, 1), bench.replica.nextDeadline()]).toEqual([[], 50])
  bench.now.monotonicMs = 50
  expect(approvalsIn(bench.replica.endTurn(bench.now))).toEqual([1])
})

test('a change that finds the log idle is approved at once', () => {
  const bench = new Bench()
  decide(bench, [2, 2])
  bench.now.monotonicMs = 50
  expect(approveChangeOf(bench, 1)).toEqual([1])
})
