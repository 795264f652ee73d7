/** Runs the replication simulation, and checks that it covers the rare events. */
import { runSeeds } from '@mycelium/simulator'
import { shortOrLong } from '@mycelium/test-support/long-form'
import { expect, it } from 'vitest'
import * as replication from '../sim/replication.sim.ts'

/** These seeds cover all rare events. `npm run sim -- ram` runs more. */
const SEEDS = shortOrLong(25, 60)

/** The rare events that the seeds must cover. */
const RARE = [
  'dropped: ERR_RAM_ORDER',
  'dropped: ERR_RAM_REFUSED',
  'fill after resume',
  'fills',
  'lost in flight',
  'message: corrupt',
  'message: drop',
  'message: duplicate',
  'message: swap',
  'not promotable',
  'offer: compare',
  'offer: fill',
  'offer: resume',
  'precopies',
  'promotions',
  'refused: ERR_RAM_FENCED',
  'refused: ERR_RAM_FRAME',
  'refused: ERR_RAM_IMAGE',
  'refused: ERR_RAM_ORDER',
  'refused: ERR_RAM_REJECTED',
  'restarts',
  'zombies',
]

it(`a standby's image always matches its checkpoint, over ${SEEDS} fault seeds`, async () => {
  const { coverage } = await runSeeds(replication, { packageName: 'ram', seeds: SEEDS })
  for (const event of RARE) expect(coverage[event] ?? 0, event).toBeGreaterThan(0)
  expect(coverage['epochs sealed']).toBeGreaterThan(SEEDS * 20)
})
