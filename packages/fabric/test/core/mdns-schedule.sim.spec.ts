import { runSeeds } from '@mycelium/simulator'
import { shortOrLong } from '@mycelium/test-support/long-form'
import { it } from 'vitest'
import * as mdns from '../../sim/mdns.sim.ts'

const SEEDS = shortOrLong(20, 1_000)

it(`a node asks at the start, while alone, and otherwise hourly: ${SEEDS} seeds`, async () => {
  await runSeeds(mdns, { packageName: 'fabric', seeds: SEEDS })
})
