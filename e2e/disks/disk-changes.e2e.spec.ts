/** Runs programs/disk-changes.ts, which boots a Compose guest a dozen times. */
import { prepareComposeGuest, prepareContainerArchive } from '@mycelium/images'
import { ONLY_LONG } from '@mycelium/test-support/long-form'
import { it } from 'vitest'
import { NOT_CONTAINED, runContained } from '../support/contained-kit.ts'

const NOT_TRIED = NOT_CONTAINED || ONLY_LONG
/** The test of a full database fills and grows a disk with `--survive disk`. */
const STEPS = 'memory restart crowd outage disk kill memory failover fill disk restart fill memory'

it.skipIf(NOT_TRIED)(
  `a project keeps its data through: ${STEPS}${NOT_TRIED}`,
  { timeout: 5_400_000 },
  async ({ signal }) => {
    await prepareComposeGuest({ signal })
    await prepareContainerArchive('busybox', { signal })
    console.log(await runContained('disk-changes', signal, ...STEPS.split(' ')))
  },
)
