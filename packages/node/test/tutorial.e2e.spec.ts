/** Runs programs/tutorial.ts, which types the five commands of the first tutorial. */
import { localRegistryLack } from '@mycelium/compose/testing'
import { prepareComposeGuest, prepareContainerArchive } from '@mycelium/images'
import { NO_DNSMASQ } from '@mycelium/test-support/dnsmasq'
import { it } from 'vitest'
import { NO_PASST, NOT_CONTAINED, runContained } from './contained-kit.ts'

const NOT_TRIED = NOT_CONTAINED || localRegistryLack() || NO_PASST || NO_DNSMASQ

it.skipIf(NOT_TRIED)(
  `the five commands of the tutorial lead to a service that survives a failover${NOT_TRIED}`,
  { timeout: 1_200_000 },
  async ({ signal }) => {
    await prepareComposeGuest({ signal })
    await prepareContainerArchive('nginx', { signal })
    console.log(await runContained('tutorial', signal))
  },
)
