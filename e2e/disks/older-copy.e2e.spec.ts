/** Runs the programs in which guests boot from an older copy of their disk. */
import { prepareComposeGuest, prepareContainerArchive } from '@mycelium/images'
import { ONLY_LONG } from '@mycelium/test-support/long-form'
import { describe, it } from 'vitest'
import { NOT_CONTAINED, runContained } from '../support/contained-kit.ts'
import { NO_MKFS } from '../support/shell-disk.ts'

const NOT_TRIED = NOT_CONTAINED || NO_MKFS

describe.skipIf(NOT_TRIED)(`an older copy of a disk${NOT_TRIED}`, { timeout: 1_800_000 }, () => {
  it('boots a VM, and the newer one is set aside after a power failure', async ({ signal }) => {
    console.log(await runContained('older-copy', signal, 'vm', 'power'))
  })

  it.skipIf(ONLY_LONG)(`boots a VM whose host was only cut off${ONLY_LONG}`, async ({ signal }) => {
    console.log(await runContained('older-copy', signal, 'vm', 'link'))
  })

  it.skipIf(ONLY_LONG)(`keeps the newer one after a restore${ONLY_LONG}`, async ({ signal }) => {
    console.log(await runContained('restored-state', signal))
  })

  it.skipIf(ONLY_LONG)(`boots a project${ONLY_LONG}`, async ({ signal }) => {
    await prepareComposeGuest({ signal })
    await prepareContainerArchive('busybox', { signal })
    console.log(await runContained('older-copy', signal, 'project', 'power'))
  })
})
