/** Runs programs/network-address.ts, the end-to-end test of the network's own LAN address. */
import { NO_DNSMASQ } from '@mycelium/test-support/dnsmasq'
import { IS_LONG_FORM } from '@mycelium/test-support/long-form'
import { makeImage } from '@mycelium/vms'
import { it } from 'vitest'
import { NOT_CONTAINED, runContained } from '../support/contained-kit.ts'

const why = NOT_CONTAINED || NO_DNSMASQ

it.skipIf(why)(
  `the network's address leads to a socket of its holder, and moves when that fails${why}`,
  { timeout: 600_000 },
  async ({ signal }) => {
    if (IS_LONG_FORM) await makeImage('redis', { signal })
    await runContained('network-address', signal)
  },
)
