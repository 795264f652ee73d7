/** Sums up what replication has cost a guest and its clients in the last seconds. */
import type { MonotonicMs } from '@mycelium/interface'
import type { CheckpointTime } from './checkpoint-budget.ts'

const SECOND_MS = 1_000
const SECONDS = 10
/** A smaller checkpoint shows the round trip of the link rather than its speed. */
const MEASURED_BYTES_MIN = 256 * 1_024

/** Where a checkpoint has spent its time. */
export type DelayCause = 'link' | 'standby-disk' | 'cpu'
const CAUSES: readonly DelayCause[] = ['link', 'standby-disk', 'cpu']

export interface CheckpointCost extends CheckpointTime {
  /**
   * The time for which this host and a standby have worked on it, or waited for a CPU. Undefined if
   * that is unknown.
   */
  readonly cpuMs: number | undefined
  /** What it took on the link. */
  readonly bytes: number
}

export interface MeteredDelay {
  readonly delayMs: number
  readonly slowdown: number
  readonly cause?: DelayCause
  readonly linkBytesPerSecond?: number
}

interface Second extends Record<DelayCause, number> {
  readonly number: number
  delayMs: number
  heldMs: number
}

/**
 * Combines what this host and its standbys have measured of one checkpoint.
 * @param standbys - those that report. Released versions, and guests without a disk, do not.
 */
export function checkpointCostOf(
  own: { readonly lagMs: number; readonly busyMs: number; readonly bytes: number },
  standbys: readonly { readonly busyMs: number; readonly diskMs: number; readonly bytes: number }[],
): CheckpointCost {
  const { lagMs } = own
  const [slowest] = standbys.toSorted((one, other) => other.busyMs - one.busyMs)
  if (slowest === undefined) return { lagMs, diskMs: 0, cpuMs: undefined, bytes: own.bytes }
  const { busyMs, diskMs, bytes } = slowest
  // The two hosts work at the same time, on successive messages.
  return { lagMs, diskMs, cpuMs: Math.max(own.busyMs, busyMs - diskMs), bytes }
}

function timesOf({ lagMs, diskMs, cpuMs = 0 }: CheckpointCost): Record<DelayCause, number> {
  return { link: Math.max(0, lagMs - diskMs - cpuMs), 'standby-disk': diskMs, cpu: cpuMs }
}

const largestOf = (times: Record<DelayCause, number>): DelayCause =>
  CAUSES.reduce((one, other) => (times[other] > times[one] ? other : one))

/** Returns where a checkpoint has spent most of its time, if that is known. */
export function causeOf(cost: CheckpointCost): DelayCause | undefined {
  return cost.cpuMs === undefined ? undefined : largestOf(timesOf(cost))
}

export class DelayMeter {
  #seconds: Second[] = []
  /** When the oldest output of the next checkpoint was sent, and that of the one in flight. */
  #openSince: MonotonicMs | undefined
  #capturedSince: MonotonicMs | undefined
  #heldSince: MonotonicMs | undefined
  #linkRate: number | undefined

  /** Records output that waits for the next checkpoint. */
  sent(now: MonotonicMs): void {
    this.#openSince ??= now
  }

  captured(): void {
    this.#capturedSince ??= this.#openSince
    this.#openSince = undefined
  }

  /** Records that no output waits any more, because no standby is in sync. */
  opened(): void {
    this.#openSince = undefined
    this.#capturedSince = undefined
  }

  arrived(cost: CheckpointCost, now: MonotonicMs): void {
    const second = this.#second(now)
    second.delayMs = Math.max(second.delayMs, now - (this.#capturedSince ?? now))
    this.#capturedSince = undefined
    if (cost.cpuMs === undefined) return
    const times = timesOf(cost)
    for (const cause of CAUSES) second[cause] += times[cause]
    if (largestOf(times) !== 'link' || cost.bytes < MEASURED_BYTES_MIN) return
    const rate = (cost.bytes * SECOND_MS) / cost.lagMs
    this.#linkRate = rate + ((this.#linkRate ?? rate) - rate) * (3 / 4)
  }

  /** Records whether any part of the guest is held back. */
  held(isHeld: boolean, now: MonotonicMs): void {
    if (this.#heldSince !== undefined) this.#second(now).heldMs += now - this.#heldSince
    this.#heldSince = isHeld ? now : undefined
  }

  read(now: MonotonicMs): MeteredDelay {
    this.held(this.#heldSince !== undefined, now)
    this.#second(now)
    const sum = (field: DelayCause | 'heldMs'): number =>
      this.#seconds.reduce((total, second) => total + second[field], 0)
    const times = { link: sum('link'), 'standby-disk': sum('standby-disk'), cpu: sum('cpu') }
    const cause = largestOf(times)
    const waitingMs = now - (this.#capturedSince ?? this.#openSince ?? now)
    const spanMs = (SECONDS - 1) * SECOND_MS + (now % SECOND_MS)
    return {
      delayMs: Math.max(waitingMs, ...this.#seconds.map(({ delayMs }) => delayMs)),
      slowdown: Math.min(1, sum('heldMs') / spanMs),
      ...(times[cause] > 0 && { cause }),
      ...(this.#linkRate !== undefined && { linkBytesPerSecond: this.#linkRate }),
    }
  }

  #second(now: MonotonicMs): Second {
    const number = Math.floor(now / SECOND_MS)
    const last = this.#seconds.at(-1)
    if (last?.number === number) return last
    const second = { number, delayMs: 0, heldMs: 0, link: 0, 'standby-disk': 0, cpu: 0 }
    this.#seconds = [...this.#seconds.filter((one) => one.number > number - SECONDS), second]
    return second
  }
}
