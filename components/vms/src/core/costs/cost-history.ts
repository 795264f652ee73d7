/** What a VM has cost the machine that ran it, in slots of five minutes over the last day. */

export const SLOT_MS = 300_000
const DAY_MS = 86_400_000
/** The most slots of a day, with the one that is still open. */
export const SLOTS_MAX: number = DAY_MS / SLOT_MS + 1
/** The shortest time from which a rate is derived. */
const MEASURED_MS_MIN = 10_000

/** Amounts that only grow. One that cannot be measured is absent. */
export interface CostCounters {
  /** What was sent to the standbys, or to the other replicas of its volume. */
  readonly sentBytes?: number | undefined
  readonly writtenBytes?: number | undefined
  /** The CPU time of its host process and its QEMU. */
  readonly cpuMs: number
}

export interface Cost extends CostCounters {
  /** The time over which the amounts were measured. */
  readonly ms: number
}

export interface CostSlot extends Cost {
  /** Its start in ms since 1970, which is a multiple of {@link SLOT_MS}. */
  readonly at: number
}

export interface CostSummary {
  /** The last five to ten minutes. It is absent if the VM has not run in them. */
  readonly recent?: Cost | undefined
  readonly day: Cost
}

export const NO_COST: Cost = { ms: 0, cpuMs: 0 }

export const slotOf = (unixMs: number): number => Math.floor(unixMs / SLOT_MS) * SLOT_MS

function combine(one: Cost, other: Cost, join: (...amounts: [number, number]) => number): Cost {
  const bytes = (field: 'sentBytes' | 'writtenBytes'): number | undefined =>
    one[field] === undefined ? other[field] : join(one[field], other[field] ?? 0)
  return {
    ...{ ms: join(one.ms, other.ms), cpuMs: join(one.cpuMs, other.cpuMs) },
    ...{ sentBytes: bytes('sentBytes'), writtenBytes: bytes('writtenBytes') },
  }
}

export function addCosts(one: Cost, other: Cost): Cost {
  return combine(one, other, (first, second) => first + second)
}

/** Returns the cost between two readings. The counters of a process that has ended are zero. */
export function costBetween({ from, to }: Readonly<Record<'from' | 'to', Cost>>): Cost {
  const growth = (field: keyof Cost): number =>
    Math.max(0, Math.round((to[field] ?? 0) - (from[field] ?? 0)))
  return {
    ...{ ms: growth('ms'), cpuMs: growth('cpuMs') },
    sentBytes: to.sentBytes && growth('sentBytes'),
    writtenBytes: to.writtenBytes && growth('writtenBytes'),
  }
}

/** @param slots - the result of {@link CostHistory.slots} */
export function summarize(slots: readonly CostSlot[], unixMs: number): CostSummary | undefined {
  const totalSince = (since: number): Cost | undefined => {
    const total = slots.filter(({ at }) => at >= since).reduce(addCosts, NO_COST)
    return total.ms < MEASURED_MS_MIN ? undefined : total
  }
  const day = totalSince(0)
  return day && { recent: totalSince(slotOf(unixMs) - SLOT_MS), day }
}

export class CostHistory {
  readonly #slots = new Map<number, CostSlot>()

  /** Adds a cost that was measured until now. */
  add(cost: Cost, unixMs: number): void {
    const at = slotOf(unixMs)
    this.#slots.set(at, { at, ...addCosts(this.#slots.get(at) ?? NO_COST, cost) })
    this.#prune(unixMs)
  }

  /**
   * Takes in the slots of another host or an earlier daemon. Of two for the same time, the larger
   * of each amount stays. So no total falls, and nothing counts twice however often hosts merge.
   */
  merge(slots: readonly CostSlot[], unixMs: number): void {
    for (const slot of slots) {
      const { at } = slot
      this.#slots.set(at, { at, ...combine(this.#slots.get(at) ?? NO_COST, slot, Math.max) })
    }
    this.#prune(unixMs)
  }

  /** Returns the slots of the last day, the oldest first. Times without a measurement have none. */
  slots(unixMs: number): CostSlot[] {
    return [...this.#slots.values()]
      .filter(({ at }) => at > unixMs - DAY_MS && at <= unixMs + SLOT_MS)
      .sort((one, other) => one.at - other.at)
  }

  /** Slots of the near future stay, because a clock may be behind until it is set. */
  #prune(unixMs: number): void {
    for (const at of this.#slots.keys()) if (Math.abs(at - unixMs) > DAY_MS) this.#slots.delete(at)
  }
}
