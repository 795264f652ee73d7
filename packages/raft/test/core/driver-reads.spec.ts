import { describe, expect, it } from 'vitest'
import type { Message, RaftInit } from '../../src/index.ts'
import { bytes } from '../member-group.ts'
import { Bench, leaderOfThree } from './driver-bench.ts'

describe('reads', () => {
  it('issued together share a round, and later ones wait for the next', () => {
    const bench = leaderOfThree()
    const first = [bench.read(), bench.read()]
    bench.turn()
    const second = bench.read()
    bench.turn()
    const rounds = bench.sent.filter(({ type, to }) => type === 'heartbeat' && to === 'b')
    expect(rounds).toHaveLength(1)
    const answer = (round: number): void => {
      bench.receive({ type: 'heartbeat-response', round })
      bench.turn()
    }
    const roundOf = (message: Message | undefined): number => {
      return message?.type === 'heartbeat' ? message.round : 0
    }
    answer(roundOf(rounds[0]))
    expect(first).toEqual([['readable'], ['readable']])
    expect(second).toEqual([])
    answer(roundOf(bench.sent.findLast(({ type }) => type === 'heartbeat')))
    expect(second).toEqual(['readable'])
  })

  it('wait until their read index is applied', () => {
    const bench = new Bench(['a'], { applyCountMax: 1 })
    bench.lead()
    bench.propose()
    bench.propose()
    bench.driver.flush(0)
    bench.sync()
    bench.driver.flush(0)
    const reading = bench.read()
    bench.driver.flush(0)
    bench.driver.apply(0)
    expect(reading).toEqual([])
    bench.driver.flush(0)
    bench.driver.apply(0)
    expect(reading).toEqual(['readable'])
    expect(bench.machine.count).toBe(2)
  })

  it('that were lost are retried, also with a new leader', () => {
    const bench = new Bench(['a', 'b', 'c'])
    const reading = bench.read()
    bench.turn()
    expect(bench.sent).toEqual([])
    const asked = (): readonly string[] => {
      return bench.sent.filter(({ type }) => type === 'read-index').map(({ to }) => to)
    }
    bench.receive({ type: 'heartbeat', from: 'b', term: 2, commit: 1, round: 1 })
    bench.turn()
    expect(asked()).toEqual(['b'])
    bench.now = 499
    bench.receive({ type: 'heartbeat', from: 'b', term: 2, commit: 1, round: 2 })
    bench.turn()
    expect(asked()).toEqual(['b'])
    bench.now = 500
    bench.turn()
    expect(asked()).toEqual(['b', 'b'])
    bench.receive({ type: 'heartbeat', from: 'c', term: 3, commit: 1, round: 1 })
    bench.turn()
    expect(asked()).toEqual(['b', 'b', 'c'])
    // A late response to the first request also completes the read.
    const first = bench.sent.find(({ type }) => type === 'read-index')
    const context = first?.type === 'read-index' ? first.context : new Uint8Array()
    bench.receive({ type: 'read-index-response', from: 'c', context, index: 1 })
    bench.turn()
    expect(reading).toEqual(['readable'])
  })

  it('do not rely on a lease that expired while the process was paused', () => {
    const bench = new Bench(['a', 'b', 'c'], { preVote: false, reads: 'lease' })
    bench.now = 2_500 // The election timeout has passed, so it campaigns.
    bench.settle()
    bench.receive({ type: 'vote-response', isGranted: true, commit: { term: 1, index: 1 } })
    bench.settle()
    bench.receive({ type: 'append-response', index: 2 })
    bench.now += 100
    bench.settle()
    const round = bench.sent.findLast((one) => one.type === 'heartbeat')?.round ?? 0
    bench.receive({ type: 'heartbeat-response', round })
    const answered = (): number => {
      bench.receive({ type: 'read-index', term: 0, context: bytes('x') })
      bench.settle()
      return bench.sent.filter(({ type }) => type === 'read-index-response').length
    }
    expect(answered()).toBe(1)
    bench.now += 3_000
    expect(answered()).toBe(1)
  })

  it('ignore responses to requests from before this member restarted', () => {
    const bench = new Bench(['a', 'b', 'c'])
    const reading = bench.read()
    bench.receive({ type: 'heartbeat', from: 'b', term: 2, commit: 1, round: 1 })
    bench.turn()
    const [asked] = bench.sent.filter(({ type }) => type === 'read-index')
    const context = asked?.type === 'read-index' ? asked.context.slice() : new Uint8Array()
    context[0] = (context[0] ?? 0) ^ 1
    bench.receive({ type: 'read-index-response', from: 'b', context, index: 1 })
    bench.receive({ type: 'read-index-response', from: 'b', context: bytes('short'), index: 1 })
    bench.turn()
    expect(reading).toEqual([])
  })
})

describe('a lost leader', () => {
  const followed = (init: Partial<RaftInit> = {}): Bench => {
    const bench = new Bench(['a', 'b', 'c'], init)
    bench.receive({ type: 'heartbeat', from: 'b', term: 2, commit: 1, round: 1 })
    bench.settle()
    bench.take()
    return bench
  }
  const votesAsked = (bench: Bench): number => {
    return bench.sent.filter(({ type }) => type === 'pre-vote').length / 2
  }

  it('is forgotten, and triggers a few prompt pre-vote rounds', () => {
    const bench = followed()
    bench.driver.peerLost('b', 0)
    bench.turn()
    expect(bench.driver.state.leader).toBeUndefined()
    const at = bench.driver.nextDeadline
    expect(at).toBeLessThan(25) // It campaigns first because its name sorts first.
    for (bench.now = 0; bench.now < 900; bench.now++) bench.turn()
    expect(votesAsked(bench)).toBe(4)
  })

  it('triggers no election once a leader is heard from again', () => {
    const bench = followed()
    bench.driver.peerLost('b', 0)
    bench.turn()
    bench.receive({ type: 'heartbeat', from: 'b', term: 2, commit: 1, round: 1 })
    for (; bench.now < 900; bench.now++) bench.turn()
    expect(votesAsked(bench)).toBe(0)
  })

  it('is not abandoned if that would disrupt others or break a lease', () => {
    for (const init of [{ preVote: false }, { checkQuorum: false }, { reads: 'lease' }] as const) {
      const bench = followed(init)
      bench.driver.peerLost('b', 0)
      bench.turn()
      expect(bench.driver.state.leader).toBe('b')
      expect(bench.driver.nextDeadline).toBe(100)
    }
    const other = followed()
    other.driver.peerLost('c', 0)
    expect(other.driver.nextDeadline).toBe(100)
  })
})
