import { runSeeds } from '@mycelium/simulator'
import { assertReached, IS_LONG_FORM, shortOrLong } from '@mycelium/test-support/long-form'
import { expect, it } from 'vitest'
import * as session from '../sim/session.sim.ts'

const SEEDS = shortOrLong(12, 200)

it(`${SEEDS} seeds: no message lost, duplicated, reordered or corrupt; windows hold`, async () => {
  const { coverage } = await runSeeds(session, { packageName: 'rhizomorph', seeds: SEEDS })
  // The long form's seeds must cover each of these events often enough.
  const counts = [
    ['suspended', 280],
    ['resumed', 250],
    ['several links at once', 1_300],
    ['a link lost beside others', 1_200],
    ['a link stood still', 250],
    ['a link moved again', 25],
    ['moved from a link that stands still', 600],
    ['late, went over another link too', 1_300],
    ['went over two links at once', 300],
    ['one way silent', 160],
    ['froze', 300],
    ['damage refused by the decoder', 35],
    ['damage refused by the session', 15],
    ['disconnect: the link stalled', 25],
    ['disconnect: the peer is silent', 300],
    ['disconnect: a newer connection came', 170],
    ['disconnect: a newer connection came before it', 8],
    ['disconnect: the peer did not answer in time', 300],
    ['disconnect: refused: unknown-session', 15],
    ['cut while it closes', 17],
    ['connect too late', 50],
    ['idle time set', 200],
    ['path added', 7],
    ['path changed', 12],
    ['acknowledged while a copy is still written', 450],
    ['bytes resent', 180_000],
    ['everything delivered', 53],
    ['lost session', 13],
    ['crash', 7],
  ] as const
  assertReached(
    coverage,
    counts.map(([event]) => event),
  )
  if (!IS_LONG_FORM) return
  for (const [event, atLeast] of counts) {
    expect(coverage[event], event).toBeGreaterThanOrEqual(atLeast)
  }
})
