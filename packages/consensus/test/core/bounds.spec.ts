/** Tests each limit of the cores at and just past it, with the simulation's cheap signatures. */
import { describe, expect, test } from 'vitest'
import { authorOf, crypto } from '../../sim/results/record.ts'
import type { Reconciler } from '../../src/component/reconciler.ts'
import { standingOf } from '../../src/component/describe.ts'
import * as limits from '../../src/constants.ts'
import type { Header } from '../../src/core/certificate.ts'
import type { Effect } from '../../src/core/effects.ts'
import type { Entry } from '../../src/core/entry.ts'
import { encodeMemberChange, faultsMaxOf, quorumOf, seatsAfter } from '../../src/core/members.ts'
import { decodeMessage, encodeMessage, type Message } from '../../src/core/messages.ts'
import type { Spec } from '../../src/core/results/documents.ts'
import { Parcel } from '../../src/core/quotas.ts'
import { viewLengthMs } from '../../src/core/round.ts'
import { SealBook } from '../../src/core/seal-book.ts'
import { firstStanding, standingAfter } from '../../src/core/trust.ts'
import { DivergedError, foundLog, MalformedError } from '../../src/index.ts'
import { AUTHORS, Bench, entryOf, NOW, seatOf, sized, times } from './replica-kit.ts'

const sentIn = (effects: readonly Effect[]): Message[] =>
  effects.flatMap((it) => (it.type === 'send' ? it.message : []))
const votesIn = (effects: readonly Effect[]): string[] =>
  sentIn(effects).flatMap((it) => (it.type === 'vote' ? it.vote.kind : []))

function notarizes(entries: readonly Entry[], header: Partial<Header> = {}, view = 1): boolean {
  const bench = new Bench()
  return votesIn(bench.hear(1 + view, bench.proposal(bench.batch(entries, header), view))).includes(
    'notarize',
  )
}

describe('members', () => {
  test('any two quorums share an honest member, and the honest members form a quorum', () => {
    for (let count = 1; count <= 31; count++) {
      expect(2 * quorumOf(count) - count).toBeGreaterThan(faultsMaxOf(count))
      expect(count - faultsMaxOf(count)).toBeGreaterThanOrEqual(quorumOf(count))
    }
  })

  test('are limited to 31, and genesis data to 1 MiB', () => {
    const found = (count: number, bytes: number): unknown =>
      foundLog({
        name: '',
        founders: times(count, (at) => AUTHORS[at]!.node),
        data: new Uint8Array(bytes),
      })
    found(31, 2 ** 20)
    for (const count of [0, 32]) expect(() => found(count, 0)).toThrow(RangeError)
    expect(() => found(1, 2 ** 20 + 1)).toThrow(RangeError)
    const seats = seatsAfter(crypto, times(30, seatOf), { type: 'seat', seat: seatOf(30) })
    expect(seatsAfter(crypto, seats, { type: 'seat', seat: seatOf(0) })).toHaveLength(31)
    expect(() => seatsAfter(crypto, seats, { type: 'seat', seat: seatOf(31) })).toThrow(
      /at most 31/,
    )
    const seat = { ...seatOf(0), body: seatOf(1).body }
    expect(() => seatsAfter(crypto, seats, { type: 'seat', seat })).toThrow(/not signed/)
  })

  test('are limited to 4,096 changes and 1,024 trust history entries', () => {
    const bench = new Bench()
    const { node } = AUTHORS[0]!
    const pardon = (after: number): void =>
      bench.apply([entryOf('', { ...encodeMemberChange({ type: 'pardon', node }), after })])
    const oldest = times(4_096, (after) => {
      pardon(after)
      return bench.ledger.trust.pointsOf(node)[0]?.height
    })
    expect(oldest.slice(1_022, 1_024)).toEqual([0, 1])
    expect(() => pardon(4_096)).toThrow(/new log/)
  })
})

