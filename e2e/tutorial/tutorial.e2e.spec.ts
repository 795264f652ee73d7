/** Runs programs/tutorial.ts, which follows the first tutorial and visits the page. */
import { existsSync } from 'node:fs'
import { localRegistryLack } from '@mycelium/compose/testing'
import { prepareComposeGuest, prepareContainerArchive } from '@mycelium/images'
import { NO_DNSMASQ } from '@mycelium/test-support/dnsmasq'
import { it } from 'vitest'
import { NO_PASST, NOT_CONTAINED, runContained } from '../support/contained-kit.ts'

const hasBrowser = ['chromium', 'certutil'].every((name) => existsSync(`/usr/bin/${name}`))
const NO_BROWSER = hasBrowser ? '' : ' (not tried: it needs chromium and libnss3-tools)'
const NOT_TRIED = NOT_CONTAINED || localRegistryLack() || NO_PASST || NO_DNSMASQ || NO_BROWSER

it.skipIf(NOT_TRIED)(
  `the tutorial leads to a service and a page that survive failures${NOT_TRIED}`,
  { timeout: 1_200_000 },
  async ({ signal }) => {
    await prepareComposeGuest({ signal })
    await prepareContainerArchive('nginx', { signal })
    await prepareContainerArchive('busybox', { signal })
    console.log(await runContained('tutorial', signal))
  },
)
