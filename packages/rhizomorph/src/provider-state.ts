import type { AbortOptions } from '@mycelium/interface'
import { warnOnce } from '@mycelium/interface/arguments'
import { signalOf } from './arguments.ts'

/** Tracks whether a provider was started and stopped, and makes calls out of order harmless. */
export class ProviderState {
  #starting: Promise<void> | undefined
  #stopping: Promise<unknown> | undefined
  #isStarted = false
  #hasLateChannels = false

  /** True once a start has succeeded. */
  get isStarted(): boolean {
    return this.#isStarted
  }

  get isStopped(): boolean {
    return this.#stopping !== undefined
  }

  /** Calls `listen`, unless the provider listens or is stopped. A failed start may be repeated. */
  async start(options: AbortOptions | undefined, listen: () => Promise<void>): Promise<void> {
    signalOf('start', options)?.throwIfAborted()
    if (this.isStopped)
      return warnOnce('MYCELIUM_MISUSE', 'start() of stopped channels does nothing')
    if (this.#starting) warnOnce('MYCELIUM_MISUSE', 'start() of channels was called twice')
    this.#starting ??= listen().catch((error: unknown) => {
      this.#starting = undefined
      throw error
    })
    await this.#starting
    this.#isStarted = true
  }

  /** Notes that a channel is being opened. After `stop`, releases have allowed that. */
  opening(): void {
    if (!this.isStopped) return
    this.#hasLateChannels = true
    warnOnce('MYCELIUM_MISUSE', 'open() was called after stop(), which must now be called again')
  }

  /** Calls `end` the first time, and again if channels were opened since. */
  async stop(end: () => Promise<void>): Promise<void> {
    if (this.#hasLateChannels || !this.isStopped)
      this.#stopping = Promise.all([this.#stopping, end()])
    this.#hasLateChannels = false
    await this.#stopping
  }
}
