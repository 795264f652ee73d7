import type { Clock, MonotonicMs } from '@mycelium/interface'
import { type Acknowledgement, type Checkpoint, formatName, type RamPrimary } from '@mycelium/ram'
import { checkpointCostOf } from '../core/checkpoint/delay-meter.ts'
import { CpuWaits } from '../cpu-waits.ts'
import type { DiskSource } from '../disk/disk-source.ts'
import type { CheckpointMeasures } from './checkpoint-taker.ts'
import type { GuestBudget } from './guest-budget.ts'
import type { EndophyteStats, EpochReport } from '../host-types.ts'

export interface CheckpointReportsDeps {
  readonly clock: Clock
  readonly budget: GuestBudget
  emit(name: 'epoch', report: EpochReport): void
}

/** A checkpoint that all in-sync standbys have acknowledged. */
export type CheckpointArrival = Pick<Checkpoint, 'name' | 'dirtyPages'> & Acknowledgement

/** Works out what each checkpoint has cost, for the budget, `stats` and the `epoch` event. */
export class CheckpointReports {
  /** The bytes of memory messages that packing has kept off the links. */
  savedBytes = 0
  readonly #deps: CheckpointReportsDeps
  readonly #cpuWaits = new CpuWaits()
  #last: EpochReport | undefined
  /** The time between the starts of the last two checkpoints. */
  #epochMs: number | undefined

  constructor(deps: CheckpointReportsDeps) {
    this.#deps = deps
  }

  /** Returns the delay, and the measurements of the last acknowledged checkpoint. */
  stats(): Partial<EndophyteStats> & Pick<EndophyteStats, 'epochBytes'> {
    const { delay } = this.#deps.budget
    if (this.#last === undefined) return { ...(delay && { delay }), epochBytes: 0 }
    const { pauseMs, lagMs, dirtyPages, name, bytes } = this.#last
    return {
      ...(delay && { delay }),
      epochBytes: bytes,
      ...(this.#epochMs !== undefined && { epochMs: this.#epochMs }),
      pauseMs,
      lagMs,
      dirtyPages,
      lastAcknowledged: name,
    }
  }

  arrived(
    arrival: CheckpointArrival & { measured: CheckpointMeasures; sentAt: MonotonicMs },
    primary: RamPrimary,
    disk: DiskSource | undefined,
  ): void {
    const { clock, budget, emit } = this.#deps
    const { name, dirtyPages, by, mismatchPages, measured, sentAt } = arrival
    const resumedAt = measured.startedAt + measured.pauseMs
    const lagMs = clock.now() - resumedAt
    const own = {
      lagMs,
      busyMs: Math.max(0, sentAt - resumedAt) + this.#cpuWaits.within(lagMs - (sentAt - resumedAt)),
      bytes: primary.stats().lastEpochBytes,
    }
    const costs = disk?.arrived(lagMs) ?? []
    for (const { savedBytes } of costs) this.savedBytes += savedBytes
    if (by.length === 0) return
    budget.arrived(checkpointCostOf(own, costs))
    const report: EpochReport = {
      ...measured,
      name: formatName(name),
      dirtyPages,
      bytes: Math.max(0, own.bytes - (costs[0]?.savedBytes ?? 0)),
      lagMs,
      acknowledgedBy: by,
      ...(mismatchPages !== undefined && { mismatchPages }),
    }
    if (this.#last) this.#epochMs = report.startedAt - this.#last.startedAt
    this.#last = report
    emit('epoch', report)
  }
}
