/** Applies a project's settings of the whole kernel. */
import { causeIn, failureMessage } from '../../core/apply/failure-message.ts'
import { quoted, SETTINGS_FILE } from '../../core/apply/guest-scripts.ts'
import { guestSettings } from '../../core/apply/kernel-settings.ts'
import type { ProjectSource } from '../../core/model/project-source.ts'
import { ComposeFailedError } from '../../errors.ts'
import { type Job, withJob } from '../api/job.ts'

const SYSCTL = ['busybox', 'sysctl', '-q', '-w', '--']

/**
 * Sets them now, and drafts the script that sets them at each boot.
 * @throws {ComposeFailedError} if the kernel refuses one
 */
export async function applyKernelSettings(job: Job, source: ProjectSource): Promise<void> {
  const settings = guestSettings(source)
  await job.draft(SETTINGS_FILE, settings.map((one) => quoted(...SYSCTL, one)).join('\n'))
  if (settings.length === 0) return
  await withJob(job.api, 'tunes', async (tuner) => {
    for (const setting of settings) {
      const { isDone, lines } = await tuner.attempt([...SYSCTL, setting])
      const what = `sysctls: the guest's kernel refuses ${setting.replace(/=.*/s, '')}`
      if (!isDone) throw new ComposeFailedError(failureMessage(what, { said: causeIn(lines) }))
    }
  })
}
