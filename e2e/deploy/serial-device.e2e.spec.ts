/** Runs programs/serial-device.ts, in which a real guest moves while it uses a serial device. */
import { prepareComposeGuest, prepareContainerArchive } from '@mycelium/images'
import { ONLY_LONG } from '@mycelium/test-support/long-form'
import { it } from 'vitest'
import { NO_PASST, NOT_CONTAINED, runContained } from '../support/contained-kit.ts'

const NOT_TRIED = ONLY_LONG || NOT_CONTAINED || NO_PASST

it.skipIf(NOT_TRIED)(
  `a serial device loses and repeats no line, and resumes soon after its gateway fails${NOT_TRIED}`,
  { timeout: 1_800_000 },
  async ({ signal }) => {
    await prepareComposeGuest({ signal })
    await prepareContainerArchive('busybox', { signal })
    console.log(await runContained('serial-device', signal))
  },
)
