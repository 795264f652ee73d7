/** Runs the search with power failures once with each known bug, and prints what it finds. */
import { importPatched } from '@mycelium/test-support/patched-sources'
import * as fc from 'fast-check'
import { KNOWN_BUGS } from '../snapshots/known-bugs.ts'
import type * as model from '../snapshots/power-loss-model.ts'

const MODEL = 'volume/test/snapshots/power-loss-model.ts'

for (const [name, patch] of Object.entries(KNOWN_BUGS)) {
  const { snapshotsStayExact } = (await importPatched(MODEL, [patch])) as typeof model
  const how = { seed: 1, numRuns: 300, endOnFailure: true }
  await fc.assert(snapshotsStayExact, how).catch(({ cause }: Error) => {
    console.log(`${name} => ${String(cause)}`)
  })
}
