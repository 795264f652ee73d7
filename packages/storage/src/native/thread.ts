import type { Duplex } from 'node:stream'
import { StorageClosedError } from '../errors.ts'
import type { NativeLoop, StorageAddon } from './addon.ts'

/** The native thread of an engine. It starts when it is first needed. */
export class NativeThread {
  readonly #addon: StorageAddon
  readonly #listeners = new Map<number, () => void>()
  #loop: NativeLoop | undefined
  #answered = 0
  #lastName = 0
  #isStopped = false

  constructor(addon: StorageAddon) {
    this.#addon = addon
  }

  get loop(): NativeLoop {
    if (this.#isStopped) throw new StorageClosedError()
    if (this.#loop !== undefined) return this.#loop
    this.#loop = new this.#addon.NativeLoop(() => {
      for (const name of this.#loop?.takeTold() ?? []) this.#listeners.get(name)?.()
    })
    // `process.exit` shuts OpenSSL down without notifying addons.
    process.once('exit', this.stop)
    return this.#loop
  }

  get answered(): number {
    return this.#loop?.answered() ?? this.#answered
  }

  /**
   * Registers an object that `make` adds to the loop.
   * @returns its id
   */
  add(make: (name: number) => void, onTold: () => void, name: number = ++this.#lastName): number {
    make(name)
    this.#listeners.set(name, onTold)
    return name
  }

  /** Works like {@link add} for a connection, which then belongs to the thread alone. */
  adopt(socket: Duplex, make: (name: number, fd: number) => void, onTold: () => void): number {
    // Node has no public API for a socket's descriptor.
    const fd = (socket as { readonly _handle?: { readonly fd?: number } })._handle?.fd ?? -1
    try {
      return this.add((name) => make(name, fd), onTold)
    } finally {
      socket.destroy()
    }
  }

  has(name: number): boolean {
    return this.#listeners.has(name)
  }

  remove(name: number): void {
    if (this.#listeners.delete(name)) this.#loop?.remove(name)
  }

  readonly stop = (): void => {
    process.off('exit', this.stop)
    this.#isStopped = true
    this.#answered = this.answered
    this.#loop?.stop()
    this.#loop = undefined
  }
}
