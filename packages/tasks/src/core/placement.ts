/** Chooses the worker that is expected to finish a task first. */
import type { TaskState } from './dispatch-types.ts'
import { smoothed, type WorkerState } from './worker-state.ts'

/**
 * The assumed transfer rate, 100 Mbit/s. A higher value sends tasks sooner to workers that do not
 * have the module.
 */
const BYTES_PER_MS = 12_500
/** The assumed run time of a module that has never run. */
const RUN_MS_DEFAULT = 100
/** How many modules' run times are remembered. The oldest is forgotten first. */
export const PROGRAMS_MAX = 256
/**
 * A specialist counts as this many times faster at its specialty, and slower at other tasks. A
 * higher value reserves specialists more strongly.
 */
const SPECIALIST_FACTOR = 2

/** The run time of each module, estimated from all workers. */
export class RunTimes {
  readonly #runMs: Map<string, number> = new Map()

  of(module: string): number {
    return this.#runMs.get(module) ?? RUN_MS_DEFAULT
  }

  /** Records a run of `tookMs` on `worker`, and updates the worker's pace from the same sample. */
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

/** Estimates the time to send the input and, unless the worker has cached it, the module. */
export function transferMs(worker: WorkerState, { demand }: TaskState): number {
  const moduleBytes = worker.moduleCache.has(demand.module) ? 0 : demand.moduleBytes
  return (moduleBytes + demand.inputBytes) / BYTES_PER_MS
}

/**
 * Estimates the time until the result arrives: the round trip, the transfer, and the run time,
 * which is added again for each round of tasks ahead of this one.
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
 * Returns the best suitable worker with a free slot. A worker that already had the task is chosen
 * only if no other is suitable, busy or not. An unproven worker is chosen only if no trusted one is
 * suitable or has yet to send its offer.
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

/** Returns the fraction of the worker's slots that are occupied. */
function fill({ assignments, offer }: WorkerState): number {
  return assignments.size / (offer?.slots ?? 1)
}
