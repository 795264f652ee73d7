import { localRegistryLack } from '@mycelium/compose/testing'
import { prepareShop } from '@mycelium/drills/testing'
import { prepareComposeGuest, prepareContainerArchive } from '@mycelium/images'
import { it } from 'vitest'
import { NO_PASST, NOT_CONTAINED, runContained } from './contained-kit.ts'

it.skipIf(NOT_CONTAINED)(
  `a project outlives deaths and an update, and behaves as under Compose${NOT_CONTAINED}`,
  { timeout: 1_200_000 },
  async ({ signal }) => {
    await prepareShop({ signal, onProgress: () => {} })
    await prepareContainerArchive('busybox', { signal })
    console.log(await runContained('compose', signal))
  },
)

const noPull = NOT_CONTAINED || localRegistryLack() || NO_PASST

it.skipIf(noPull)(
  `the README's first container is pulled, and serves its page across a power failure${noPull}`,
  { timeout: 900_000 },
  async ({ signal }) => {
    await prepareComposeGuest({ signal })
    await prepareContainerArchive('nginx', { signal })
    console.log(await runContained('first-container', signal))
  },
)
