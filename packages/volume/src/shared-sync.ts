/**
 * Makes a file durable for several at once: who comes while it is done shares the next time. After
 * a failure it fails for ever: the system may have dropped what it could not write, and says so
 * only once (Rebello et al., Can Applications Recover from fsync Failures?, 2020).
 */
export class SharedSync {
  #sync: () => Promise<void>
  #last: Promise<void> = Promise.resolve()
  #next: Promise<void> | undefined

  constructor(sync: () => Promise<void>) {
    this.#sync = sync
  }

  /** One that was made elsewhere has failed. */
  fail(error: Error): void {
    this.#sync = () => Promise.reject(error)
  }

  /** Settles with the end of one that began after this call. */
  run(): Promise<void> {
    this.#next ??= this.#last.then(async () => {
      this.#last = this.#next ?? this.#last
      this.#next = undefined
      await this.#sync()
    })
    return this.#next
  }
}
