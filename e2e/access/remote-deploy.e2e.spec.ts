/** Runs programs/remote-deploy.ts, in which a laptop that is no member deploys a project. */
import { prepareComposeGuest, prepareContainerArchive } from '@mycelium/images'
import { ONLY_LONG } from '@mycelium/test-support/long-form'
import { it } from 'vitest'
import { NO_PASST, NOT_CONTAINED, runContained } from '../support/contained-kit.ts'

const NOT_TRIED = ONLY_LONG || NOT_CONTAINED || NO_PASST

it.skipIf(NOT_TRIED)(
  `a laptop deploys within its quota, and its guest is kept from the LAN${NOT_TRIED}`,
  { timeout: 1_200_000 },
  async ({ signal }) => {
    await prepareComposeGuest({ signal })
    await prepareContainerArchive('busybox', { signal })
    console.log(await runContained('remote-deploy', signal))
  },
)
