import { addAbortListener } from 'node:events'
import {
  KeyValueClosedError,
  KeyValueOutcomeUnknownError,
  KeyValueUnavailableError,
} from '../errors.ts'

/** The maximum number of pending calls per client. Further ones fail as unavailable. */
const CALLS_MAX = 4_096

export interface CallOptions {
  /** Only a write has an unknown outcome when its response is lost. */
  readonly kind: 'read' | 'write'
  readonly signal: AbortSignal | undefined
}

/** The notifications that a link sends to its watches. */
interface LinkedWatch {
  feed(): void
  cutOff(): void
  end(): void
}

/** The simulated connection between one client and the state, for calls and watches. */
export class MemoryKeyValueLink {
  readonly #rejects: boolean
  readonly #calls = new Set<Call>()
  readonly #watches = new Set<LinkedWatch>()
  #isConnected = true
  #isClosed = false

  /** @param rejects - whether calls fail on a disconnect instead of waiting for a reconnect */
  constructor(rejects: boolean) {
    this.#rejects = rejects
  }

  get isConnected(): boolean {
    return this.#isConnected
  }

  /** Executes `work` on the state exactly once, in a later microtask and while connected. */
  async call<T>(work: () => T, { kind, signal }: CallOptions): Promise<T> {
    signal?.throwIfAborted()
    this.throwIfClosed()
    if (this.#rejects && !this.#isConnected) throw new KeyValueUnavailableError('not connected')
    if (this.#calls.size >= CALLS_MAX) {
      throw new KeyValueUnavailableError(`${CALLS_MAX} calls are under way`)
    }
    const { promise, resolve, reject } = Promise.withResolvers<T>()
    const execute = (): (() => void) => {
      const value = work()
      return () => resolve(value)
    }
    const call = new Call(kind, execute, reject)
    this.#calls.add(call)
    this.#send(call)
    using _ = signal && addAbortListener(signal, () => call.fail(signal.reason))
    try {
      return await promise
    } finally {
      this.#calls.delete(call)
    }
  }

  addWatch(watch: LinkedWatch): void {
    this.#watches.add(watch)
  }

  deleteWatch(watch: LinkedWatch): void {
    this.#watches.delete(watch)
  }

  throwIfClosed(): void {
    if (this.#isClosed) throw new KeyValueClosedError()
  }

  disconnect(): void {
    this.#isConnected = false
    for (const watch of this.#watches) watch.cutOff()
    if (this.#rejects) this.#failAll(new KeyValueUnavailableError('the connection ended'))
  }

  connect(): void {
    this.#isConnected = true
    for (const call of this.#calls) this.#send(call)
    for (const watch of this.#watches) watch.feed()
  }

  close(): void {
    this.#isClosed = true
    this.#failAll(new KeyValueClosedError())
    for (const watch of this.#watches) watch.end()
  }

  /** Fails all pending calls. Those that have changed nothing get `error`. */
  #failAll(error: Error): void {
    for (const call of this.#calls) {
      const isInDoubt = call.kind === 'write' && call.isExecuted
      call.fail(isInDoubt ? new KeyValueOutcomeUnknownError('its answer was lost') : error)
    }
    this.#calls.clear()
  }

  /** Sends a call. It may be called again for the same call, like a retransmission. */
  #send(call: Call): void {
    queueMicrotask(() => {
      if (!this.#isConnected || !this.#calls.has(call)) return
      call.execute()
      queueMicrotask(() => {
        if (this.#isConnected) call.answer()
      })
    })
  }
}

class Call {
  readonly kind: CallOptions['kind']
  readonly fail: (error: unknown) => void
  readonly #execute: () => () => void
  #answer: (() => void) | undefined

  /** `execute` returns a function that delivers the response. `fail` delivers an error. */
  constructor(
    kind: CallOptions['kind'],
    execute: () => () => void,
    fail: (error: unknown) => void,
  ) {
    this.kind = kind
    this.fail = fail
    this.#execute = execute
  }

  get isExecuted(): boolean {
    return this.#answer !== undefined
  }

  /** Executes the call only once, however often it arrives. */
  execute(): void {
    if (this.isExecuted) return
    try {
      this.#answer = this.#execute()
    } catch (error) {
      this.#answer = () => this.fail(error)
    }
  }

  answer(): void {
    this.#answer?.()
  }
}
