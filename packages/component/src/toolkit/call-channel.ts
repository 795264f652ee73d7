/**
 * Concurrent requests and responses over one ordered pipe of messages. A message is the length of
 * a JSON head (four bytes, big-endian), that head, and raw bytes.
 */
import type { AbortOptions } from '@mycelium/interface'
import type { Advised } from '@mycelium/interface/errors'
import { PendingRequests } from '@mycelium/interface/system'
import { RemoteError } from '../commands/remote-error.ts'
import { codeOf, NotReadyError } from '../errors.ts'
import { explainError, firstOf } from '../remedy.ts'

/** The most requests that a server works on at once. It reads no further ones meanwhile. */
const RUNNING_MAX = 64
const LENGTH_BYTES = 4
const NO_BYTES = new Uint8Array()

/** What requests travel over. A `BulkChannel` is one. */
export interface CallPipe {
  send(message: Uint8Array): Promise<void>
  receive(): AsyncIterable<{ readonly bytes: Uint8Array }>
  abort(reason: Error): void
}

/** A request or a response: any JSON value, which its receiver must validate, and raw bytes. */
export interface CallMessage {
  readonly value?: unknown
  readonly bytes?: Uint8Array
}

/** Sends a request and resolves with its response. */
export type Call = (request: CallMessage, options?: AbortOptions) => Promise<Required<CallMessage>>

/** Handles a request. `signal` aborts when the pipe ends. */
export type CallHandler = (
  request: Required<CallMessage>,
  signal: AbortSignal,
) => Promise<CallMessage | void>

interface Head {
  readonly id: number
  readonly value?: unknown
  readonly failure?: Advised & { readonly code: string }
}

/** The calling end of a pipe, which it owns. */
export class CallClient implements Disposable {
  readonly #pipe: CallPipe
  readonly #pending = new PendingRequests<number, Required<CallMessage>>()
  readonly #ended = new AbortController()
  /** Aborts when the pipe has ended. */
  readonly ended: AbortSignal = this.#ended.signal
  #lastId = 0

  constructor(pipe: CallPipe) {
    this.#pipe = pipe
    this.#listen().then(
      () => this.#end(undefined),
      (error: unknown) => this.#end(error),
    )
  }

  /**
   * Rejects with the code and message of the handler's error, or with `ERR_NODE_NOT_READY` if the
   * pipe ends. An abort ends only the wait.
   */
  readonly call: Call = async ({ value, bytes }, { signal } = {}) => {
    const until = signal ? AbortSignal.any([this.ended, signal]) : this.ended
    until.throwIfAborted()
    const id = ++this.#lastId
    this.#pipe.send(encode({ id, value }, bytes)).catch((error: unknown) => this.#end(error))
    return await this.#pending.wait(id, until)
  };

  [Symbol.dispose](): void {
    this.#end(undefined)
  }

  async #listen(): Promise<void> {
    for await (const message of this.#pipe.receive()) {
      const { id, value, failure, bytes } = decode(message.bytes)
      if (failure) this.#pending.reject(id, new RemoteError(failure, 500))
      else this.#pending.resolve(id, { value, bytes })
    }
  }

  #end(cause: unknown): void {
    if (this.ended.aborted) return
    const error = new NotReadyError('the connection has ended', { cause })
    this.#ended.abort(error)
    this.#pipe.abort(error)
  }
}

/** Serves the requests of a pipe until it ends and its handlers have returned. Never rejects. */
export async function serveCalls(pipe: CallPipe, handle: CallHandler): Promise<void> {
  const gone = new AbortController()
  const running = new Set<Promise<void>>()
  const end = (cause?: unknown): void => {
    const error = new NotReadyError('the connection has ended', { cause })
    gone.abort(error)
    pipe.abort(error)
  }
  const respond = async ({ id, value, bytes }: ReturnType<typeof decode>): Promise<void> => {
    const response = await handle({ value, bytes }, gone.signal).then(
      (result) => encode({ id, value: result?.value }, result?.bytes),
      (error: unknown) => {
        return encode({ id, failure: { code: codeOf(firstOf(error)), ...explainError(error) } })
      },
    )
    await pipe.send(response)
  }
  try {
    for await (const { bytes } of pipe.receive()) {
      const work: Promise<void> = respond(decode(bytes))
        .catch(end)
        .finally(() => running.delete(work))
      if (running.add(work).size >= RUNNING_MAX) await Promise.race(running)
    }
    end()
  } catch (error) {
    end(error)
  }
  await Promise.all(running)
}

function encode(head: Head, bytes: Uint8Array = NO_BYTES): Uint8Array {
  const text = Buffer.from(JSON.stringify(head))
  const length = Buffer.alloc(LENGTH_BYTES)
  length.writeUInt32BE(text.length)
  return Buffer.concat([length, text, bytes])
}

function decode(message: Uint8Array): Head & { readonly bytes: Uint8Array } {
  const all = Buffer.from(message.buffer, message.byteOffset, message.length)
  const end = LENGTH_BYTES + all.readUInt32BE(0)
  const head = JSON.parse(all.toString('utf8', LENGTH_BYTES, end)) as Head
  return { ...head, bytes: all.subarray(end) }
}
