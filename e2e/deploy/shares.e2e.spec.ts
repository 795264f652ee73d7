/** Runs programs/shares.ts, in which a guest mounts an NFS and an SMB share. */
import { prepareComposeGuest, prepareContainerArchive } from '@mycelium/images'
import { ONLY_LONG } from '@mycelium/test-support/long-form'
import { it } from 'vitest'
import { NOT_CONTAINED, runContained } from '../support/contained-kit.ts'
import { NO_NAS } from './nas.ts'

const NOT_TRIED = ONLY_LONG || NOT_CONTAINED || NO_NAS

it.skipIf(NOT_TRIED)(
  `NFS and SMB get each line once through 20 failures, and a guest waits for its NAS${NOT_TRIED}`,
  { timeout: 3_600_000 },
  async ({ signal }) => {
    await prepareComposeGuest({ signal })
    await prepareContainerArchive('busybox', { signal })
    console.log(await runContained('shares', signal))
  },
)
