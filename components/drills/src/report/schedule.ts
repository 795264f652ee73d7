/** Runs the parts of a report one after another, within a fixed time. */
import { addAbortListener } from 'node:events'
import { messageOf } from '@mycelium/interface/errors'
import { unlessAborted } from '@mycelium/interface/system'
import { type HardwareReport, type Part, type Reason, REASONS } from '../core/hardware-report.ts'

/** A part cannot be measured on these machines, which is not a failure. */
export class UnmeasurableError extends Error {
  override readonly name = 'UnmeasurableError'
  readonly reason: Reason

  /** @param detail - for the terminal only, so it may name nodes */
  constructor(reason: Reason, detail?: string) {
    super(detail ? `${REASONS[reason]}: ${detail}` : REASONS[reason])
    this.reason = reason
  }
}

/** The signals of one part. */
export interface PartSignals {
  /** Aborts when the part must stop measuring. */
  readonly signal: AbortSignal
  /** Aborts later, when the part must also stop cleaning up. */
  readonly cleanup: AbortSignal
}

export interface ScheduleInit {
  readonly signal: AbortSignal
  /** The time after which every part has ended, including its cleanup. */
  readonly totalMs: number
  /** The time that a part gets to clean up after it was stopped. */
  readonly cleanupMs: number
  readonly note: (line: string) => void
}

export class Schedule {
  readonly missing: HardwareReport['missing'][number][] = []
  readonly #init: ScheduleInit
  readonly #measuresUntil: number

  constructor(init: ScheduleInit) {
    this.#init = init
    this.#measuresUntil = performance.now() + init.totalMs - init.cleanupMs
  }

  /**
   * Runs a part for at most `msMax`. If it yields nothing, this records the reason and returns
   * null. It does not wait for work that ignores its signals. Rejects only on abort.
   */
  async run<Result>(
    part: Part,
    msMax: number,
    work: (signals: PartSignals) => Promise<Result>,
  ): Promise<Result | null> {
    const { signal: ended, cleanupMs, note } = this.#init
    ended.throwIfAborted()
    const ms = Math.min(msMax, this.#measuresUntil - performance.now())
    const [late, cleanup] = [new AbortController(), new AbortController()]
    const signal = AbortSignal.any([ended, late.signal])
    const timers = [setTimeout(() => late.abort(), Math.max(ms, 0))]
    using _ = addAbortListener(signal, () =>
      timers.push(setTimeout(() => cleanup.abort(), cleanupMs)),
    )
    try {
      if (ms <= 0) throw new UnmeasurableError('out-of-time')
      return await unlessAborted(work({ signal, cleanup: cleanup.signal }), cleanup.signal)
    } catch (caught) {
      ended.throwIfAborted()
      const error = late.signal.aborted ? new UnmeasurableError('out-of-time') : caught
      const reason = error instanceof UnmeasurableError ? error.reason : 'failed'
      this.missing.push({ part, reason })
      note(`  not measured: ${messageOf(error)}`)
      return null
    } finally {
      for (const timer of timers) clearTimeout(timer)
    }
  }
}
