/** Runs programs/disk-changes.ts, which boots a Compose guest a dozen times. */
import { prepareComposeGuest, prepareContainerArchive } from '@mycelium/images'
import { ONLY_LONG } from '@mycelium/test-support/long-form'
import { it } from 'vitest'
import { NOT_CONTAINED, runContained } from '../support/contained-kit.ts'

const NOT_TRIED = NOT_CONTAINED || ONLY_LONG

it
  .skipIf(NOT_TRIED)
  .for([
    'memory fill disk fill restart fill memory',
    'memory restart crowd outage disk kill memory failover',
  ])(
  `a project keeps its data through: %s${NOT_TRIED}`,
  { timeout: 3_600_000 },
  async (steps, { signal }) => {
    await prepareComposeGuest({ signal })
    await prepareContainerArchive('busybox', { signal })
    console.log(await runContained('disk-changes', signal, ...steps.split(' ')))
  },
)
