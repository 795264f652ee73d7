import { expect, it } from 'vitest'
import { NOTICE_WAIT_MS } from '../../src/core/commit-notices.ts'
import { type Bench, leaderOfThree } from './driver-bench.ts'

/**
 * Proposes one entry, which `b` acknowledges.
 * @returns the appends sent to `b` meanwhile
 */
function commitOne(bench: Bench): readonly string[] {
  bench.propose()
  bench.settle()
  bench.receive({ type: 'append-response', index: bench.node.lastIndex })
  bench.settle()
  return appendsOf(bench)
}

function appendsOf({ sent }: Bench): readonly string[] {
  return sent.splice(0).flatMap((message) => {
    if (message.type !== 'append' || message.to !== 'b') return []
    return [`${message.entries.length} entries, commit ${message.commit}`]
  })
}

/** Returns a leader that has committed entry 4 but has not announced that yet. */
function leaderInRow(): Bench {
  const bench = leaderOfThree()
  commitOne(bench)
  expect(commitOne(bench)).toEqual(['1 entries, commit 3'])
  return bench
}

it('the commit of a lone proposal is told at once', () => {
  const bench = leaderOfThree()
  bench.sent.length = 0
  bench.now += NOTICE_WAIT_MS
  expect(commitOne(bench)).toEqual(['1 entries, commit 2', '0 entries, commit 3'])
})

it('in a row of proposals the next entries tell it', () => {
  const bench = leaderInRow()
  expect(commitOne(bench)).toEqual(['1 entries, commit 4'])
})

it('the last of a row is told after a moment', () => {
  const bench = leaderInRow()
  expect(bench.driver.nextDeadline).toBe(NOTICE_WAIT_MS)
  bench.now = NOTICE_WAIT_MS
  bench.turn()
  expect(appendsOf(bench)).toEqual(['0 entries, commit 4'])
  expect(bench.driver.nextDeadline).toBe(100)
})

it('it goes with any other message, so that no read waits for it', () => {
  const bench = leaderInRow()
  bench.receive({ type: 'read-index', context: Uint8Array.of(1) })
  bench.turn()
  expect(appendsOf(bench)).toEqual(['0 entries, commit 4'])
})

it('a leader that stops tells it first', () => {
  const bench = leaderInRow()
  bench.driver.writeCommit()
  expect(appendsOf(bench)).toEqual(['0 entries, commit 4'])
})

it('a follower that waits for it is told at once', () => {
  const bench = leaderInRow()
  bench.driver.notices.hurry((id) => id === 'b')
  bench.turn()
  expect(appendsOf(bench)).toEqual(['0 entries, commit 4'])
})
