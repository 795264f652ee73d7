import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { createInterface } from 'node:readline'
import { setTimeout } from 'node:timers/promises'
import { messageOf } from '@mycelium/interface/errors'
import { PacedRequests, type Waits } from './paced-requests.ts'

/** How many keys are read back per request. */
const PAGE_KEYS = 500
/** The delay between connection attempts. */
const RETRY_MS = 200
/** Increments a key after a loop that takes far longer than a checkpoint, also under KVM. */
const BUSY_INCREMENT = `EVAL "for _ = 1, 2e6 do end return redis.call('INCR', KEYS[1])" 1`

export interface WriterInit {
  readonly host: string
  readonly port: number
  /** Whether requests are sent at a fixed rate, and not each after the last answer. */
  readonly paced?: boolean
  /** Whether each request makes the server compute for a while. */
  readonly busy?: boolean
}

/** Requests a progress report, or the final check. */
export interface WriterCommand {
  readonly type: 'report' | 'check'
}

/** What the client reports to its parent. */
export type WriterEvent =
  | {
      /** Sent when the first response after a `report` command arrives. */
      readonly type: 'report'
      readonly acknowledged: number
      /** The longest time between two responses since the previous report. */
      readonly gapMs: number
      /** The server's run id, which changes whenever Redis starts. */
      readonly runId: string
      /** Why the connection ended. Absent while it is open. */
      readonly problem?: string
      /** With `paced`, the waits since the previous report, while the connection is open. */
      readonly waits?: Waits
    }
  | {
      readonly type: 'checked'
      readonly acknowledged: number
      readonly missing: number
      /** The number of keys that were written more than once. */
      readonly duplicated: number
      /** The run id as seen over a second connection. */
      readonly runId: string
    }

/**
 * A Redis client that increments one new key after another, over one TCP connection that it never
 * reopens. A lost or repeated write shows as a value other than 1.
 */
export class KeyWriter {
  readonly #init: WriterInit
  readonly #tell: (event: WriterEvent) => void
  #acknowledged = 0
  #gapMs = 0
  #runId = ''
  #problem: string | undefined
  #isAsked = false
  #isChecking = false
  #redis: Redis | undefined
  #paced: PacedRequests | undefined
  #lastAt = 0
  #written: Promise<void> = Promise.resolve()

  constructor(init: WriterInit, tell: (event: WriterEvent) => void) {
    this.#init = init
    this.#tell = tell
  }

  /** Connects as soon as the server is up, since its guest may still be booting. */
  async start(signal: AbortSignal): Promise<void> {
    const redis = await this.#connect(signal)
    this.#redis = redis
    this.#lastAt = performance.now()
    if (this.#init.paced) this.#paced = new PacedRequests((key) => this.#increment(redis, key))
    this.#written = (this.#paced?.run(signal) ?? this.#write(redis)).catch((error: unknown) => {
      this.#problem = messageOf(error)
      if (this.#isAsked) this.#report()
    })
  }

  /** Requests one report, sent at the next response, or at once if the connection has ended. */
  report(): void {
    this.#isAsked = true
    if (this.#problem !== undefined) return this.#report()
    // If the connection ends meanwhile, `start` reports that.
    this.#paced?.take().then(
      (waits) => this.#report({ waits }),
      () => {},
    )
  }

