/** Runs the end-to-end tests of tasks, whose workers are machines that can lose power. */
import { prepareComposeGuest, prepareContainerArchive, prepareRedisGuest } from '@mycelium/images'
import { ONLY_LONG, shortOrLong } from '@mycelium/test-support/long-form'
import { missingTools } from '@mycelium/test-support/system'
import { it } from 'vitest'
import { NOT_CONTAINED, runContained } from '../support/contained-kit.ts'

const missing = shortOrLong(
  missingTools(['wasm-opt'], 'binaryen'),
  missingTools(['wasm-opt', 'curl'], 'binaryen curl'),
)
const why = NOT_CONTAINED || (missing ? ` (not tried: ${missing})` : '')

it.skipIf(why)(
  `task map gives each result once, while one of three workers loses power${why}`,
  { timeout: 900_000 },
  async ({ signal }) => console.log(await runContained('map', signal)),
)

it.skipIf(why || ONLY_LONG)(
  `so does a container with a grant, and one without is refused${why || ONLY_LONG}`,
  { timeout: 1_800_000 },
  async ({ signal }) => {
    await prepareComposeGuest({ signal })
    await prepareContainerArchive('busybox', { signal })
    await prepareRedisGuest({ signal })
    console.log(await runContained('container', signal))
  },
)
