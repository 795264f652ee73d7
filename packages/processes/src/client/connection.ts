import { Duplex } from 'node:stream'
import { readHalfOpen } from '@mycelium/interface/streams'
import { WINDOW_BYTES } from '../constants.ts'
import type { ClientSession } from '../core/client-session.ts'
import type { ProcessDefinition } from '../core/definition.ts'
import type { Gateway } from './gateway.ts'
import { sessionError } from './session-error.ts'

type Callback = (error?: Error | null) => void

/** A connection to the listening socket of a process, with half-close and back-pressure. */
export class Connection extends Duplex {
  readonly #session: ClientSession
  readonly #name: string
  /** The write that waits until at most so many bytes are missing in the log. */
  #writing: { readonly bytesMax: number; readonly done: Callback } | undefined
  #acknowledge: (() => void) | undefined

  constructor(gateway: Gateway, { id, name }: ProcessDefinition) {
    super({ allowHalfOpen: true })
    this.#name = name
    this.#session = gateway.open(id, 'connection', {
      output: (stream, { offset, bytes, isEnded }) => {
        this.#acknowledge = () => this.#session.take(stream, offset + bytes.length)
        // The reader gets a copy, because the vote compares a late replica with these bytes.
        if (bytes.length > 0 && this.push(Buffer.from(bytes))) this.#acknowledge()
        if (isEnded) this.push(null)
      },
      changed: () => this.#settle(),
      ended: (reason) => {
        if (!this.#isClosed) this.destroy(sessionError(name, reason))
      },
    })
  }

  /** True once the program has closed its end, and all that it wrote has arrived. */
  get #isClosed(): boolean {
    return this.#session.isOutputEnded && this.#session.isInputClosed
  }

  override [Symbol.asyncIterator](): AsyncGenerator<Buffer, undefined> {
    return readHalfOpen(this)
  }

  override _read(): void {
    this.#acknowledge?.()
  }

  override _write(chunk: Buffer, _: string, done: Callback): void {
    // As in TCP, a write to a closed end fails, but only after the response has been read.
    if (this.#isClosed) return done(this.readableEnded ? sessionError(this.#name, 'closed') : null)
    this.#session.write(chunk)
    this.#writing = { bytesMax: WINDOW_BYTES, done }
    this.#settle()
  }

  override _final(done: Callback): void {
    this.#session.endInput()
    this.#writing = { bytesMax: 0, done }
    this.#settle()
  }

  override _destroy(error: Error | null, done: Callback): void {
    this.#session.close()
    done(error)
  }

  #settle(): void {
    const writing = this.#writing
    if (this.#isClosed) this.#session.close()
    else if (this.#session.unacceptedBytes > (writing?.bytesMax ?? 0)) return
    this.#writing = undefined
    writing?.done()
  }
}
