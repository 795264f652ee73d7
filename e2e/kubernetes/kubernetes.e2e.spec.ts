/** Runs the end-to-end tests of a Kubernetes cluster, which are in programs/. */
import { prepareComposeGuest, prepareContainerArchive } from '@mycelium/images'
import { makeImage } from '@mycelium/vms'
import { ONLY_LONG, shortOrLong } from '@mycelium/test-support/long-form'
import { it } from 'vitest'
import { NO_STOCK_PROGRAMS } from '@mycelium/test-support/stock-programs'
import { missingTools } from '@mycelium/test-support/system'
import { NOT_CONTAINED, runContained } from '../support/contained-kit.ts'

/** The number of services to test. `npm run kubernetes-services` sets it. */
const { KUBERNETES_SERVICES: SERVICES = shortOrLong('3', '1000') } = process.env

const missing = missingTools(
  ['containerd', 'ctr', 'runc', 'busybox', 'nft'],
  'containerd runc busybox-static nftables',
)
const NOT_TRIED = NOT_CONTAINED || NO_STOCK_PROGRAMS || (missing ? ` (not tried: ${missing})` : '')

it.skipIf(NOT_TRIED)(
  `Kubernetes keeps its pods, volumes and services when a machine fails${NOT_TRIED}`,
  { timeout: 900_000 },
  async ({ signal }) => {
    await makeImage('redis', { signal })
    console.log(await runContained('kubernetes', signal, SERVICES))
  },
)

const NOT_LONG = NOT_TRIED || ONLY_LONG

it.skipIf(NOT_LONG)(
  `Kubernetes gets its objects and volumes back after all machines are lost${NOT_LONG}`,
  { timeout: 1_500_000 },
  async ({ signal }) => console.log(await runContained('kubernetes-recovery', signal)),
)

it.skipIf(NOT_LONG)(
  `the manual moves PostgreSQL to Kubernetes and back, and loses no row${NOT_LONG}`,
  { timeout: 1_800_000 },
  async ({ signal }) => {
    await prepareComposeGuest({ signal })
    // The distribution's PostgreSQL gets the name of the page's image.
    const image = await prepareContainerArchive('postgres', { tag: 'postgres:18', signal })
    console.log(await runContained('move-project', signal, image.archivePath))
  },
)
