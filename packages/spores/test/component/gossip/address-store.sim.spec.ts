import { runSeeds } from '@mycelium/simulator'
import { shortOrLong } from '@mycelium/test-support/long-form'
import { it } from 'vitest'
import * as addressStore from '../../../sim/address-store.sim.ts'

const SEEDS = shortOrLong(1, 50)

it(`addresses are written once in 10 minutes, and at the end: ${SEEDS} seeds`, async () => {
  await runSeeds(addressStore, { packageName: 'spores', seeds: SEEDS })
})
