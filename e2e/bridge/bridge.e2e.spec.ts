/** Runs the end-to-end tests of bridges. */
import { prepareComposeGuest, prepareContainerArchive } from '@mycelium/images'
import { IS_LONG_FORM, ONLY_LONG } from '@mycelium/test-support/long-form'
import { it } from 'vitest'
import { NOT_CONTAINED, runContained } from '../support/contained-kit.ts'

it.skipIf(NOT_CONTAINED)(
  `two networks, one behind NAT, share what they export and survive a death${NOT_CONTAINED}`,
  { timeout: 600_000 },
  async ({ signal }) => {
    const steps = await runContained('bridge', signal)
    if (IS_LONG_FORM) console.log(steps)
  },
)

const why = NOT_CONTAINED || ONLY_LONG

it.skipIf(why)(
  `a project is exported, and reaches an import by its name${why}`,
  { timeout: 1_200_000 },
  async ({ signal }) => {
    await prepareComposeGuest({ signal })
    await prepareContainerArchive('redis', { signal })
    await runContained('bridge-projects', signal)
  },
)

it.skipIf(why)(
  `floods over one bridge disturb neither the network nor another bridge${why}`,
  { timeout: 600_000 },
  async ({ signal }) => console.log(await runContained('bridge-floods', signal)),
)
