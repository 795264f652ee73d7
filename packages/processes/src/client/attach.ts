/** Connects a caller to the standard streams of a process. */
import type { AbortOptions } from '@mycelium/interface'
import { unlessAborted } from '@mycelium/interface/system'
import { STDOUT, WINDOW_BYTES } from '../constants.ts'
import type { ClientSession } from '../core/client-session.ts'
import type { ProcessDefinition } from '../core/definition.ts'
import type { ProcessExit } from '../core/log-entry.ts'
import type { OutputChunk } from '../core/messages.ts'
import type { Gateway } from './gateway.ts'
import { sessionError } from './session-error.ts'

/** Receives output. The next call waits until its promise has resolved. */
export type OutputSink = (bytes: Uint8Array, stream: 'stdout' | 'stderr') => Promise<void> | void

export interface AttachOptions extends AbortOptions {
  /** The bytes for the standard input. @default none */
  readonly input?: AsyncIterable<Uint8Array> | Iterable<Uint8Array>
  /** Receives the output that no earlier client has received, and all new output. */
  readonly output: OutputSink
  /**
   * What follows the end of `input`. `detach` resolves when the program has read it and waits.
   * `follow` waits for the exit, and `close` does so after ending the standard input for good.
   * @default 'detach'
   */
  readonly atEnd?: 'detach' | 'follow' | 'close'
}

export class Attachment {
  readonly #options: AttachOptions
  readonly #session: ClientSession
  readonly #failed = new AbortController()
  readonly #signal: AbortSignal
  readonly #ended = Promise.withResolvers<void>()
  readonly #outputs: (OutputChunk & { readonly stream: number })[] = []
  #changed = Promise.withResolvers<void>()
  #isInputOver = false

  constructor(gateway: Gateway, { id, name }: ProcessDefinition, options: AttachOptions) {
    this.#options = options
    this.#signal = AbortSignal.any([
      this.#failed.signal,
      ...(options.signal ? [options.signal] : []),
    ])
    this.#session = gateway.open(id, 'attach', {
      output: (stream, chunk) => this.#outputs.push({ ...chunk, stream }),
      changed: () => this.#wake(),
      ended: (reason) => {
        this.#failed.abort(sessionError(name, reason))
        this.#ended.resolve()
      },
    })
  }

  /** Resolves with the exit, if there was one, when the next client can attach. */
  async run(): Promise<ProcessExit | undefined> {
    const [session, { output, atEnd = 'detach' }] = [this.#session, this.#options]
    this.#copyInput().catch((error: unknown) => this.#failed.abort(error))
    try {
      for (;;) {
        const next = this.#outputs.shift()
        if (next) {
          const { stream, offset, bytes } = next
          if (bytes.length > 0) await output(bytes.slice(), stream === STDOUT ? 'stdout' : 'stderr')
          session.take(stream, offset + bytes.length)
        } else if (session.isOutputEnded && session.exit) break
        else if (this.#isInputOver && atEnd === 'detach' && session.isIdle) break
        else await this.#nextChange()
      }
    } finally {
      session.close()
    }
    await this.#ended.promise
    return session.exit
  }

  async #copyInput(): Promise<void> {
    const [session, { input = [], atEnd }] = [this.#session, this.#options]
    for await (const bytes of input) {
      this.#signal.throwIfAborted()
      session.write(bytes)
      while (session.unacceptedBytes > WINDOW_BYTES) await this.#nextChange()
    }
    if (atEnd === 'close') session.endInput()
    this.#isInputOver = true
    this.#wake()
  }

  async #nextChange(): Promise<void> {
    await unlessAborted(this.#changed.promise, this.#signal)
  }

  #wake(): void {
    this.#changed.resolve()
    this.#changed = Promise.withResolvers()
  }
}
