/** Runs Compose in the guest. */
import { setTimeout } from 'node:timers/promises'
import {
  causeIn,
  failureMessage,
  isTransient,
  withoutSecrets,
} from '../../core/apply/failure-message.ts'
import { OWN_FOLDER } from '../../core/apply/guest-scripts.ts'
import { ComposeFailedError } from '../../errors.ts'
import {
  correctListedStates,
  listContainers,
  serviceOf,
  settleReplacements,
} from '../resources/containers.ts'
import type { Job } from '../api/job.ts'

/** Retries cover a pending removal or creation, which takes seconds even under emulation. */
const ATTEMPTS_MAX = 4
const RETRY_MS = 1000

export interface Reporting {
  readonly onProgress: (line: string) => void
  /** Values that are masked in progress lines and errors. */
  readonly secrets: readonly string[]
}

/**
 * Runs Compose, and retries transient errors.
 * @throws {ComposeFailedError} if it fails
 */
export async function runCompose(
  job: Job,
  words: readonly string[],
  { onProgress, secrets, script = 'compose' }: Reporting & { readonly script?: string },
): Promise<void> {
  await job.run('await_boot')
  await correctListedStates(job.api)
  for (let attempt = 1; ; attempt++) {
    await settleReplacements(job.api)
    const { isDone, lines } = await job.attempt(
      ['sh', `${OWN_FOLDER}/${script}`, ...words],
      (line) => {
        onProgress(withoutSecrets(line, secrets).trim().replace(/\s+/g, ' '))
      },
    )
    if (isDone) return
    const said = causeIn(lines)
    if (!isTransient(said) || attempt === ATTEMPTS_MAX) {
      // The engine's error does not name the container, so find it by its recorded error.
      const failed = (await listContainers(job.api)).find(
        ({ State }) => State.Error !== '' && said.includes(State.Error),
      )
      const what = failed
        ? `service ${serviceOf(failed)} cannot start`
        : `compose ${words[0]} failed`
      throw new ComposeFailedError(failureMessage(what, { said: withoutSecrets(said, secrets) }))
    }
    await setTimeout(attempt * RETRY_MS)
  }
}
