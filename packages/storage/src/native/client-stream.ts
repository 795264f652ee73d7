import { Duplex } from 'node:stream'
import type { NbdTransmission } from '@mycelium/nbd'
import type { NativeThread } from './thread.ts'

/** The limit on replies that the client has not read. Beyond it, they wait in the NBD server. */
const UNSENT_BYTES_MAX = 2 ** 22

/** The NBD server's view of a client behind the native thread: the requests that it passes on. */
export class ClientStream extends Duplex {
  readonly #thread: NativeThread
  readonly #name: number
  #isWanted = false
  #sending: { readonly leftBytes: number; readonly done: () => void } | undefined

  constructor(thread: NativeThread, front: number, { stream, ...rest }: NbdTransmission) {
    super()
    this.#thread = thread
    this.#name = thread.adopt(
      stream,
      (name, fd) => thread.loop.addClient(name, fd, { front, ...rest }),
      () => this.#poll(),
    )
  }

  override _read(): void {
    this.#isWanted = true
    this.#take()
  }

  override _write(reply: Uint8Array, _: string, done: () => void): void {
    this.#thread.loop.reply(this.#name, reply)
    this.#whenSent(UNSENT_BYTES_MAX, done)
  }

  override _final(done: () => void): void {
    this.#whenSent(0, done)
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#thread.remove(this.#name)
    this.#sending?.done()
    done(error)
  }

  #poll(): void {
    if (this.#thread.loop.isClosed(this.#name)) return void this.destroy()
    if (this.#sending) this.#whenSent(this.#sending.leftBytes, this.#sending.done)
    if (this.#isWanted && !this.destroyed) this.#take()
  }

  #take(): void {
    const bytes = this.#thread.loop.takePassed(this.#name)
    if (bytes === undefined) return
    this.#isWanted = false
    this.push(bytes)
  }

  #whenSent(leftBytes: number, done: () => void): void {
    const isSent = this.#thread.loop.hasSent(this.#name, leftBytes)
    this.#sending = isSent ? undefined : { leftBytes, done }
    if (isSent) done()
  }
}
