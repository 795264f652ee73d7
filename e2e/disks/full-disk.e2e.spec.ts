/** Runs programs/full-disk.ts, in which a database fills the disk of a real guest. */
import { prepareComposeGuest, prepareContainerArchive } from '@mycelium/images'
import { ONLY_LONG } from '@mycelium/test-support/long-form'
import { it } from 'vitest'
import { NOT_CONTAINED, runContained } from '../support/contained-kit.ts'

const NOT_TRIED = NOT_CONTAINED || ONLY_LONG

it.skipIf(NOT_TRIED)(
  `the owner of a database that has filled its disk gets every row back${NOT_TRIED}`,
  { timeout: 1_800_000 },
  async ({ signal }) => {
    await prepareComposeGuest({ signal })
    await prepareContainerArchive('postgres', { signal })
    console.log(await runContained('full-disk', signal))
  },
)
