import { randomInt } from 'node:crypto'
import { setTimeout } from 'node:timers/promises'
import { carryOut } from '../node-client.ts'

/** One call, as its client saw it. Times are of one clock, in milliseconds. */
export interface ClientCall {
  readonly client: string
  readonly kind: 'put' | 'get' | 'cas'
  readonly key: string
  /** That was written. */
  readonly value?: string
  /** Of `cas`: the value that had to be there. */
  readonly expected?: string
  /**
   * Of `get` the value, null if there was none; of `put` true; of `cas` whether it was written.
   * Absent: nobody knows whether it happened.
   */
  readonly output?: string | boolean | null
  readonly invokedAt: number
  readonly returnedAt: number
}

/** Keys that all clients share: few, so that they meet. */
const SHARED_KEYS = 4
/** Longer than any fault: an answer that has not come by then does not come. */
const CALL_MS_MAX = 20_000
/** A daemon that does not answer is not asked again at once. */
const PAUSE_MS = 100

export interface StateClientsInit {
  /** Sockets of daemons, one for each client. */
  readonly sockets: readonly string[]
  readonly signal: AbortSignal
  readonly seen: (call: ClientCall) => void
  /** Of all keys. @default none */
  readonly prefix?: string
  /** Each number of a client gets a key, so that no later write hides a lost one. */
  readonly keepsAll?: boolean
}

/** Clients that read and write without a pause, each through its own daemon. */
export class StateClients implements AsyncDisposable {
  readonly #init: StateClientsInit
  readonly #ended = new AbortController()
  readonly #running: Promise<unknown>
  /** Of each client: the last number of its own that was acknowledged. */
  readonly acknowledged: number[]
  /** When a write was acknowledged last that was sent at or after the key. */
  #watch: { readonly from: number; readonly done: (ms: number) => void } | undefined

  constructor(init: StateClientsInit) {
    this.#init = init
    this.acknowledged = init.sockets.map(() => 0)
    this.#running = Promise.all(init.sockets.map((_, at) => this.#run(at)))
  }

  /** In its calls. @param at - of its socket */
  nameOf(at: number): string {
    return `client-${at + 1}`
  }

  /** Resolves to the milliseconds until a write is acknowledged that is sent from now on. */
  nextWrite(): Promise<number> {
    const from = performance.now()
    return new Promise((done) => (this.#watch = { from, done }))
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
      // A daemon that died or froze with the question: perhaps it happened, perhaps not.
      output = undefined
    }
    const returnedAt = performance.now()
    // Whatever was surely not done is no call: it would only make the history longer.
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

/** Nobody took the question, or whoever did said that nothing came of it. */
function isSurelyNotDone(error: unknown): boolean {
  const { code, cause } = error as { readonly code?: string; readonly cause?: unknown }
  if (code === 'ERR_KV_UNAVAILABLE' || code === 'ERR_NODE_NOT_READY') return true
  const system = (cause as NodeJS.ErrnoException | undefined)?.code
  return system === 'ECONNREFUSED' || system === 'ENOENT'
}

function base64(text: string): string {
  return Buffer.from(text).toString('base64')
}
