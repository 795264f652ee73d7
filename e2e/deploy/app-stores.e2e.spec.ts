/** Runs programs/app-stores.ts, which deploys a template of each app store into a guest. */
import { localRegistryLack } from '@mycelium/compose/testing'
import { prepareContainerArchive } from '@mycelium/images'
import { ONLY_LONG } from '@mycelium/test-support/long-form'
import { it } from 'vitest'
import { prepareShop } from '@mycelium/drills/testing'
import { NO_PASST, NOT_CONTAINED, runContained } from '../support/contained-kit.ts'

const NOT_TRIED = ONLY_LONG || NOT_CONTAINED || localRegistryLack() || NO_PASST

it.skipIf(NOT_TRIED)(
  `a template of each app store, and Adminer with PostgreSQL, answer from a guest${NOT_TRIED}`,
  { timeout: 2_400_000 },
  async ({ signal }) => {
    await prepareShop({ signal, onProgress: () => {} })
    for (const kind of ['busybox', 'postgres', 'adminer'] as const)
      await prepareContainerArchive(kind, { signal })
    console.log(await runContained('app-stores', signal))
  },
)
