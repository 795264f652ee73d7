/** The first repeat of a failed KVM probe. A broken KVM costs 8 s of CPU time in each probe. */
const RETRY_MS_MIN = 60_000
const RETRY_MS_MAX = 6 * 3_600_000
const RETRY_FACTOR = 4

/** Decides when a host probes KVM or swtpm: when it has changed, and after a failure. */
export class ProbeSchedule {
  #identity: string | undefined
  #retryMs = RETRY_MS_MIN
  #retryAt = Infinity

  /** @param identity - a text that changes when QEMU or the device does */
  isDue(identity: string, now: number): boolean {
    return identity !== this.#identity || now >= this.#retryAt
  }

  /** Makes a probe due at once. */
  reset(): void {
    this.#identity = undefined
  }

  /** Records a probe. Failures in a row are repeated ever more rarely, until something changes. */
  record(identity: string, { hasFailed, now }: { hasFailed: boolean; now: number }): void {
    if (identity !== this.#identity || !hasFailed) this.#retryMs = RETRY_MS_MIN
    this.#identity = identity
    this.#retryAt = hasFailed ? now + this.#retryMs : Infinity
    if (hasFailed) this.#retryMs = Math.min(this.#retryMs * RETRY_FACTOR, RETRY_MS_MAX)
  }
}
