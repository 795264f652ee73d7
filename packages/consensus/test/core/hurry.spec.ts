/**
 * A Byzantine member that gets a notarization first can use it to push honest ones to the next
 * view.
 */
import { expect, test } from 'vitest'
import type { Effect } from '../../src/core/effects.ts'
import { Bench } from './replica-kit.ts'

const finalizedIn = (effects: readonly Effect[]): number[] =>
  effects.flatMap((it) => {
    if (it.type !== 'send' || it.message.type !== 'vote') return []
    return it.message.vote.kind === 'finalize' ? it.message.vote.view : []
  })

function hurried() {
  const bench = new Bench()
  const batch = bench.batch([])
  const proofOf = (view: number) => [bench.quorum('notarize', view, batch.value)]
  const leave = (view: number): number[] =>
    finalizedIn(bench.hear(1, { type: 'enter', height: 1, proof: proofOf(view) }))
  bench.hear(2, bench.proposal(batch))
  return { bench, batch, proofOf, leave }
}

test('a member votes once to finalize each view that it is forced to leave or skip', () => {
  const { bench, batch, proofOf, leave } = hurried()
  const proposal = { ...bench.proposal(batch, 2), proof: proofOf(1) }
  expect(finalizedIn(bench.hear(3, proposal))).toEqual([1])
  expect([4, 2, 2, 1].map(leave)).toEqual([[4], [2], [], []])
})

test('a member finalizes no view that it nullified, may still nullify, or is not notarized', () => {
  const { bench, proofOf, leave } = hurried()
  bench.now.monotonicMs = bench.replica.nextDeadline()
  bench.replica.endTurn(bench.now)
  expect([1, 4].map(leave)).toEqual([[], [4]])
  const forged = { ...proofOf(4)[0]!, vote: proofOf(2)[0]!.vote }
  for (const proof of [[forged], [...proofOf(6), bench.quorum('nullify', 9)]]) {
    expect(finalizedIn(bench.hear(1, { type: 'enter', height: 1, proof }))).toEqual([])
  }
})

test("a slow member's vote decides the height, however far ahead the others are", () => {
  const { bench, batch, leave } = hurried()
  const finalize = (from: number, view: number): void => {
    const { vote, signatures } = bench.quorum('finalize', view, batch.value)
    bench.hear(from, { type: 'vote', vote, signature: signatures[from - 1]![1] })
  }
  for (const view of [1, 2, 3]) {
    leave(view)
    finalize(2, view)
  }
  finalize(3, 1)
  expect(bench.ledger.height).toBe(1)
})

test('a restarted member remembers which earlier views it nullified or finalized', () => {
  const { bench, proofOf } = hurried()
  const enter = (view: number) => ({ type: 'enter', height: 1, proof: proofOf(view) }) as const
  bench.now.monotonicMs = bench.replica.nextDeadline()
  const effects = [...bench.replica.endTurn(bench.now), ...bench.hear(1, enter(4))]
  const again = new Bench()
  again.replica.restore(effects.flatMap((it) => (it.type === 'note' ? it.note : [])))
  expect([1, 4, 2].map((view) => finalizedIn(again.hear(1, enter(view))))).toEqual([[], [], [2]])
})
