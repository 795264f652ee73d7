/** Runs programs/drain.ts, which drains machines under real guests. */
import { prepareShop } from '@mycelium/drills/testing'
import { ONLY_LONG } from '@mycelium/test-support/long-form'
import { makeImage } from '@mycelium/vms'
import { it } from 'vitest'
import { NOT_CONTAINED, runContained } from '../support/contained-kit.ts'

const NOT_TRIED = NOT_CONTAINED || ONLY_LONG

it.skipIf(NOT_TRIED).for(['two', 'three'])(
  `a client keeps its connection while one of %s machines is drained and off${NOT_TRIED}`,
  { timeout: 900_000 },
  async (part, { signal }) => {
    await makeImage('redis', { signal })
    if (part === 'two') await prepareShop({ signal, onProgress: console.log })
    console.log(await runContained('drain', signal, part))
  },
)
