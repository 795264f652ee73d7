/** Runs the programs that test a project's network with real guests. */
import { prepareComposeGuest } from '@mycelium/images'
import { NO_DNSMASQ } from '@mycelium/test-support/dnsmasq'
import { ONLY_LONG } from '@mycelium/test-support/long-form'
import { it } from 'vitest'
import { NO_PASST, NOT_CONTAINED, runContained } from '../support/contained-kit.ts'

const NOT_TRIED = ONLY_LONG || NOT_CONTAINED || NO_PASST || NO_DNSMASQ

it.skipIf(NOT_TRIED).for([
  [
    'two projects are deployed at once on a shared address, with DNS and a small MTU',
    'shared-address',
  ],
  [
    'a project with a leased address leaves new subnets of its LAN, and takes 1 GiB',
    'leased-address',
  ],
  ['a private network is closed to strangers, and outlives both machines', 'private-network'],
])(`%s${NOT_TRIED}`, { timeout: 3_600_000 }, async ([, program = ''], { signal }) => {
  await prepareComposeGuest({ signal })
  console.log(await runContained(program, signal))
})
