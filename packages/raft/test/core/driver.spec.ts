import { describe, expect, it } from 'vitest'
import type { ProposalOutcome } from '../../src/index.ts'
import { bytes, startOf } from '../member-group.ts'
import { Bench, leaderOfThree } from './driver-bench.ts'

describe('a driver', () => {
  it('writes, then applies, then responds, and never writes just a commit index', () => {
    const bench = new Bench(['a'])
    bench.lead()
    const outcomes = bench.propose()
    bench.turn()
    // The previous entry's commit index is written with this entry.
    expect(bench.take()).toEqual(['write 1 2'])
    bench.turn()
    expect(bench.take()).toEqual([])
    bench.sync()
    bench.turn()
    expect(bench.take()).toEqual(['applied 3 1'])
    expect(outcomes).toEqual([{ kind: 'applied', id: { term: 2, index: 3 }, result: 1 }])
    expect(bench.storage.hardState.commit).toBe(3)
  })

  it('applies entries while several writes are in flight', () => {
    const bench = leaderOfThree()
    bench.propose()
    bench.turn()
    bench.propose()
    bench.turn()
    expect(bench.writes).toHaveLength(2)
    bench.writes.shift()?.done()
    bench.receive({ type: 'append-response', index: 3 })
    bench.turn()
    expect(bench.machine.count).toBe(1)
    expect(bench.writes).toHaveLength(1)
  })

  it('acts on completed writes only in a turn, after accounting for elapsed time', () => {
    const bench = leaderOfThree()
    bench.propose()
    bench.turn()
    bench.receive({ type: 'append-response', index: 3 })
    bench.sync()
    expect(bench.machine.count).toBe(0)
    bench.take()
    bench.now = 60_000
    bench.turn()
    // It was frozen for a minute and heard from no one, so it steps down first.
    expect(bench.take()[0]).toBe('candidate')
    expect(bench.machine.count).toBe(0)
  })

  it('catches up on missed ticks, up to a limit', () => {
    let ticks = 0
    const bench = new Bench(['a', 'b', 'c'])
    const tick = bench.node.tick.bind(bench.node)
    bench.node.tick = () => {
      ticks++
      tick()
    }
    bench.now = 250
    bench.turn()
    expect(ticks).toBe(2)
    bench.now = 3_600_000
    bench.turn()
    expect(ticks).toBe(42)
    expect(bench.driver.nextDeadline).toBe(3_600_100)
    bench.now = 3_600_100
    bench.turn()
    expect(ticks).toBe(43)
  })

  it('may skip the timer of the one tick that follows a heartbeat, and campaigns on time', () => {
    const campaignsAt = (sharesWakeUps: boolean): number[] => {
      const bench = new Bench(['a', 'b', 'c'], { sharesWakeUps })
      bench.now = 150
      bench.driver.step(
        [{ type: 'heartbeat', from: 'b', to: 'a', term: 2, commit: 0, round: 1 }],
        bench.now,
      )
      bench.settle()
      const turnsAt: number[] = []
      while (bench.node.role === 'follower') {
        bench.now = bench.driver.nextDeadline
        turnsAt.push(bench.now)
        bench.turn()
      }
      return turnsAt
    }
    expect([200, ...campaignsAt(true)]).toEqual(campaignsAt(false))
  })

  it('does not lose the tick without a timer if the process is paused after it', () => {
    const campaignsAt = (sharesWakeUps: boolean): number => {
      const bench = new Bench(['a', 'b', 'c'], { sharesWakeUps })
      bench.now = 150
      bench.driver.step(
        [{ type: 'heartbeat', from: 'b', to: 'a', term: 2, commit: 0, round: 1 }],
        bench.now,
      )
      bench.settle()
      while (bench.node.role === 'follower') {
        const dueAt = bench.driver.nextDeadline
        bench.now = dueAt > 250 ? Math.max(dueAt, 1_000) : dueAt
        bench.turn()
      }
      return bench.now
    }
    expect(campaignsAt(true)).toBe(campaignsAt(false))
  })

  it('batches the proposals of a turn, and accepts those that still fit', () => {
    const bench = leaderOfThree({ uncommittedBytesMax: 100 })
    const first = bench.propose('x'.repeat(50))
    bench.turn()
    expect(bench.take()).toEqual(['write 1 2', 'send b append'])
    const sizes = [20, 1, 1, 30, 1, 1, 1, 20, 1]
    const all = sizes.map((size) => bench.propose('x'.repeat(size)))
    bench.turn()
    // They total 76 bytes. Of those of 20 and 30 bytes, only the first fits alongside the 50.
    expect(bench.take().filter((call) => call.startsWith('send'))).toEqual(['send b append'])
    bench.receive({ type: 'append-response', index: 3 + 8 })
    bench.settle()
    const fate = all.map(([outcome]) => outcome?.kind === 'applied')
    expect(fate).toEqual([true, true, true, false, true, true, true, true, true])
    expect(first[0]).toMatchObject({ kind: 'applied', id: { index: 3 } })
  })

  it('limits the number of pending proposals', () => {
    const bench = leaderOfThree({ proposalsMax: 2 })
    const all = [bench.propose(), bench.propose(), bench.propose()]
    bench.turn()
    const later = bench.propose()
    expect(all.map(([outcome]) => outcome?.kind)).toEqual([undefined, undefined, 'dropped'])
    expect(later[0]).toMatchObject({ kind: 'dropped', error: { reason: 'log-full' } })
  })

  it('reports pending proposals as unknown when it loses leadership', () => {
    const bench = leaderOfThree()
    const outcomes = bench.propose()
    bench.turn()
    bench.receive({ type: 'heartbeat', term: 9, commit: 0, round: 1 })
    bench.turn()
    expect(outcomes).toEqual([{ kind: 'unknown' }])
    const dropped = bench.propose()
    bench.turn()
    expect(dropped[0]).toMatchObject({ kind: 'dropped', error: { reason: 'not-leader' } })
  })

  it('skips a committed membership change that is no longer valid, as other members do', () => {
    const bench = new Bench(['a', 'b', 'c'])
    const remove = { transition: 'auto', changes: [{ type: 'remove', id: 'x' }] } as const
    const leave = { transition: 'auto', changes: [] } as const
    bench.receive({
      type: 'append',
      term: 1,
      previous: { term: 1, index: 1 },
      entries: [
        { term: 1, index: 2, kind: 'change', change: leave },
        { term: 1, index: 3, kind: 'change', change: remove },
      ],
      commit: 3,
    })
    bench.settle()
    expect(bench.take().filter((call) => /applied|voters/.test(call))).toEqual([
      'applied 2',
      'applied 3',
      'voters abc from 3',
    ])
    expect(bench.driver.membership.voters).toEqual(['a', 'b', 'c'])
  })

  it('restores a snapshot once it is durable, skipping unapplied entries', () => {
    const bench = new Bench(['a', 'b', 'c'], { applyCountMax: 1 })
    const entries = [2, 3, 4].map((index) => {
      return { term: 1, index, kind: 'normal', data: bytes('x') } as const
    })
    const previous = { term: 1, index: 1 }
    bench.receive({ type: 'append', term: 1, previous, entries, commit: 4 })
    bench.driver.flush(0)
    bench.sync()
    bench.driver.flush(0)
    bench.driver.apply(0)
    expect(bench.machine.count).toBe(1)
    const snapshot = { ...startOf(['a', 'b']), id: { term: 1, index: 9 }, data: bytes('8') }
    bench.receive({ type: 'snapshot', term: 1, snapshot })
    bench.turn()
    expect(bench.machine.count).toBeLessThan(8)
    bench.sync()
    bench.turn()
    expect(bench.machine.count).toBe(8)
    expect(bench.driver.applied).toEqual({ term: 1, index: 9 })
    expect(bench.take()).toContain('voters ab from 9')
    // The snapshot's data is not kept in addition to the state machine.
    expect(bench.storage.snapshot()?.data.byteLength).toBe(0)
    expect(bench.sent.at(-1)).toMatchObject({ type: 'append-response', index: 9 })
  })

  it('runs with synchronous storage, one Ready at a time', () => {
    const bench = new Bench(['a'], { isAsync: false })
    bench.lead()
    bench.propose()
    bench.propose()
    bench.turn()
    bench.propose()
    bench.turn()
    expect(bench.writes).toHaveLength(1)
    bench.settle()
    expect(bench.machine.count).toBe(3)
  })

  it('fails pending and new proposals and reads after end()', () => {
    const bench = leaderOfThree()
    const [pending, gathered] = [bench.propose(), [] as ProposalOutcome<number>[]]
    const reading = bench.read()
    bench.turn()
    bench.driver.propose(bytes('x'), (outcome) => gathered.push(outcome))
    bench.driver.end()
    bench.driver.end()
    expect(pending).toEqual([{ kind: 'unknown' }])
    expect(gathered[0]).toMatchObject({ kind: 'dropped', error: { reason: 'not-running' } })
    expect(reading).toEqual(['dropped'])
    expect(bench.propose()[0]).toMatchObject({ kind: 'dropped' })
    expect(bench.read()).toEqual(['dropped'])
  })
})
