/** Runs programs/https.ts, the test of HTTPS with real guests, Pebble, curl and Chromium. */
import { PROXY_IMAGE } from '@mycelium/compose/testing'
import {
  prepareAcmeScripts,
  prepareComposeGuest,
  prepareContainerArchive,
  prepareProxyArchive,
} from '@mycelium/images'
import { NO_PEBBLE } from '@mycelium/test-support/pebble'
import { it } from 'vitest'
import { NO_PASST, NOT_CONTAINED, runContained } from '../support/contained-kit.ts'

const NOT_TRIED = NOT_CONTAINED || NO_PASST || NO_PEBBLE

it.skipIf(NOT_TRIED)(
  `projects get certificates, and their connections outlive failures${NOT_TRIED}`,
  { timeout: 2_400_000 },
  async ({ signal }) => {
    await prepareComposeGuest({ signal })
    await prepareContainerArchive('busybox', { signal })
    await prepareProxyArchive(PROXY_IMAGE, { signal })
    await prepareAcmeScripts({ signal })
    console.log(await runContained('https', signal))
  },
)
