/** Runs the tests of homes behind NAT: programs/relay.ts, and with a guest programs/download.ts. */
import { PROXY_IMAGE } from '@mycelium/compose/testing'
import {
  prepareAcmeScripts,
  prepareComposeGuest,
  prepareContainerArchive,
  prepareProxyArchive,
  prepareWireGuardProgram,
} from '@mycelium/images'
import { ONLY_LONG, shortOrLong } from '@mycelium/test-support/long-form'
import { NO_PEBBLE } from '@mycelium/test-support/pebble'
import { it } from 'vitest'
import { NO_PASST, NOT_CONTAINED, runContained } from '../support/contained-kit.ts'

const CASES = [
  ['edge', 120],
  ['member', 20],
  ...shortOrLong([], [['edge', 20] as const, ['member', 120] as const]),
] as const

for (const [relay, ms] of CASES) {
  it.skipIf(NOT_CONTAINED)(
    `two homes behind NAT form one network, with a relaying ${relay} at ${ms} ms${NOT_CONTAINED}`,
    { timeout: 900_000 },
    async ({ signal }) => console.log(await runContained('relay', signal, relay, `${ms}`)),
  )
}

const NOT_TRIED = ONLY_LONG || NOT_CONTAINED || NO_PASST || NO_PEBBLE

it.skipIf(NOT_TRIED)(
  `a download outlives a restart of the edge and a pulled plug at home${NOT_TRIED}`,
  { timeout: 3_000_000 },
  async ({ signal }) => {
    await prepareComposeGuest({ signal })
    await prepareContainerArchive('busybox', { signal })
    await prepareProxyArchive(PROXY_IMAGE, { signal })
    await prepareAcmeScripts({ signal })
    await prepareWireGuardProgram({ signal })
    console.log(await runContained('download', signal))
  },
)
