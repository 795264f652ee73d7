import { it } from 'vitest'
import { runContained } from '../support/contained-kit.ts'
import { NO_RIG } from './stall-kit.ts'

it.skipIf(NO_RIG)(
  `a disk is mounted anew only after its last user${NO_RIG}`,
  async ({ signal }) => {
    await runContained('remount', signal)
  },
)
