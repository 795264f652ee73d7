/** Runs programs/vpn.ts, the end-to-end test of the VPN. */
import {
  prepareComposeGuest,
  prepareContainerArchive,
  prepareWireGuardProgram,
} from '@mycelium/images'
import { NO_DNSMASQ } from '@mycelium/test-support/dnsmasq'
import { IS_LONG_FORM } from '@mycelium/test-support/long-form'
import { it } from 'vitest'
import { NOT_CONTAINED, runContained } from '../support/contained-kit.ts'

const why = NOT_CONTAINED || NO_DNSMASQ

it.skipIf(why)(
  `a WireGuard device stays connected when the holder fails, until it is removed${why}`,
  { timeout: 900_000 },
  async ({ signal }) => {
    await prepareWireGuardProgram({ signal })
    if (IS_LONG_FORM) {
      await prepareComposeGuest({ signal })
      await prepareContainerArchive('redis', { signal })
    }
    const steps = await runContained('vpn', signal)
    if (IS_LONG_FORM) console.log(steps)
  },
)
