/** Runs programs/updates.ts, the end-to-end test of scheduled updates. */
import { localRegistryLack } from '@mycelium/compose/testing'
import { prepareShop } from '@mycelium/drills/testing'
import { prepareContainerArchive } from '@mycelium/images'
import { ONLY_LONG } from '@mycelium/test-support/long-form'
import { it } from 'vitest'
import { NO_PASST, NOT_CONTAINED, runContained } from '../support/contained-kit.ts'

const NOT_TRIED = ONLY_LONG || NOT_CONTAINED || localRegistryLack() || NO_PASST

it.skipIf(NOT_TRIED)(
  `a project takes good images in its window, and undoes bad ones${NOT_TRIED}`,
  { timeout: 7_200_000 },
  async ({ signal }) => {
    await prepareShop({ signal, onProgress: () => {} })
    for (const kind of ['busybox', 'postgres'] as const)
      await prepareContainerArchive(kind, { signal })
    console.log(await runContained('updates', signal))
  },
)
