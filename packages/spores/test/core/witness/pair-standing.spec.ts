/** Tests when a pair with a witness reports that it tolerates a failure. */
import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import {
  type PairSide,
  type VoterReport,
  standingOf,
} from '../../../src/core/witness/pair-standing.ts'
import { NO_PROBES } from '../../../src/core/witness/witness-probes.ts'
import { SlowestCall } from '../../../src/core/witness/slowest-call.ts'
import { pairWords } from '../../../src/core/witness/status-words.ts'

type Said = Partial<VoterReport> | undefined

const WELL: VoterReport = {
  third: '@third/nas/name',
  other: 'other',
  isSettled: true,
  isAlone: false,
  vote: 'free',
  newest: { number: 2, at: 0, bytes: new Uint8Array() },
  troubleMs: 0,
  slowestMs: 250,
  probes: NO_PROBES,
}

function words(a: Said, b: Said, servedBy?: NodeId): string {
  const side = (node: string, said: Said): PairSide => ({
    node: node as NodeId,
    report: said && { ...WELL, ...said },
  })
  const standing = standingOf([side('a', a), side('b', b)], {
    id: 'nas',
    ...(servedBy && { servedBy }),
  })
  return pairWords(standing, (node) => node.toUpperCase())
}

it.each<[Said, Said, string]>([
  [{}, {}, 'tolerates 1 failure'],
  [
    {},
    { slowestMs: 251 },
    'tolerates 1 failure; the witness is slow, leases need a TTL of 3502 ms',
  ],
  [{}, { isSettled: false }, 'tolerates 0 failures: the witness is being set up'],
  [{}, undefined, 'tolerates 0 failures: B is unreachable'],
  [{ isAlone: true }, {}, 'tolerates 0 failures: B is unreachable'],
  [{ vote: 'mine' }, undefined, 'tolerates 0 failures: A is running alone since 1970-01-01'],
  [undefined, { vote: 'mine' }, 'tolerates 0 failures: B is running alone'],
  [
    { vote: 'theirs' },
    undefined,
    'tolerates 0 failures: B is unreachable, and only it has the writes since',
  ],
  [{ vote: 'mine' }, { vote: 'theirs' }, 'only B may fail: B is catching up'],
  [{ vote: 'theirs' }, { vote: 'mine' }, 'only A may fail: A is catching up'],
  [{}, { vote: 'moving' }, 'tolerates 0 failures'],
  [
    { trouble: { why: 'place-away', error: 'no route' } },
    {},
    'only A may fail: A cannot use the witness (no route)',
  ],
  [{}, { trouble: { why: 'place-full' } }, 'only B may fail: B finds the witness full'],
  [{}, { trouble: { why: 'place-empty' } }, 'only B may fail: B finds no records'],
  [{}, { trouble: { why: 'unable' } }, 'only B may fail: B does not know the witness'],
  [
    { trouble: { why: 'place-lost' } },
    undefined,
    'tolerates 0 failures: B is unreachable, and A finds that the witness has lost',
  ],
  [
    { trouble: { why: 'behind' } },
    undefined,
    'tolerates 0 failures: B is unreachable, and the log of A is older',
  ],
])('%j and %j: %s', (a, b, expected) => {
  expect(words(a, b)).toContain(`2 voters and a witness, ${expected}`)
})

it('does not tolerate the failure of a machine that hosts the witness', () => {
  expect(words({}, {}, 'a' as NodeId)).toContain('only B may fail: A serves the witness itself')
})

it('does not say that writes wait if the machine that holds the vote has a working disk', () => {
  const stuck = { vote: 'theirs', trouble: { why: 'disk-stuck' } } as const
  const holder = { vote: 'mine', isAlone: true, trouble: { why: 'place-away' } } as const
  expect(words(stuck, holder, 'a' as NodeId)).not.toContain('writes wait')
  expect(words(stuck, { ...holder, vote: 'free' }, 'a' as NodeId)).toContain('writes wait')
})

it('remembers a slow response for an hour, and ignores its own process pauses', () => {
  const slowest = new SlowestCall()
  for (let now = 0; now < 900; now += 100) slowest.tick(now)
  slowest.answered({ askedAt: 0, isCreation: true }, 900)
  slowest.answered({ askedAt: 900, isCreation: true }, 9_000)
  slowest.tick(3_600_000)
  expect(slowest.ms).toBe(900)
  slowest.tick(3_700_000)
  expect(slowest.ms).toBe(0)
})
