/** Tests snapshots and backups with guests and on real daemons. Volumes have their own test. */
import type { BackupReport } from '@mycelium/drills/testing'
import { prepareComposeGuest, prepareContainerArchive } from '@mycelium/images'
import { NOT_X86 } from '@mycelium/test-support/counting-system'
import { ONLY_LONG, shortOrLong } from '@mycelium/test-support/long-form'
import { describe, it } from 'vitest'
import { NOT_CONTAINED, runContained } from '../support/contained-kit.ts'
import { runDrill } from '../support/drill-kit.ts'
import { NO_MKFS } from '../support/shell-disk.ts'

const NOT_TRIED = NOT_CONTAINED || NO_MKFS
const ALL_STEPS = 'rollback undo clone kill backup test'
const OWN_LOADER = [
  'memory,uefi rollback undo clone backup power',
  'disk,uefi rollback clone power',
  'disk,bios backup test power',
]

describe.skipIf(NOT_TRIED)(`snapshots and backups${NOT_TRIED}`, { timeout: 3_600_000 }, () => {
  // This drill mostly waits for the leases of the restored state.
  it.concurrent('bring back an encrypted volume after all machines are lost', async ({
    expect,
    signal,
  }) => {
    const report = await runDrill<BackupReport>(['backup'], signal)
    expect(report, report.problem).toMatchObject({ ok: true, exitCode: 0 })
    expect(report.sentBytes[1]).toBeLessThan(report.sentBytes[0]! / 8)
  })

  it.concurrent('roll back, clone and restore a VM whose memory is replicated', async ({
    signal,
  }) => {
    const steps = shortOrLong('rollback clone backup', ALL_STEPS)
    console.log(await runContained('vm-snapshots', signal, 'memory', ...steps.split(' ')))
  })

  it.skipIf(ONLY_LONG).for([`disk ${ALL_STEPS}`, ...(NOT_X86 ? [] : OWN_LOADER)])(
    `keep the disk of a VM through: %s${ONLY_LONG}`,
    async (steps, { signal }) =>
      console.log(await runContained('vm-snapshots', signal, ...steps.split(' '))),
  )

  it.skipIf(ONLY_LONG)(
    `bring back a project after all machines are lost${ONLY_LONG}`,
    async ({ expect, signal }) => {
      const report = await runDrill<BackupReport>(['backup', '--project'], signal)
      expect(report, report.problem).toMatchObject({ ok: true, exitCode: 0 })
    },
  )

  it.skipIf(ONLY_LONG)(`undo a failed migration of PostgreSQL${ONLY_LONG}`, async ({ signal }) => {
    await prepareComposeGuest({ signal })
    for (const tag of ['db:1', 'db:2']) await prepareContainerArchive('postgres', { tag, signal })
    console.log(await runContained('failed-migration', signal))
  })
})
