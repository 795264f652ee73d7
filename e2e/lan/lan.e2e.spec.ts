/** Runs programs/lan.ts, the end-to-end test of publishing a VM on the LAN. */
import { makeImage } from '@mycelium/vms'
import { it } from 'vitest'
import { NOT_CONTAINED, runContained } from '../support/contained-kit.ts'

it.skipIf(NOT_CONTAINED)(
  `a VM is reachable from the LAN while its gateways fail${NOT_CONTAINED}`,
  { timeout: 600_000 },
  async ({ signal }) => {
    await makeImage('redis', { signal })
    await runContained('lan', signal)
  },
)
