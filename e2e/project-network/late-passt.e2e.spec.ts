import { prepareComposeGuest } from '@mycelium/images'
import { ONLY_LONG } from '@mycelium/test-support/long-form'
import { it } from 'vitest'
import { NO_PASST, NOT_CONTAINED, runContained } from '../support/contained-kit.ts'

// In CI, optional-passt.node.spec.ts installs passt late, without a guest.
const why = NOT_CONTAINED || NO_PASST || ONLY_LONG

it.skipIf(why)(
  `plans and ps warn of a missing passt until it is installed${why}`,
  { timeout: 600_000 },
  async ({ signal }) => {
    await prepareComposeGuest({ signal })
    await runContained('late-passt', signal)
  },
)
