import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { createInterface } from 'node:readline'
import { setTimeout } from 'node:timers/promises'
import { messageOf } from '@mycelium/interface/errors'

/** Keys read back with one request. */
const PAGE_KEYS = 500
/** Between two attempts to connect. */
const RETRY_MS = 200

export interface WriterInit {
  readonly host: string
  readonly port: number
}

/** Asks for a report, or for the last one. */
export interface WriterCommand {
  readonly type: 'report' | 'check'
}

/** What a client has seen. */
export type WriterEvent =
  | {
      /** Comes with the next answer after it was asked for. */
      readonly type: 'report'
      readonly acknowledged: number
      /** Longest time between two answers since the report before, in ms. */
      readonly gapMs: number
      /** Of the server process; it changes with every start of Redis. */
      readonly runId: string
      /** Why the one connection goes on no more; absent: it does. */
      readonly problem?: string
    }
  | {
      readonly type: 'checked'
      readonly acknowledged: number
      readonly missing: number
      /** Written more than once. */
      readonly duplicated: number
      /** As a second connection tells it. */
      readonly runId: string
    }

/**
 * A client of a Redis server: counts up one new key after the other, over one connection of the
 * kernel that it never opens again. A key that was counted twice, or not at all, shows.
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
  #written: Promise<void> = Promise.resolve()

  constructor(init: WriterInit, tell: (event: WriterEvent) => void) {
    this.#init = init
    this.#tell = tell
  }

  /** Connects as soon as the server is there: its guest may still boot. */
  async start(signal: AbortSignal): Promise<void> {
    const redis = await this.#connect(signal)
    this.#redis = redis
    this.#written = this.#write(redis).catch((error: unknown) => {
      this.#problem = messageOf(error)
      if (this.#isAsked) this.#report()
    })
  }

  /** Told once with the next answer; at once if none will come. */
  report(): void {
    this.#isAsked = true
    if (this.#problem !== undefined) this.#report()
  }

  /** Ends the writing, and reads everything back. */
  async check(signal: AbortSignal): Promise<void> {
    this.#isChecking = true
    // Its last question may never be answered, if the server has lost its memory.
    this.#redis?.destroy()
    await this.#written
    const redis = await Redis.connect(this.#init, signal)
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

  /** Counts from its first answer on: passt connects before the guest listens. */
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
    let lastAt = performance.now()
    while (!this.#isChecking) {
      await redis.count(`INCR key:${this.#acknowledged + 1}`)
      this.#acknowledged++
      const now = performance.now()
      this.#gapMs = Math.max(this.#gapMs, now - lastAt)
      lastAt = now
      if (this.#isAsked) this.#report()
    }
  }

  #report(): void {
    this.#isAsked = false
    const [acknowledged, gapMs, runId] = [this.#acknowledged, Math.round(this.#gapMs), this.#runId]
    const problem = this.#problem === undefined ? {} : { problem: this.#problem }
    this.#gapMs = 0
    this.#tell({ type: 'report', acknowledged, gapMs, runId, ...problem })
  }
}

/** One connection, one request at a time. Requests reject when it ends. */
class Redis {
  readonly #socket: Socket
  readonly #lines: AsyncIterator<string>

  private constructor(socket: Socket) {
    this.#socket = socket
    const lines = createInterface({ input: socket, crlfDelay: Infinity })
    socket.on('error', () => {}) // its end follows, and says why
    socket.once('close', () => lines.close())
    this.#lines = lines[Symbol.asyncIterator]()
  }

  static async connect({ host, port }: WriterInit, signal: AbortSignal): Promise<Redis> {
    const socket = connect({ host, port, noDelay: true, keepAlive: true })
    const redis = new Redis(socket)
    await once(socket, 'connect', { signal })
    return redis
  }

  /** An integer is the answer. */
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

  /** With its length first, without line ends; nothing: there is none. */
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
