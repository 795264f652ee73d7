import { expect, it } from 'vitest'
import {
  PAIR_FAULTS,
  type PairFault,
  trialOf,
  WEATHERS_IN_TURN,
} from '../../src/drill/pair-options.ts'
import { describePair, describeTrial, figuresOf } from '../../src/drill/pair-report.ts'

it('covers every combination of fault, role and witness condition within 84 trials', () => {
  const init = { kinds: Object.keys(PAIR_FAULTS) as PairFault[], place: WEATHERS_IN_TURN }
  const all = Array.from({ length: 84 }, (_, index) => describeTrial(trialOf(init, index)))
  expect(new Set(all).size).toBe(6 * 2 * 6)
})

it('computes statistics for node failures only, separately for leader and follower', () => {
  const of = (kind: PairFault, writeAgainMs: number | null) =>
    ({ kind, role: 'leader', place: 'well', writeAgainMs, status: '' }) as const
  const faults = [
    of('kill', 30),
    of('freeze', 10),
    of('unplug', 20),
    of('kill', null),
    of('cut', 1),
  ]
  const [leader, follower] = [figuresOf(faults, 'leader'), figuresOf(faults, 'follower')]
  const counts = { writes: 3, reads: 2, unknown: 1, lost: 0 }
  expect(describePair({ ok: true, ...counts, faults, leader, follower })).toEqual([
    'faults     5; in 1 nothing was acknowledged, and status said why',
    'calls      3 writes, 2 reads, 1 of unknown outcome; linearizable',
    'leader     3 failures, writes after 20 ms (median), 30 at worst',
    'follower   -',
    'lost       0',
    'ok',
  ])
})
