import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { type PairSide, type SeatReport, standingOf } from '../../src/core/pair-standing.ts'
import { NO_PROBES } from '../../src/core/probes.ts'
import { SlowestCall } from '../../src/core/slowest-call.ts'
import { pairWords } from '../../src/core/status-words.ts'

type Said = Partial<SeatReport> | undefined

const WELL: SeatReport = {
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
  [{}, {}, 'bears 1 lost'],
  [{}, { slowestMs: 251 }, 'bears 1 lost; the place is slow, leases need 3502 ms'],
  [{}, { isSettled: false }, 'bears 0 lost: the third voter is being set up'],
  [{}, undefined, 'bears 0 lost: B is silent'],
  [{ isAlone: true }, {}, 'bears 0 lost: B is silent'],
  [{ vote: 'mine' }, undefined, 'bears 0 lost: A goes on alone since 1970-01-01'],
  [undefined, { vote: 'mine' }, 'bears 0 lost: B goes on alone'],
  [
    { vote: 'theirs' },
    undefined,
    'bears 0 lost: B is away, and only it has what was written since',
  ],
  [{ vote: 'mine' }, { vote: 'theirs' }, 'only B may be lost: B is catching up'],
  [{ vote: 'theirs' }, { vote: 'mine' }, 'only A may be lost: A is catching up'],
  [{}, { vote: 'moving' }, 'bears 0 lost'],
  [
    { trouble: { why: 'place-away', error: 'no route' } },
    {},
    'only A may be lost: A cannot use the place (no route)',
  ],
  [{}, { trouble: { why: 'place-full' } }, 'only B may be lost: B finds the place full'],
  [{}, { trouble: { why: 'place-empty' } }, 'only B may be lost: B finds no records'],
  [{}, { trouble: { why: 'unable' } }, 'only B may be lost: B does not know the place'],
  [{ trouble: { why: 'place-lost' } }, undefined, 'bears 0 lost: A finds that the place has lost'],
  [{ trouble: { why: 'behind' } }, undefined, 'bears 0 lost: the log of A is older'],
])('%j and %j: %s', (a, b, expected) => {
  expect(words(a, b)).toContain(`2 voters and a place, ${expected}`)
})

it('lets no machine die that serves the place', () => {
  expect(words({}, {}, 'a' as NodeId)).toContain('only B may be lost: A serves the place itself')
})

it('counts a slow answer for an hour, and a standstill of its own not at all', () => {
  const slowest = new SlowestCall()
  for (let now = 0; now < 900; now += 100) slowest.tick(now)
  slowest.answered({ askedAt: 0, isCreation: true }, 900)
  slowest.answered({ askedAt: 900, isCreation: true }, 9_000)
  slowest.tick(3_600_000)
  expect(slowest.ms).toBe(900)
  slowest.tick(3_700_000)
  expect(slowest.ms).toBe(0)
})
