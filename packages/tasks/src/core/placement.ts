/** Which worker gets a task: the one that should be done with it first. */
import type { TaskState } from './dispatch-types.ts'
import { smoothed, type WorkerState } from './worker-state.ts'

/**
 * 100 Mbit/s, for what must travel first. Higher: modules count for less, and tasks go to workers
 * that lack them sooner.
 */
const BYTES_PER_MS = 12_500
/** Of a program that nobody ran yet. */
const RUN_MS_DEFAULT = 100
/** Programs whose run time is remembered; the oldest is forgotten. */
export const PROGRAMS_MAX = 256
/**
 * A specialist counts as so much quicker at its specialty, and so much slower at the rest. Higher:
 * specialists are kept free for longer, and the others waited for longer.
 */
const SPECIALIST_FACTOR = 2

/** What programs take, learned from all workers. */
export class RunTimes {
  readonly #runMs: Map<string, number> = new Map()

  of(module: string): number {
    return this.#runMs.get(module) ?? RUN_MS_DEFAULT
  }

  /** A run of `tookMs` at `worker`, whose own pace is learned from the same sample. */
  learn(worker: WorkerState, module: string, tookMs: number): void {
    const known = this.#runMs.get(module)
    if (known !== undefined) worker.samplePace(tookMs / known)
    const sample = Math.max(1, tookMs / worker.pace)
    this.#runMs.delete(module)
    this.#runMs.set(module, known === undefined ? sample : smoothed(known, sample))
    for (const oldest of this.#runMs.keys()) {
      if (this.#runMs.size <= PROGRAMS_MAX) return
      this.#runMs.delete(oldest)
    }
  }
}

/** Milliseconds for what the worker does not have yet. */
export function transferMs(worker: WorkerState, { demand }: TaskState): number {
  const moduleBytes = worker.shelf.has(demand.module) ? 0 : demand.moduleBytes
  return (moduleBytes + demand.inputBytes) / BYTES_PER_MS
}

/**
 * Milliseconds until its result would be here: round trip, what must travel, and the run, once for
 * each round of tasks that are there before it.
 */
export function expectedMs(worker: WorkerState, task: TaskState, times: RunTimes): number {
  const { offer, othersCount, assignments, pace, rttMs } = worker
  const slots = offer?.slots ?? 1
  const ahead = Math.max(0, othersCount + assignments.size + 1 - slots) / slots
  const runMs = times.of(task.demand.module) * pace * (1 + ahead)
  return rttMs + transferMs(worker, task) + runMs * specialistFactor(worker, task)
}

function specialistFactor({ offer }: WorkerState, { demand }: TaskState): number {
  const specialties = offer?.specialties ?? []
  if (specialties.length === 0) return 1
  const isTheirs = demand.requires.some(({ name }) => specialties.includes(name))
  return isTheirs ? 1 / SPECIALIST_FACTOR : SPECIALIST_FACTOR
}

/**
 * The worker for a task, among those that suit it and have a free place. Who had it before is asked
 * again only when nobody else suits it, busy or not; an unproven one only when no trusted one
 * does, or may turn out to.
 */
export function choose(
  workers: Iterable<WorkerState>,
  task: TaskState,
  times: RunTimes,
): WorkerState | undefined {
  const all = [...workers]
  const suitable = all.filter((worker) => worker.suits(task.demand))
  const others = suitable.filter(({ node }) => !task.tried.has(node))
  const fresh = others.length > 0 ? others : suitable
  const isTrusted = ({ rank }: WorkerState): boolean => rank === 'trusted'
  const hasTrusted = fresh.some(isTrusted) || all.some((one) => isTrusted(one) && !one.offer)
  const candidates = hasTrusted ? fresh.filter(isTrusted) : fresh
  let best: { readonly worker: WorkerState; readonly ms: number } | undefined
  for (const worker of candidates) {
    if (worker.freeSlots <= 0) continue
    const ms = expectedMs(worker, task, times)
    const isBetter =
      best === undefined || ms < best.ms || (ms === best.ms && fill(worker) < fill(best.worker))
    if (isBetter) best = { worker, ms }
  }
  return best?.worker
}

/** The part of its places that is taken. */
function fill({ assignments, offer }: WorkerState): number {
  return assignments.size / (offer?.slots ?? 1)
}
