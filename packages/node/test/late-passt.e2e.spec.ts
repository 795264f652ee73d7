import { prepareComposeGuest } from '@mycelium/images'
import { it } from 'vitest'
import { NO_PASST, NOT_CONTAINED, runContained } from './contained-kit.ts'

const why = NOT_CONTAINED || NO_PASST

it.skipIf(why)(
  `plans and ps warn of a missing passt until it is installed${why}`,
  { timeout: 600_000 },
  async ({ signal }) => {
    await prepareComposeGuest({ signal })
    await runContained('late-passt', signal)
  },
)
