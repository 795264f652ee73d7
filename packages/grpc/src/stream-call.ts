import type { IncomingHttpHeaders } from 'node:http'
import type { Writable } from 'node:stream'
import type { Call, StreamingCall } from './method.ts'

/** A call that creates its abort signal lazily, because that takes longer than most calls. */
export class PlainCall implements Call {
  readonly headers: IncomingHttpHeaders
  readonly #out: Writable
  #signal: AbortSignal | undefined

  constructor(headers: IncomingHttpHeaders, out: Writable) {
    this.headers = headers
    this.#out = out
  }

  get signal(): AbortSignal {
    if (this.#signal !== undefined) return this.#signal
    const over = new AbortController()
    if (this.#out.destroyed) over.abort()
    else this.#out.once('close', () => over.abort())
    return (this.#signal = over.signal)
  }
}

export interface StreamCallInit {
  readonly headers: IncomingHttpHeaders
  readonly requests: AsyncIterable<unknown> | Iterable<unknown>
  readonly out: Writable
  readonly encode: (response: unknown) => Uint8Array | string
}

/** A streaming call that stops reading requests while its output is backed up. */
export class StreamCall extends PlainCall implements StreamingCall<unknown, unknown> {
  readonly requests: AsyncIterable<unknown>
  readonly #init: StreamCallInit
  #drained: Promise<void> | undefined

  constructor(init: StreamCallInit) {
    super(init.headers, init.out)
    this.#init = init
    this.requests = this.#paced()
  }

  async *#paced(): AsyncGenerator<unknown, void> {
    for await (const request of this.#init.requests) {
      await this.drained()
      yield request
    }
  }

  send(response: unknown): void {
    const { out, encode } = this.#init
    if (!out.destroyed && !out.writableEnded) out.write(encode(response))
  }

  get isFull(): boolean {
    return this.#init.out.writableNeedDrain
  }

  async drained(): Promise<void> {
    if (!this.isFull) return
    const { out } = this.#init
    await (this.#drained ??= new Promise((resolve) => {
      const done = (): void => {
        out.off('drain', done).off('close', done)
        this.#drained = undefined
        resolve()
      }
      out.on('drain', done).on('close', done)
    }))
  }
}
