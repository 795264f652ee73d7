/** Runs programs/full-guest.ts. It boots a guest more than once, so only the long form has it. */
import { prepareComposeGuest, prepareContainerArchive } from '@mycelium/images'
import { ONLY_LONG } from '@mycelium/test-support/long-form'
import { it } from 'vitest'
import { NOT_CONTAINED, runContained } from '../support/contained-kit.ts'

const why = ONLY_LONG || NOT_CONTAINED

it.skipIf(why)(
  `a guest whose disk or memory is full says so, and can be repaired${why}`,
  { timeout: 2_400_000 },
  async ({ signal }) => {
    await prepareComposeGuest({ signal })
    await prepareContainerArchive('busybox', { signal })
    console.log(await runContained('full-guest', signal))
  },
)
