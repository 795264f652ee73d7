/** Looks for journal entries whose command has gone, and resumes them. */
import { codeOf } from '@mycelium/component'
import { pause } from '@mycelium/interface/system'
import { type Call, localCall } from '../call.ts'
import type { Context } from '../context.ts'
import { withProjectLock } from '../project-lock.ts'
import type { ProjectRecord } from '../store.ts'
import { resumeChange } from './resume.ts'

/** The pause after an attempt, in which other commands get the lock. */
const RETRY_MS = 5_000
/** The history joins the reports of several nodes only within a minute. */
const REPEAT_MS_MAX = 45_000

interface Attempt {
  readonly yielding: AbortController
  readonly waiterCount: number
  readonly done: Promise<void>
}

/** Every node with a project's key tries, and the project's lock chooses one. */
export class Resumer {
  readonly #context: Context
  readonly #runGuarded: typeof resumeChange
  /** The running attempts, by project id. */
  readonly #attempts = new Map<string, Attempt>()
  /** The occurrences of the events that the records had in the last pass. */
  #seen = new Set<string>()

  /** @param runGuarded - runs an unattended update, which has a state machine of its own */
  constructor(context: Context, runGuarded: typeof resumeChange) {
    this.#context = context
    this.#runGuarded = runGuarded
  }

  /** Starts an attempt for each change that is under way. It does not wait for them. */
  pass(records: readonly ProjectRecord[], stopped: AbortSignal): void {
    this.#repeatEvents(records)
    for (const record of records) {
      const { id } = record
      const change = record.guarded ?? record.underway
      if (change === undefined) continue
      const { waiterCount = 0 } = change
      const running = this.#attempts.get(id)
      if (running === undefined) {
        const yielding = new AbortController()
        const done = this.#attempt(record, yielding.signal, stopped)
        this.#attempts.set(id, { yielding, waiterCount, done })
        void done.then(() => this.#attempts.delete(id))
      } else if (waiterCount > running.waiterCount) running.yielding.abort()
    }
  }

  async untilEnded(): Promise<void> {
    await Promise.all([...this.#attempts.values()].map(({ done }) => done))
  }

  /** Never rejects. */
  async #attempt({ name }: ProjectRecord, yielded: AbortSignal, stopped: AbortSignal) {
    const context = this.#context
    const { clock, logger } = context
    try {
      using call = localCall(AbortSignal.any([yielded, stopped]), clock)
      const resume = async (own: Call): Promise<void> => {
        const { guarded } = await context.records.get(name, own)
        await (guarded ? this.#runGuarded : resumeChange)(context, name, own)
      }
      await withProjectLock(context, name, call, resume, 'fail')
    } catch (error) {
      if (codeOf(error) === 'ERR_LEASE_HELD') return
      // The message may quote the Compose file.
      const fields = { project: name, code: codeOf(error) }
      logger.log('debug', 'finishing a change of a project failed and will be retried', fields)
    }
    await pause(RETRY_MS, stopped, clock)
  }

  /** A node that dies just after it has ended a change may not have passed its event on. */
  #repeatEvents(records: readonly ProjectRecord[]): void {
    const { history, clock } = this.#context
    for (const { name, ending } of records) {
      if (ending === undefined || this.#seen.has(ending.occurrence)) continue
      const { at, ...event } = ending
      if (clock.unixMs() < at + REPEAT_MS_MAX) history?.record({ ...event, subject: name })
    }
    this.#seen = new Set(records.flatMap(({ ending }) => ending?.occurrence ?? []))
  }
}