  /** Ends the writing, and reads everything back. */
  async check(signal: AbortSignal): Promise<void> {
    this.#isChecking = true
    // The last request may never be answered if the server has lost its memory.
    this.#redis?.destroy()
    await this.#written
    // Redis refuses other clients while the last script runs on, if that takes over 5 s.
    const redis = await (this.#init.busy
      ? this.#connect(signal)
      : Redis.connect(this.#init, signal))
    const counts = { acknowledged: this.#acknowledged, missing: 0, duplicated: 0 }
    for (let from = 1; from <= this.#acknowledged; from += PAGE_KEYS) {
      const count = Math.min(PAGE_KEYS, this.#acknowledged - from + 1)
      const keys = Array.from({ length: count }, (_, index) => `key:${from + index}`)
      for (const value of await redis.list(`MGET ${keys.join(' ')}`)) {
        if (value === undefined) counts.missing++
        else if (value !== '1') counts.duplicated++
      }
    }
    this.#tell({ type: 'checked', ...counts, runId: await redis.runId() })
    redis.destroy()
  }

  /**
   * Retries until the first response, because passt accepts connections before the guest listens.
   */
  async #connect(signal: AbortSignal): Promise<Redis> {
    for (;;) {
      try {
        const redis = await Redis.connect(this.#init, signal)
        this.#runId = await redis.runId()
        return redis
      } catch {
        await setTimeout(RETRY_MS, undefined, { signal })
      }
    }
  }

  async #write(redis: Redis): Promise<void> {
    while (!this.#isChecking) {
      await this.#increment(redis, this.#acknowledged + 1)
      if (this.#isAsked) this.#report()
    }
  }

  async #increment(redis: Redis, key: number): Promise<void> {
    await redis.count(`${this.#init.busy ? BUSY_INCREMENT : 'INCR'} key:${key}`)
    this.#acknowledged++
    const now = performance.now()
    this.#gapMs = Math.max(this.#gapMs, now - this.#lastAt)
    this.#lastAt = now
  }

  #report(more: { readonly waits?: Waits } = {}): void {
    this.#isAsked = false
    const [acknowledged, gapMs, runId] = [this.#acknowledged, Math.round(this.#gapMs), this.#runId]
    const problem = this.#problem === undefined ? {} : { problem: this.#problem }
    this.#gapMs = 0
    this.#tell({ type: 'report', acknowledged, gapMs, runId, ...problem, ...more })
  }
}

/** One connection. Only `count` may be pipelined. Requests reject when it ends. */
class Redis {
  readonly #socket: Socket
  readonly #lines: AsyncIterator<string>

  private constructor(socket: Socket) {
    this.#socket = socket
    const lines = createInterface({ input: socket, crlfDelay: Infinity })
    socket.on('error', () => {}) // 'close' follows
    socket.once('close', () => lines.close())
    this.#lines = lines[Symbol.asyncIterator]()
  }

  static async connect({ host, port }: WriterInit, signal: AbortSignal): Promise<Redis> {
    const socket = connect({ host, port, noDelay: true, keepAlive: true })
    const redis = new Redis(socket)
    await once(socket, 'connect', { signal })
    return redis
  }

  /** Sends a request whose response is an integer. */
  async count(request: string): Promise<number> {
    this.#send(request)
    const line = await this.#line()
    if (!line.startsWith(':')) throw new Error(`Redis says ${line}`)
    return Number(line.slice(1))
  }

  async list(request: string): Promise<readonly (string | undefined)[]> {
    this.#send(request)
    const head = await this.#line()
    if (!head.startsWith('*')) throw new Error(`Redis says ${head}`)
    const values: (string | undefined)[] = []
    for (let left = Number(head.slice(1)); left > 0; left--) values.push(await this.#text())
    return values
  }

  async runId(): Promise<string> {
    this.#send('INFO server')
    return /^run_id:(\w+)$/m.exec((await this.#text()) ?? '')?.[1] ?? ''
  }

  destroy(): void {
    this.#socket.destroy()
  }

  #send(request: string): void {
    this.#socket.write(`${request}\r\n`)
  }

  /** Reads a bulk string. Returns undefined for a null. */
  async #text(): Promise<string | undefined> {
    const head = await this.#line()
    if (!head.startsWith('$')) throw new Error(`Redis says ${head}`)
    const length = Number(head.slice(1))
    if (length < 0) return undefined
    const lines = [await this.#line()]
    for (let bytes = lines[0]?.length ?? 0; bytes < length;) {
      const line = await this.#line()
      lines.push(line)
      bytes += line.length + 2 // \r\n
    }
    return lines.join('\n')
  }

  async #line(): Promise<string> {
    const { done, value } = await this.#lines.next()
    if (done === true) throw new Error(this.#socket.errored?.message ?? 'the connection was closed')
    return value
  }
}
