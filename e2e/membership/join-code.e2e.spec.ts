/** Runs programs/join-code.ts, the end-to-end test of join codes and mDNS. */
import { it } from 'vitest'
import { NOT_CONTAINED, runContained } from '../support/contained-kit.ts'

it.skipIf(NOT_CONTAINED)(
  `a machine joins by a code, and both meet again at new addresses${NOT_CONTAINED}`,
  { timeout: 300_000 },
  async ({ signal }) => void (await runContained('join-code', signal)),
)
