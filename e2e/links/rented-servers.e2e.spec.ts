/** Runs programs/rented-servers.ts, the end-to-end test of public addresses and firewalls. */
import { prepareRedisGuest } from '@mycelium/images'
import { IS_LONG_FORM, shortOrLong } from '@mycelium/test-support/long-form'
import { it } from 'vitest'
import { NOT_CONTAINED, runContained } from '../support/contained-kit.ts'

it.skipIf(NOT_CONTAINED)(
  `machines with public addresses work behind the documented firewall${NOT_CONTAINED}`,
  { timeout: 900_000 },
  async ({ signal }) => {
    if (IS_LONG_FORM) await prepareRedisGuest({ signal })
    await runContained('rented-servers', signal, shortOrLong('short', 'long'))
  },
)