describe('a proposal', () => {
  test('has at most 1,024 entries', () => {
    expect(notarizes(times(1_024, entryOf))).toBe(true)
    expect(() => notarizes(times(1_025, entryOf))).toThrow(MalformedError)
  })

  test.each([0, 1])('checks entry, batch and time at %i past their limits', (past) => {
    const halves = (count: number): Entry[] =>
      times(count, (at) => sized(at, 32_768 + (at === 0 ? past : 0)))
    expect([
      notarizes([sized(0, 65_536 + past)]),
      notarizes(halves(32)),
      notarizes(halves(16), {}, 2),
      notarizes([], { time: NOW + 600_000 + past }),
      notarizes([], { time: NOW - 600_000 - past }),
      notarizes([entryOf(0, { expiresAt: NOW - past })]),
      notarizes([entryOf(0, { after: past })]),
    ]).toEqual(times(7, () => past === 0))
  })

  test('has at most one entry per key, and must advance the time when it can', () => {
    expect(notarizes([entryOf(0), sized(0, 999)])).toBe(false)
    expect(notarizes([], { time: 0 })).toBe(false)
  })

  test('fits 700 views of 31 members in a message, and the last view waits for its leader', () => {
    const bench = new Bench(31)
    const proposal = bench.proposal(bench.batch([]), 700)
    const { length } = encodeMessage(proposal)
    expect(length).toBeLessThan(2 ** 20)
    expect(length + limits.BATCH_BYTES_MAX + limits.APPROVALS_BYTES_MAX).toBeLessThan(
      limits.CONSENSUS_MESSAGE_BYTES,
    )
    expect(votesIn(bench.hear(701 % 31, proposal))).toEqual(['notarize'])
    expect(bench.replica.nextDeadline()).toBe(30_000)
    bench.now.monotonicMs = 30_000
    expect(votesIn(bench.replica.endTurn(bench.now))).toEqual(['notarize'])
    const proof = [...proposal.proof, bench.quorum('nullify', 700)]
    expect(() => bench.hear(1, { type: 'enter', height: 1, proof })).toThrow(MalformedError)
    expect([1, 115, 116, 117].map((view) => viewLengthMs(1_000, view))).toEqual([
      1_250, 29_750, 30_000, 30_000,
    ])
  })

  test('with a different state is ignored from a leader, and fatal from a quorum', () => {
    const header = { state: 'ab'.repeat(32) }
    expect(notarizes([], header)).toBe(false)
    const bench = new Bench()
    const batch = bench.batch([], header)
    const proof = [bench.quorum('notarize', 1, batch.value)]
    expect(() => bench.hear(3, { ...bench.proposal(batch, 2), proof })).toThrow(DivergedError)
  })
})

