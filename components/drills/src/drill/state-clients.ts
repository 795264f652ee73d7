import { randomInt } from 'node:crypto'
import { setTimeout } from 'node:timers/promises'
import { carryOut } from '../node-client.ts'

/** One call, as its client saw it. Times are of one clock, in milliseconds. */
export interface ClientCall {
  readonly client: string
  readonly kind: 'put' | 'get' | 'cas'
  readonly key: string
  /** The value that was written. */
  readonly value?: string
  /** For `cas`, the expected value. */
  readonly expected?: string
  /**
   * The result: the value or null for `get`, true for `put`, and whether `cas` wrote. Absent if the
   * outcome is unknown.
   */
  readonly output?: string | boolean | null
  readonly invokedAt: number
  readonly returnedAt: number
}

/** The number of keys that all clients share. It is small, to cause contention. */
const SHARED_KEYS = 4
/** The timeout of a call, which is longer than any fault lasts. */
const CALL_MS_MAX = 20_000
/** The delay after a failed call. */
const PAUSE_MS = 100
/** The delay after each round of three calls, except during a burst. */
const REST_MS = 100

export interface StateClientsInit {
  /** The daemons' sockets, one for each client. */
  readonly sockets: readonly string[]
  readonly signal: AbortSignal
  readonly seen: (call: ClientCall) => void
  /**
   * A prefix for all keys.
   * @default none
   */
  readonly prefix?: string
  /** Whether each private write gets a new key, so that no later write hides a lost one. */
  readonly keepsAll?: boolean
}

/** Clients that read and write continually, each through its own daemon. */
export class StateClients implements AsyncDisposable {
  readonly #init: StateClientsInit
  readonly #ended = new AbortController()
  readonly #running: Promise<unknown>
  /** The last acknowledged sequence number of each client. */
  readonly acknowledged: number[]
  /** The pending {@link nextWrite}, which waits for a write sent at or after `from`. */
  #watch: { readonly from: number; readonly done: (ms: number) => void } | undefined
  #isBursting = false

  constructor(init: StateClientsInit) {
    this.#init = init
    this.acknowledged = init.sockets.map(() => 0)
    this.#running = Promise.all(init.sockets.map((_, at) => this.#run(at)))
  }

  /**
   * Returns a client's name in the history.
   * @param at - the index of its socket
   */
  nameOf(at: number): string {
    return `client-${at + 1}`
  }

  /** Resolves with the milliseconds until a write sent after this call is acknowledged. */
  nextWrite(): Promise<number> {
    const from = performance.now()
    return new Promise((done) => (this.#watch = { from, done }))
  }

  /**
   * Makes the clients work without a pause until the result is disposed of, so that a fault hits
   * calls in flight and no pause counts as part of the outage. Resolves when none of them rests.
   */
  async burst(): Promise<Disposable> {
    this.#isBursting = true
    await setTimeout(REST_MS)
    return { [Symbol.dispose]: () => void (this.#isBursting = false) }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#ended.abort()
    await this.#running
  }

  async #run(at: number): Promise<void> {
    const { prefix = '', keepsAll = false } = this.#init
    const client = this.nameOf(at)
    const last = new Map<string, string>()
    for (let number = 1; !this.#ended.signal.aborted; number++) {
      const own = `${prefix}own-${at + 1}${keepsAll ? `/${number}` : ''}`
      if (await this.#put(at, client, own, `${number}`)) this.acknowledged[at] = number
      const key = `${prefix}shared-${randomInt(SHARED_KEYS)}`
      const found = await this.#get(at, client, key)
      if (found !== undefined) last.set(key, found)
      const value = `${client}:${number}`
      const expected = last.get(key)
      if (expected !== undefined && number % 2 === 0) {
        if (await this.#cas(at, client, { key, expected, value })) last.set(key, value)
      } else await this.#put(at, client, key, value)
      if (!this.#isBursting) await setTimeout(REST_MS)
    }
  }

  async #put(at: number, client: string, key: string, value: string): Promise<boolean> {
    const success = [{ type: 'put' as const, key, value: base64(value) }]
    const output = await this.#call({ client, kind: 'put', key, value }, async (signal) => {
      await carryOut('kv.txn', { success }, { paths: { socket: this.#socket(at) }, signal })
      return true
    })
    return output === true
  }

  async #cas(
    at: number,
    client: string,
    { key, expected, value }: { key: string; expected: string; value: string },
  ): Promise<boolean> {
    const input = {
      compare: [{ key, value: base64(expected) }],
      success: [{ type: 'put' as const, key, value: base64(value) }],
    }
    const what = { client, kind: 'cas', key, value, expected } as const
    const output = await this.#call(what, async (signal) => {
      return (await carryOut('kv.txn', input, { paths: { socket: this.#socket(at) }, signal }))
        .succeeded
    })
    return output === true
  }

  async #get(at: number, client: string, key: string): Promise<string | undefined> {
    const output = await this.#call({ client, kind: 'get', key }, async (signal) => {
      const { items } = await carryOut(
        'kv.get',
        { key },
        { paths: { socket: this.#socket(at) }, signal },
      )
      return items[0] === undefined ? null : Buffer.from(items[0].value, 'base64').toString()
    })
    return typeof output === 'string' ? output : undefined
  }

  async #call(
    what: Pick<ClientCall, 'client' | 'kind' | 'key' | 'value' | 'expected'>,
    run: (signal: AbortSignal) => Promise<string | boolean | null>,
  ): Promise<ClientCall['output']> {
    const invokedAt = performance.now()
    const signal = AbortSignal.any([this.#init.signal, AbortSignal.timeout(CALL_MS_MAX)])
    let output: ClientCall['output']
    try {
      output = await run(signal)
    } catch (error) {
      await setTimeout(PAUSE_MS)
      if (isSurelyNotDone(error)) return undefined
      // The daemon may have died or been paused during the call, so the outcome is unknown.
      output = undefined
    }
    const returnedAt = performance.now()
    // Calls that certainly had no effect were left out above, to keep the history short.
    this.#init.seen({ ...what, ...(output !== undefined && { output }), invokedAt, returnedAt })
    const watch = this.#watch
    if (output === true && watch !== undefined && invokedAt >= watch.from) {
      this.#watch = undefined
      watch.done(Math.round(returnedAt - watch.from))
    }
    return output
  }

  #socket(at: number): string {
    return this.#init.sockets[at] ?? ''
  }
}

/** Returns true if no daemon received the request, or if it reported that nothing happened. */
function isSurelyNotDone(error: unknown): boolean {
  const { code, cause } = error as { readonly code?: string; readonly cause?: unknown }
  if (code === 'ERR_KV_UNAVAILABLE' || code === 'ERR_NODE_NOT_READY') return true
  const system = (cause as NodeJS.ErrnoException | undefined)?.code
  return system === 'ECONNREFUSED' || system === 'ENOENT'
}

function base64(text: string): string {
  return Buffer.from(text).toString('base64')
}
