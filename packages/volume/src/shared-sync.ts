/**
 * Coalesces flushes of a file: callers that arrive during one share the next. A failure is
 * permanent, because the system may have dropped the unwritten data and reports that only once
 * (Rebello et al., Can Applications Recover from fsync Failures?, 2020).
 */
export class SharedSync {
  #sync: () => Promise<void>
  #last: Promise<void> = Promise.resolve()
  #next: Promise<void> | undefined

  constructor(sync: () => Promise<void>) {
    this.#sync = sync
  }

  /** Records that a flush made elsewhere has failed. */
  fail(error: Error): void {
    this.#sync = () => Promise.reject(error)
  }

  /** Settles with the result of a flush that began after this call. */
  run(): Promise<void> {
    this.#next ??= this.#last.then(async () => {
      this.#last = this.#next ?? this.#last
      this.#next = undefined
      await this.#sync()
    })
    return this.#next
  }
}
