/** Divides the time from a host's failure to its guest's first answer into phases. */
import type { MonotonicMs } from '@mycelium/interface'
import { REBOOT_PHASES, type RebootPhase, type RebootPhases } from './reboot-phases.ts'

/** The console lines with which the guest of a project ends its phases. */
const PROJECT_LINES: ReadonlyMap<string, RebootPhase> = new Map([
  ['guest: disks are mounted', 'file systems'],
  ['guest: engine has started', 'engine'],
  ['guest: project is up', 'containers'],
])
/** A client that first asks later than this after the boot has not waited for the boot. */
export const ASKED_MS_MAX = 5_000
/** A reboot that takes longer after the start of QEMU is reported with the phases that it has. */
export const BOOT_MS_MAX = 600_000
/** A shorter wait for a turn to boot is only the round trip to the daemon. */
const QUEUE_MS_MIN = 250

/**
 * The phases follow each other, so their sum is the time that clients wait. Work that was done
 * during an earlier phase, such as a boot that overlaps the lease, takes no time of its own.
 */
export class RebootTimeline {
  /** The last phase that needs no client. */
  readonly #last: RebootPhase
  readonly #ends = new Map<RebootPhase, MonotonicMs>()
  #silentAt: MonotonicMs | undefined
  #isAsked = false

  constructor({ isProject }: { readonly isProject: boolean }) {
    this.#last = isProject ? 'containers' : 'kernel'
  }

  /** Reports that the former host is down, and when it was last heard. */
  hostFailed(silentAt: MonotonicMs, now: MonotonicMs): void {
    if (this.#ends.has('lease')) return
    this.#silentAt = silentAt
    this.#ends.set('detection', now)
  }

  /** Reports that the former host answers again, or that another one has got the guest. */
  hostReturned(): void {
    if (this.#ends.has('lease')) return
    this.#silentAt = undefined
    this.#ends.delete('detection')
  }

  /** Only the first end of a phase counts. */
  ended(phase: RebootPhase, now: MonotonicMs): void {
    if (!this.#ends.has(phase)) this.#ends.set(phase, now)
  }

  printed(line: string, now: MonotonicMs): void {
    const phase = PROJECT_LINES.get(line)
    if (phase && this.#last === 'containers') this.ended(phase, now)
  }

  /** Reports a client's first attempt to reach the guest. */
  asked(): void {
    this.#isAsked = true
  }

  /** Returns when {@link phases} is final, unless more is reported before that. */
  get finalAt(): MonotonicMs {
    return this.#finishedAt ?? (this.#ends.get('QEMU') ?? Infinity) + BOOT_MS_MAX
  }

  /** True while the last phase has not ended, so that the phases are less than the whole wait. */
  get isUnfinished(): boolean {
    return this.#finishedAt === undefined
  }

  /** Returns the whole milliseconds of each phase whose start and end are known, in their order. */
  get phases(): RebootPhases {
    const phases: RebootPhases = {}
    let start = this.#silentAt
    for (const phase of REBOOT_PHASES) {
      const end = this.#endOf(phase)
      if (end === undefined) continue
      if (phase === 'queue' && end < (start ?? end) + QUEUE_MS_MIN) continue
      if (start !== undefined) phases[phase] = Math.max(0, Math.round(end - start))
      start = Math.max(start ?? end, end)
    }
    return phases
  }

  get #finishedAt(): MonotonicMs | undefined {
    const bootedAt = this.#isAsked ? undefined : this.#ends.get(this.#last)
    const unaskedAt = bootedAt === undefined ? undefined : bootedAt + ASKED_MS_MAX
    return this.#ends.get('first answer') ?? unaskedAt
  }

  /** The containers may answer before the guest has checked all of them. */
  #endOf(phase: RebootPhase): MonotonicMs | undefined {
    const isCutShort = phase === 'containers' && this.#ends.has('engine')
    return this.#ends.get(phase) ?? (isCutShort ? this.#ends.get('first answer') : undefined)
  }
}
