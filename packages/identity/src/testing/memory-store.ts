import type { AbortOptions } from '@mycelium/interface'
import { IdentityClosedError, IdentityLockedError, IdentityWriteError } from '../disk-errors.ts'
import { StoreCalls, checkedFacts, checkedRecord } from '../store-calls.ts'
import type { IdentityStore, RecordName } from '../store.ts'

/** A simulated disk, which outlives the stores opened on it. */
export interface MemoryDisk {
  /** @throws {IdentityLockedError} another store on this disk is still open */
  open(): MemoryStore
  /** Simulates a power loss: the open store, if any, ends, and its pending writes are lost. */
  crash(): void
  /** While set, writes fail with it as their cause, and change nothing. */
  failure: Error | undefined
  /** Stalls writes until the returned function is called. */
  hold(): () => void
  /** The names of the durable writes in order, such as `tokens` and `facts`. */
  readonly written: readonly string[]
}

export interface MemoryStore extends IdentityStore {
  readonly disk: MemoryDisk
}

/** Creates an in-memory disk, for tests of crashes, full disks and write order. */
export function createMemoryDisk(): MemoryDisk {
  return new Disk()
}

/** Creates an {@link IdentityStore} on its own in-memory disk. */
export function createMemoryStore(): MemoryStore {
  return createMemoryDisk().open()
}

class Disk implements MemoryDisk {
  readonly records = new Map<RecordName, Uint8Array>()
  facts: readonly Uint8Array[] = []
  failure: Error | undefined
  readonly written: string[] = []
  #held: Promise<void> = Promise.resolve()
  #store: Store | undefined

  open(): MemoryStore {
    if (this.#store !== undefined) throw new IdentityLockedError('the disk in memory')
    this.#store = new Store(this)
    return this.#store
  }

  crash(): void {
    this.#store = undefined
  }

  hold(): () => void {
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#held = Promise.all([this.#held, promise]).then(() => {})
    return resolve
  }

  release(store: Store): void {
    if (this.#store === store) this.#store = undefined
  }

  async change(store: Store, what: string, body: () => void): Promise<void> {
    const { failure } = this
    if (failure !== undefined) throw new IdentityWriteError(what, false, { cause: failure })
    await this.#held
    if (this.#store !== store) throw new IdentityClosedError('process that made this call')
    body()
    this.written.push(what)
  }
}

class Store implements MemoryStore {
  readonly disk: Disk
  readonly #calls = new StoreCalls()

  constructor(disk: Disk) {
    this.disk = disk
  }

  read(name: RecordName, options: AbortOptions = {}): Promise<Uint8Array | undefined> {
    return this.#calls.run(options, () => {
      const bytes = this.disk.records.get(name)
      return bytes && Uint8Array.from(bytes)
    })
  }

  async write(name: RecordName, bytes: Uint8Array, options: AbortOptions = {}): Promise<void> {
    const content = checkedRecord(bytes)
    await this.#change(name, options, () => this.disk.records.set(name, content))
  }

  async remove(name: RecordName, options: AbortOptions = {}): Promise<void> {
    await this.#change(name, options, () => this.disk.records.delete(name))
  }

  facts(options: AbortOptions = {}): Promise<readonly Uint8Array[]> {
    return this.#calls.run(options, () => this.disk.facts.map((one) => Uint8Array.from(one)))
  }

  async appendFacts(envelopes: readonly Uint8Array[], options: AbortOptions = {}): Promise<void> {
    const added = checkedFacts(envelopes)
    await this.#change('facts', options, () => {
      this.disk.facts = [...this.disk.facts, ...added]
    })
  }

  async replaceFacts(envelopes: readonly Uint8Array[], options: AbortOptions = {}): Promise<void> {
    const kept = checkedFacts(envelopes)
    await this.#change('facts', options, () => {
      this.disk.facts = kept
    })
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#calls.close(() => Promise.resolve(this.disk.release(this)))
  }

  async #change(what: string, options: AbortOptions, body: () => void): Promise<void> {
    await this.#calls.run(options, () => this.disk.change(this, what, body))
  }
}
