/** Turns amounts that were measured in slots of time into the points of a graph. */

/** The shortest measurement whose rate is drawn. A shorter one may be a single burst. */
const MEASURED_MS_MIN = 10_000

interface Slots<Slot> {
  /** The present time. */
  readonly at: number
  readonly slotMs: number
  /** Each has its start, and the time for which it was measured. The oldest is first. */
  readonly slots: readonly Slot[]
}

/** Returns the amount per second at the end of each slot, and null where a slot is missing. */
export function ratesOf<Slot extends { readonly at: number; readonly ms: number }>(
  { at: now, slotMs, slots }: Slots<Slot>,
  amountOf: (slot: Slot) => number | undefined,
): [unixMs: number, rate: number | null][] {
  const rates = new Map<number, number>()
  for (const slot of slots) {
    const amount = amountOf(slot)
    if (amount !== undefined && slot.ms >= MEASURED_MS_MIN)
      rates.set(slot.at, (1_000 * amount) / slot.ms)
  }
  const points: [number, number | null][] = []
  for (let [at = now] = rates.keys(); at < now; at += slotMs) {
    const rate = rates.get(at) ?? null
    // The open slot is no gap, since its first measurement may be yet to come.
    if (rate !== null || at + slotMs < now) points.push([Math.min(at + slotMs, now), rate])
  }
  return points
}

/**
 * Returns the top of a graph's scale. It cuts off the highest twentieth of the rates if they are
 * far above the others, or one deploy or backup would flatten the rest of the day.
 */
export function scaleOf(points: readonly (readonly [number, number | null])[]): number {
  const rates = points.flatMap(([, rate]) => rate ?? []).sort((one, other) => other - one)
  const [peak = 0, usual = 0] = [rates[0], rates[Math.floor(rates.length / 20)]]
  return Math.max(1, usual > 0 ? Math.min(peak, 2 * usual) : peak)
}
