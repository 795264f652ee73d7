import { missingPrograms } from '@mycelium/test-support/conda-programs'
import { ONLY_LONG } from '@mycelium/test-support/long-form'
import { prepareComposeGuest } from '@mycelium/images'
import { it } from 'vitest'
import { NOT_CONTAINED, runContained } from '../support/contained-kit.ts'
import { prepareStack, type StackName, STACKS } from '../../packages/node/bench/apps/stacks.ts'

const why = NOT_CONTAINED || ONLY_LONG || missingPrograms('app-programs')

it.skipIf(why).for(Object.keys(STACKS) as StackName[])(
  `the stack %s is used through a power failure${why}`,
  { timeout: 3_600_000 },
  async (name, { signal }) => {
    // The machines cannot download anything.
    await prepareComposeGuest({ signal })
    await prepareStack(name)
    console.log(await runContained('stack', signal, name))
  },
)