describe('one Byzantine node', () => {
  test('has only its current-view and newest votes stored, and starts no timer', () => {
    const bench = new Bench()
    for (const view of [1, 2, 4, 3]) {
      const { vote, signatures } = bench.quorum('nullify', view)
      bench.hear(1, { type: 'vote', vote, signature: signatures[0]![1] })
    }
    expect([1, 2, 3, 4].map((view) => bench.replica.round.tally.votesIn(view).length)).toEqual([
      1, 0, 0, 1,
    ])
    expect(bench.replica.nextDeadline()).toBe(Infinity)
  })

  test('can fill only its own quota, and cannot crowd others out of a batch', () => {
    const bench = new Bench()
    const [flood, own] = [times(1_024, entryOf), [entryOf('own', { proposer: AUTHORS[2]!.node })]]
    expect(bench.offer(1, flood, bench.approvals(flood))).toBe(1_024)
    expect(bench.offer(1, [entryOf('more'), ...own])).toBe(0)
    expect(bench.offer(2, own, bench.approvals(own))).toBe(1)
    const { items } = bench.replica.pool.select(NOW, limits.BATCH_BYTES_MAX)
    expect([items.length, items[1]?.entry]).toEqual([1_024, own[0]])
  })

  test.each([0, 1])('has a 4 MiB quota, tested with %i byte more', (past) => {
    const bench = new Bench()
    const taken = times(128, (at) => bench.offer(1, [sized(at, 32_768 + (at === 0 ? past : 0))]))
    expect(taken.filter(Boolean)).toHaveLength(128 - past)
  })

  test('with many follower identities cannot use up the quota of members', () => {
    const bench = new Bench()
    const flood = (from: number): number =>
      bench.offer(
        from,
        times(1_024, (at) => entryOf(at, { proposer: AUTHORS[from]!.node })),
      )
    expect([...times(9, (at) => flood(4 + at)).slice(7), flood(1)]).toEqual([1_024, 0, 1_024])
  })

  test.each([
    [16, 1],
    [17, 0],
  ])('sends %i early approvals: %i is kept for the first entry', (count, kept) => {
    const bench = new Bench()
    times(count, (at) =>
      bench.hear(1, { type: 'approve', approval: bench.approvals([entryOf(at)])[0]! }),
    )
    bench.offer(1, [entryOf(0)])
    expect([...bench.replica.pool.waiting.values()][0]?.approvals.size).toBe(kept)
  })

  test('is sent a block once, and is asked only three times for heights that it lacks', () => {
    const bench = new Bench()
    const batch = bench.batch([])
    bench.hear(2, bench.proposal(batch))
    const effects = times(2, () => bench.hear(1, { type: 'want', height: 1, value: batch.value }))
    effects.push(bench.hear(1, { type: 'at', height: 9 }))
    effects.push(
      ...times(5, (at) => bench.replica.endTurn({ monotonicMs: 1_000 * at, unixMs: NOW })),
    )
    const types = sentIn(effects.flat()).map(({ type }) => type)
    expect(types.filter((type) => type !== 'vote')).toEqual(['block', 'ask', 'ask', 'ask'])
  })

  test('with many identities is queried under at most 31, and members are still queried', () => {
    const { replica, ledger, now } = new Bench()
    const names = [...times(32, (at) => authorOf(100 + at).node), ledger.members[1]!]
    for (const from of names) {
      replica.step({ type: 'message', from, message: { type: 'at', height: 9 } }, now)
    }
    const asked = times(32, (at) => replica.endTurn({ ...now, monotonicMs: 1_000 * at }))
      .flat()
      .flatMap((it) => (it.type === 'send' && it.message.type === 'ask' ? it.to : []))
    expect(asked).toEqual(names.toSpliced(31, 1))
  })

  test('cannot send a message that expands a hundredfold in memory', () => {
    const listOf = (count: number): Buffer => {
      const bytes = Buffer.alloc(5 + count, 0x9a).fill(0, 5)
      bytes.writeUInt32BE(count, 1)
      return bytes
    }
    expect(() => decodeMessage(listOf(263_167))).toThrow(/expected propose/)
    expect(() => decodeMessage(listOf(263_168))).toThrow(/too many items/)
  })

  test('can approve at most 128 changes at once, and a batch holds 256 KiB of approvals', () => {
    const bench = new Bench()
    const approval = bench.approvals(times(128, entryOf))[0]!
    const { ids } = approval.body
    bench.hear(1, { type: 'reject', ids })
    expect(() => bench.hear(1, { type: 'reject', ids: [...ids, ids[0]!] })).toThrow(MalformedError)
    const parcel = new Parcel(limits.BATCH_BYTES_MAX)
    expect(
      times(59, (at) => parcel.add(bench.item(entryOf(at)), [{ ...approval }])).indexOf(false),
    ).toBe(58)
    const { approvals } = parcel
    expect(encodeMessage({ ...bench.proposal(bench.batch([])), approvals }).length).toBeLessThan(
      2 ** 18,
    )
  })
})

