/** Runs the programs that test a guest as a device on the LAN. */
import { prepareComposeGuest, prepareRedisGuest } from '@mycelium/images'
import { ONLY_LONG } from '@mycelium/test-support/long-form'
import { it } from 'vitest'
import { NO_PASST, NOT_CONTAINED, runContained } from '../support/contained-kit.ts'
import { NO_DISCOVERY } from './needs.ts'

const NOT_TRIED = NOT_CONTAINED || NO_PASST || NO_DISCOVERY

it.skipIf(NOT_TRIED)(
  `gateways carry DHCP, IPv6, mDNS and SSDP for a card, and hand it over${NOT_TRIED}`,
  { timeout: 900_000 },
  async ({ signal }) => console.log(await runContained('gateways', signal)),
)

it.skipIf(ONLY_LONG || NOT_TRIED)(
  `a project finds devices and is found, also after a pulled plug${ONLY_LONG || NOT_TRIED}`,
  { timeout: 3_600_000 },
  async ({ signal }) => {
    await prepareComposeGuest({ signal })
    await prepareRedisGuest({ signal })
    console.log(await runContained('project', signal))
  },
)
