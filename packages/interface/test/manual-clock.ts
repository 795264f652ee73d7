import type { Clock } from '../src/index.ts'

interface Job {
  readonly at: number
  readonly callback: () => void
}

/** A manually advanced clock. This package cannot depend on the simulator's. */
export class ManualClock implements Pick<Clock, 'now' | 'schedule'> {
  readonly #jobs = new Set<Job>()
  #now = 0

  now(): number {
    return this.#now
  }

  schedule(at: number, callback: () => void): () => void {
    const job = { at, callback }
    this.#jobs.add(job)
    return () => this.#jobs.delete(job)
  }

  /** Advances the clock, and runs each due timer in order at its scheduled time. */
  elapse(ms: number): void {
    const end = this.#now + ms
    for (let job = this.#next(end); job !== undefined; job = this.#next(end)) {
      this.#jobs.delete(job)
      this.#now = Math.max(this.#now, job.at)
      job.callback()
    }
    this.#now = end
  }

  get pending(): number {
    return this.#jobs.size
  }

  #next(end: number): Job | undefined {
    const due = [...this.#jobs].filter(({ at }) => at <= end)
    return due.toSorted((one, other) => one.at - other.at)[0]
  }
}
