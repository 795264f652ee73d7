/** Decides when each heavy job of a machine may begin. */
import type { HeavyJob } from '@mycelium/component/core'
import type { MonotonicMs } from '@mycelium/interface'

type Kind = HeavyJob['kind']

const MINUTE_MS = 60_000
/**
 * For each kind: the longest wait, after which a job begins whatever else runs, and the length of a
 * turn, after which a job goes on but no longer holds up others.
 */
const LIMITS: Readonly<Record<Kind, { readonly waitMs: number; readonly turnMs: number }>> = {
  boot: { waitMs: 30 * MINUTE_MS, turnMs: 5 * MINUTE_MS },
  copy: { waitMs: 10 * MINUTE_MS, turnMs: MINUTE_MS },
  upkeep: { waitMs: 60 * MINUTE_MS, turnMs: 60 * MINUTE_MS },
}
const KINDS: readonly Kind[] = ['boot', 'copy', 'upkeep']
/** The most copies that run at once. One can use the link while the other waits for a standby. */
const COPIES_MAX = 2

export class HeavyQueue<Job extends HeavyJob> {
  readonly #cores: number
  /** When each job was added, in that order. */
  readonly #waiting = new Map<Job, MonotonicMs>()
  /** When the turn of each job began. */
  readonly #running = new Map<Job, MonotonicMs>()

  constructor(cores: number) {
    this.#cores = cores
  }

  get hasWaiting(): boolean {
    return this.#waiting.size > 0
  }

  add(job: Job, now: MonotonicMs): void {
    this.#waiting.set(job, now)
  }

  /** Removes a job that has ended, or that no longer waits. */
  remove(job: Job): void {
    this.#waiting.delete(job)
    this.#running.delete(job)
  }

  /** Returns the jobs that begin now, in their order. */
  take(now: MonotonicMs, { isStalling }: { readonly isStalling: boolean }): Job[] {
    for (const [job, at] of this.#running) {
      if (now >= at + LIMITS[job.kind].turnMs) this.#running.delete(job)
    }
    const inOrder = [...this.#waiting].sort(
      ([one], [other]) =>
        KINDS.indexOf(one.kind) - KINDS.indexOf(other.kind) || (one.rank ?? 0) - (other.rank ?? 0),
    )
    return inOrder.flatMap(([job, since]) => {
      const isOverdue = now >= since + LIMITS[job.kind].waitMs
      if (!isOverdue && !this.#hasRoom(job.kind, isStalling)) return []
      this.#waiting.delete(job)
      this.#running.set(job, now)
      return job
    })
  }

  #hasRoom(kind: Kind, isStalling: boolean): boolean {
    const count = (jobs: ReadonlyMap<Job, unknown>, of: Kind): number =>
      [...jobs.keys()].filter((job) => job.kind === of).length
    switch (kind) {
      case 'boot':
        return count(this.#running, 'boot') < this.#cores
      case 'copy':
        // A boot that has begun holds up no copy, so a single guest is protected at once.
        return count(this.#waiting, 'boot') === 0 && count(this.#running, 'copy') < COPIES_MAX
      case 'upkeep':
        return this.#running.size === 0 && !isStalling
    }
  }
}
