import {
  KeyValueClosedError,
  KeyValueOutcomeUnknownError,
  KeyValueUnavailableError,
} from '../errors.ts'

/** Calls of one client under way; one more is unavailable. */
const CALLS_MAX = 4_096

export interface CallOptions {
  /** Only a write whose answer is lost is in doubt. */
  readonly kind: 'read' | 'write'
  readonly signal: AbortSignal | undefined
}

/** What a link tells the watches that go through it. */
interface LinkedWatch {
  feed(): void
  cutOff(): void
  end(): void
}

/** What connects one client with the state: calls, their answers, and watches. */
export class MemoryKeyValueLink {
  readonly #rejects: boolean
  readonly #calls = new Set<Call>()
  readonly #watches = new Set<LinkedWatch>()
  #isConnected = true
  #isClosed = false

  /** `rejects`: calls end with the connection instead of waiting for the next. */
  constructor(rejects: boolean) {
    this.#rejects = rejects
  }

  get isConnected(): boolean {
    return this.#isConnected
  }

  /** Executes `work` once, at the state: in a later microtask, while connected. */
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
    const onAbort = (): void => call.fail(signal?.reason)
    signal?.addEventListener('abort', onAbort)
    try {
      return await promise
    } finally {
      signal?.removeEventListener('abort', onAbort)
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

  /** `error` is for those that have changed nothing. */
  #failAll(error: Error): void {
    for (const call of this.#calls) {
      const isInDoubt = call.kind === 'write' && call.isExecuted
      call.fail(isInDoubt ? new KeyValueOutcomeUnknownError('its answer was lost') : error)
    }
    this.#calls.clear()
  }

  /** May be called again for the same call, as one sends again what was not answered. */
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

  /** `execute` returns what hands the answer over; `fail` hands over an error. */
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

  /** Once, however often it arrives. */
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
