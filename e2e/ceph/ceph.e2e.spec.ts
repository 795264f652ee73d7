/** Runs the end-to-end tests of Ceph, in which whole machines fail. */
import { whyNoLocalCeph } from '@mycelium/ceph/testing'
import { prepareComposeGuest, prepareContainerArchive } from '@mycelium/images'
import { ONLY_LONG } from '@mycelium/test-support/long-form'
import { it } from 'vitest'
import { NOT_CONTAINED, runContained } from '../support/contained-kit.ts'

const lack = whyNoLocalCeph()
const why = ONLY_LONG || NOT_CONTAINED || (lack ? ` (not tried: ${lack})` : '')

it.skipIf(why)(
  `a mount outlasts its daemon, and a move its machine${why}`,
  { timeout: 1_200_000 },
  async ({ signal }) => console.log(await runContained('ceph-move', signal)),
)

it.skipIf(why)(
  `PostgreSQL boots elsewhere with every committed row${why}`,
  { timeout: 1_800_000 },
  async ({ signal }) => {
    await prepareComposeGuest({ signal })
    await prepareContainerArchive('postgres', { tag: 'db:1', signal })
    console.log(await runContained('ceph-project', signal))
  },
)
