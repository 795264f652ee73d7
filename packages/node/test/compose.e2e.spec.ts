import { prepareShop } from '@mycelium/drills/testing'
import { prepareContainerArchive } from '@mycelium/images'
import { it } from 'vitest'
import { NOT_CONTAINED, runContained } from './contained-kit.ts'

it.skipIf(NOT_CONTAINED)(
  `a project outlives deaths and an update, and behaves as under Compose${NOT_CONTAINED}`,
  { timeout: 1_200_000 },
  async ({ signal }) => {
    await prepareShop({ signal, onProgress: () => {} })
    await prepareContainerArchive('busybox', { signal })
    console.log(await runContained('compose', signal))
  },
)
