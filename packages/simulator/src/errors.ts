import type { MonotonicMs } from '@mycelium/interface'
import { KnownError, messageOf } from '@mycelium/interface/errors'

/** A simulation runs forever, or waits for something that can no longer happen. */
export class SimulationStuckError extends KnownError<typeof SimulationStuckError> {
  static readonly kind = { name: 'SimulationStuckError', code: 'ERR_SIMULATION_STUCK' } as const
  /** The virtual time at which it got stuck. */
  readonly at: MonotonicMs

  constructor(at: MonotonicMs, why: string, options?: ErrorOptions) {
    super(`stuck at ${at} ms: ${why}`, options)
    this.at = at
  }
}

/** A simulated disk is full. Nothing was written. */
export class DiskFullError extends KnownError<typeof DiskFullError> {
  static readonly kind = { name: 'DiskFullError', code: 'ERR_SIMULATION_DISK_FULL' } as const

  constructor(capacityBytes: number) {
    super(`the disk is full: it has ${capacityBytes} bytes`)
  }
}

/** A seed violated an invariant, given in `cause`. The message says how to reproduce it. */
export class SimulationFailedError extends KnownError<typeof SimulationFailedError> {
  static readonly kind = { name: 'SimulationFailedError', code: 'ERR_SIMULATION_FAILED' } as const
  readonly seed: number
  /** The shell command that reproduces the failure, from the root of the repository. */
  readonly reproduce: string

  constructor(simulation: string, seed: number, reproduce: string, options?: ErrorOptions) {
    const cause = options?.cause
    const what = messageOf(cause)
    super(`${simulation}, seed ${seed}: ${what}\nreproduce: ${reproduce}`, options)
    this.seed = seed
    this.reproduce = reproduce
  }
}
