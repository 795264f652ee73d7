/** Runs programs/follow-git.ts, in which a project in a real guest follows a repository. */
import { localRegistryLack } from '@mycelium/compose/testing'
import { prepareComposeGuest, prepareContainerArchive } from '@mycelium/images'
import { missingGitTools } from '@mycelium/test-support/git-server'
import { ONLY_LONG } from '@mycelium/test-support/long-form'
import { it } from 'vitest'
import { NO_PASST, NOT_CONTAINED, runContained } from '../support/contained-kit.ts'

const NO_GIT = missingGitTools() ? ' (not tried: git, ssh, openssl or ip is missing)' : ''
const NOT_TRIED = ONLY_LONG || NOT_CONTAINED || NO_PASST || localRegistryLack() || NO_GIT

it.skipIf(NOT_TRIED)(
  `a project follows the good commits of its repository${NOT_TRIED}`,
  { timeout: 1_800_000 },
  async ({ signal }) => {
    await prepareComposeGuest({ signal })
    await prepareContainerArchive('busybox', { signal })
    console.log(await runContained('follow-git', signal))
  },
)
