/** Helpers that choose, schedule and record simulated events. */
import type { Clock, Random } from '@mycelium/interface'
import type { World } from '@mycelium/simulator'

export function pick<Item>(random: Random, items: readonly Item[]): Item {
  return items[random.below(items.length)] as Item
}

/** Schedules a callback. On the clock of a process, a crash drops it and a pause delays it. */
export function after(clock: Clock, ms: number, callback: () => void): () => void {
  return clock.schedule(clock.now() + ms, callback)
}

/** Counts an event, and adds it to the trace. */
export function note({ world }: { readonly world: World }, who: string, event: string): void {
  world.coverage.hit(event)
  world.trace.add(`${world.clock.now()} ${who}: ${event}`)
}
