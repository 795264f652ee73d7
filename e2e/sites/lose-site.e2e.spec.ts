/** Runs programs/lose-site.ts: four machines in three sites, of which one site loses power. */
import { prepareComposeGuest, prepareContainerArchive, prepareRedisGuest } from '@mycelium/images'
import { ONLY_LONG, shortOrLong } from '@mycelium/test-support/long-form'
import { it } from 'vitest'
import { NOT_CONTAINED, runContained } from '../support/contained-kit.ts'
import { NO_MKFS } from '../support/shell-disk.ts'

const LOSS_SECONDS = shortOrLong(30, 1_800)
const noVm = NOT_CONTAINED || NO_MKFS
const noProject = ONLY_LONG || NOT_CONTAINED

it.skipIf(noVm)(
  `${LOSS_SECONDS} s of lost frames cause no takeover, and a VM outlives its site${noVm}`,
  { timeout: 1_200_000 + 1_000 * LOSS_SECONDS },
  async ({ signal }) => {
    await prepareRedisGuest({ signal })
    console.log(await runContained('lose-site', signal, 'vm', `${LOSS_SECONDS}`))
  },
)

it.skipIf(noProject)(
  `a project boots in another site with every flushed row${noProject}`,
  { timeout: 2_400_000 },
  async ({ signal }) => {
    await prepareComposeGuest({ signal })
    await prepareContainerArchive('busybox', { signal })
    console.log(await runContained('lose-site', signal, 'project', '0'))
  },
)
