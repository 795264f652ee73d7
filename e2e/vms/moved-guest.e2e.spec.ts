/** A planned move leaves a project on two machines protected at every moment. */
import { prepareShop } from '@mycelium/drills/testing'
import { ONLY_LONG } from '@mycelium/test-support/long-form'
import { it } from 'vitest'
import { NOT_CONTAINED, runContained } from '../support/contained-kit.ts'

const SECONDS = ['0', '1', '10']
const NOT_TRIED = NOT_CONTAINED || ONLY_LONG

it.skipIf(NOT_TRIED)(
  `a guest survives a power failure ${SECONDS.join(', ')} s after its move${NOT_TRIED}`,
  { timeout: 1_200_000 },
  async ({ signal }) => {
    await prepareShop({ signal, onProgress: () => {} })
    console.log(await runContained('moved-guest', signal, ...SECONDS))
  },
)
