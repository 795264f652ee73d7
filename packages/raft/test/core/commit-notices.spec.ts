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

it('the commit of a single proposal is announced at once', () => {
  const bench = leaderOfThree()
  bench.sent.length = 0
  bench.now += NOTICE_WAIT_MS
  expect(commitOne(bench)).toEqual(['1 entries, commit 2', '0 entries, commit 3'])
})

it('in a series of proposals, the next append carries the commit index', () => {
  const bench = leaderInRow()
  expect(commitOne(bench)).toEqual(['1 entries, commit 4'])
})

it('the last commit of a series is announced after a short delay', () => {
  const bench = leaderInRow()
  expect(bench.driver.nextDeadline).toBe(NOTICE_WAIT_MS)
  bench.now = NOTICE_WAIT_MS
  bench.turn()
  expect(appendsOf(bench)).toEqual(['0 entries, commit 4'])
  expect(bench.driver.nextDeadline).toBe(100)
})

it('a pending commit is announced with any other message, so no read waits for it', () => {
  const bench = leaderInRow()
  bench.receive({ type: 'read-index', context: Uint8Array.of(1) })
  bench.turn()
  expect(appendsOf(bench)).toEqual(['0 entries, commit 4'])
})

it('a stopping leader announces its commit index first', () => {
  const bench = leaderInRow()
  bench.driver.writeCommit()
  expect(appendsOf(bench)).toEqual(['0 entries, commit 4'])
})

it('a follower that is waiting for a commit is notified at once', () => {
  const bench = leaderInRow()
  bench.driver.notices.hurry((id) => id === 'b')
  bench.turn()
  expect(appendsOf(bench)).toEqual(['0 entries, commit 4'])
})
