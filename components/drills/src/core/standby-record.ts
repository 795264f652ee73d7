/** Finds in samples of a VM's status how long it was unprotected. */

export interface StandbySample {
  /** The hosts besides the active one. */
  readonly standbys: number
  /** How many of them could take over. */
  readonly inSync: number
}

export interface StandbyFigures {
  readonly samples: number
  /** The samples in which the VM had no standby, not even one that synchronizes. */
  readonly withoutStandby: number
  /**
   * The longest time between two samples with a standby in sync, if a sample between them had none.
   * So it errs on the long side.
   */
  readonly unprotectedMs: number
  /** The longest time between two samples, in which an unprotected time could have been missed. */
  readonly unobservedMs: number
}

const NONE: StandbyFigures = { samples: 0, withoutStandby: 0, unprotectedMs: 0, unobservedMs: 0 }

export class StandbyRecord {
  #figures = NONE
  #sampledAt: number
  #protectedAt: number

  /** @param now - a time in milliseconds at which a standby was in sync */
  constructor(now: number) {
    this.#sampledAt = now
    this.#protectedAt = now
  }

  add({ standbys, inSync }: StandbySample, now: number): void {
    const { samples, withoutStandby, unprotectedMs, unobservedMs } = this.#figures
    const wasUnprotected = inSync === 0 || this.#protectedAt < this.#sampledAt
    this.#figures = {
      samples: samples + 1,
      withoutStandby: withoutStandby + (standbys === 0 ? 1 : 0),
      unprotectedMs: Math.max(unprotectedMs, wasUnprotected ? now - this.#protectedAt : 0),
      unobservedMs: Math.max(unobservedMs, now - this.#sampledAt),
    }
    this.#sampledAt = now
    if (inSync > 0) this.#protectedAt = now
  }

  /** Returns the figures since the last call. */
  take(): StandbyFigures {
    const figures = this.#figures
    this.#figures = NONE
    return figures
  }
}
