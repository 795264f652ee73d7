/** Runs programs/compose.ts, the end-to-end test of a Compose project. */
import { localRegistryLack } from '@mycelium/compose/testing'
import { prepareShop } from '@mycelium/drills/testing'
import { prepareContainerArchive } from '@mycelium/images'
import { IS_LONG_FORM } from '@mycelium/test-support/long-form'
import { it } from 'vitest'
import { NO_PASST, NOT_CONTAINED, runContained } from '../support/contained-kit.ts'

const NOT_TRIED = NOT_CONTAINED || localRegistryLack() || NO_PASST

it.skipIf(NOT_TRIED)(
  `a project survives a power failure and updates${NOT_TRIED}`,
  { timeout: 1_200_000 },
  async ({ signal }) => {
    await prepareShop({ signal, onProgress: () => {} })
    if (IS_LONG_FORM) await prepareContainerArchive('nginx', { signal })
    console.log(await runContained('compose', signal))
  },
)