describe('the state', () => {
  test('tracks 65,536 keys, and supersedes changes older than an evicted key', () => {
    const bench = new Bench()
    const item = bench.item(entryOf(''))
    const items = times(65_536, (at) => ({ ...item, claim: entryOf(at) }))
    const verdicts = (): string[] =>
      [entryOf(0), entryOf('new'), entryOf('new', { after: 1 })].map((it) =>
        bench.ledger.judge(bench.item(it), NOW),
      )
    bench.ledger.apply({ batch: bench.batch([]), votes: [] }, items)
    expect(verdicts()).toEqual(['superseded', 'now', 'now'])
    bench.apply([entryOf('one more')])
    expect(verdicts()).toEqual(['superseded', 'superseded', 'now'])
  })

  test('allows 4,096 distinct seals per requester per day, by members tolerating f faults', () => {
    const { members } = new Bench().ledger
    const book = new SealBook([])
    const claimOf = (at: number, more: Partial<Spec> = {}): Parameters<SealBook['add']>[0] => {
      const spec = {
        asker: members[0],
        workers: members.slice(1),
        liarsMax: 1,
        expiresAt: NOW + at,
      }
      return { type: 'seal', id: `${at}`, spec: { ...spec, ...more } as Spec }
    }
    const judge = (at: number, more?: Partial<Spec>, time = NOW): string =>
      book.judge(claimOf(at, more), members, time)
    expect([judge(-600_001), judge(-600_000)]).toEqual(['expired', 'now'])
    expect([judge(7_200_000), judge(7_200_001)]).toEqual(['now', 'later'])
    expect([judge(0, { liarsMax: 0 }), judge(0, { workers: [AUTHORS[9]!.node] })]).toEqual([
      'superseded',
      'superseded',
    ])
    times(4_095, (at) => book.add(claimOf(at), members, NOW))
    expect([judge(0), judge(4_095)]).toEqual(['superseded', 'now'])
    book.add(claimOf(4_095), members, NOW + 1)
    expect([judge(4_096), judge(4_096, { asker: members[1]! })]).toEqual(['busy', 'now'])
    const later = [limits.DAY_MS, limits.DAY_MS + 1].map((ms) => judge(ms, {}, NOW + ms))
    expect(later).toEqual(['busy', 'now'])
    book.forget(NOW + limits.DAY_MS + 1)
    expect(book.count).toBe(1)
    const ofFollower = (at: number): Partial<Spec> => ({ asker: AUTHORS[4 + (at % 9)]!.node })
    times(32_767, (at) => book.add(claimOf(5_000 + at, ofFollower(at)), members, NOW))
    expect(judge(0, ofFollower(0))).toBe('now')
    book.add(claimOf(0, ofFollower(0)), members, NOW)
    expect([judge(1, ofFollower(0)), judge(1)]).toEqual(['busy', 'now'])
  })

  test('accepts a result once and within 30 days, and caps trust at 1,000', () => {
    const { trust, members } = new Bench().ledger
    const node = members[0]!
    const claimOf = (time: number): Parameters<typeof trust.judge>[0] => ({
      type: 'conduct',
      time,
      findings: [{ node, cause: 'agreed', occasion: `${time}` }],
    })
    const judge = (agoMs: number): string =>
      trust.judge(claimOf(NOW), members, { height: 1, time: NOW + agoMs })
    const monthMs = 30 * limits.DAY_MS
    expect([monthMs, monthMs + 1].map(judge)).toEqual(['now', 'expired'])
    const earned = times(901, (day) => {
      const time = NOW + day * limits.DAY_MS
      trust.beginHeight(members, { height: day + 1, time })
      trust.apply(claimOf(time), members, { height: day + 1, time })
      if (day === 29) expect(judge(monthMs)).toBe('superseded')
      return trust.standingOf(node)?.trust
    })
    expect(earned.slice(-3)).toEqual([999, 1_000, 1_000])
    expect(trust.snapshot().marks).toHaveLength(31)
  })
})

describe('trust', () => {
  const { node } = AUTHORS[0]!
  const after = (trust: number, cause: 'contradicted' | 'idle', days = 0): number => {
    const moment = { height: 1, time: NOW + days * limits.DAY_MS }
    return standingAfter(firstStanding(node, trust, NOW), cause, moment).trust
  }

  test('drops to a quarter when contradicted, but to at most 30 and at least 1', () => {
    const left = [3, 119, 120, 124, 1_000].map((trust) => after(trust, 'contradicted'))
    expect(left).toEqual([1, 29, 30, 30, 30])
  })

  test('decays to 10 after 30 idle days, but never rises to 10', () => {
    const left = [30, 31, 119, 120, 121].map((days) => after(100, 'idle', days))
    expect([...left, after(6, 'idle', 121)]).toEqual([100, 99, 11, 10, 10, 6])
  })

  test('is lost for a double vote reported within 30 days of its height', () => {
    const { trust, members } = new Bench().ledger
    const findings = [{ node: members[0]!, cause: 'lied', occasion: '1' }] as const
    const verdicts = [0, 30, 31].map((days, at) => {
      const moment = { height: at + 1, time: NOW + days * limits.DAY_MS }
      trust.beginHeight(members, moment)
      return trust.judge({ type: 'conduct', height: 1, findings }, members, moment)
    })
    expect(verdicts).toEqual(['now', 'now', 'expired'])
  })

  test.each([
    [60, undefined, 'trusted'],
    [59, undefined, 'unproven'],
    [undefined, undefined, 'trusted'],
    [60, NOW, 'barred'],
    [undefined, Infinity, 'barred'],
  ])('of %s, barred until %s, ranks a node as %s', (points, until, rank) => {
    const consensus = { trustOf: () => points, barredUntil: () => until, status: { members: [] } }
    expect(standingOf({ consensus } as unknown as Reconciler, node)).toEqual({ points, rank })
  })
})
