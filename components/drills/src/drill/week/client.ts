/** The client of `drill week`, which uses the project as a device on the LAN does. */
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { get } from 'node:https'
import { text } from 'node:stream/consumers'
import { setTimeout } from 'node:timers/promises'
import { messageOf } from '@mycelium/interface/errors'
import { Postgres } from '../postgres.ts'

const ROW_INTERVAL_MS = 250
/** A handshake costs an emulated guest much CPU time. */
const PAGE_INTERVAL_MS = 3_000
const RETRY_MS = 1_000
const CONNECT_MS_MAX = 3_000
const ANSWER_MS_MAX = 15_000
/** Rows are this long, so that a full disk stops them within seconds. */
const ROW_BYTES = 1_500

export type Service = 'PostgreSQL' | 'HTTPS'

/** Where the client looks for the project. */
export interface ClientTarget {
  readonly database: { readonly host: string; readonly port: number }
  readonly site: { readonly host: string; readonly servername: string; readonly ca: string }
}

/** Times are in milliseconds since 1970. */
export type ClientEvent =
  | { readonly type: 'row'; readonly row: number; readonly at: number }
  | { readonly type: 'page'; readonly at: number }
  | {
      readonly type: 'failure'
      readonly service: Service
      readonly why: string
      readonly triedAt: number
    }
  /** All rows of the database at that time or later. */
  | { readonly type: 'rows'; readonly rows: readonly number[]; readonly at: number }

/** Inserts numbered rows and fetches the page, and tries again after every failure. */
export class WeekClient {
  target: ClientTarget
  readonly #tell: (event: ClientEvent) => void
  readonly #signal: AbortSignal
  #postgres: Postgres | undefined
  /** No number is used twice, so a row that is lost cannot be written again. */
  #row = 0
  #wantsRows = false

  constructor(target: ClientTarget, tell: (event: ClientEvent) => void, signal: AbortSignal) {
    this.target = target
    this.#tell = tell
    this.#signal = signal
  }

  /** Rejects when the signal aborts. */
  async run(): Promise<void> {
    try {
      await Promise.all([
        this.#repeat('PostgreSQL', ROW_INTERVAL_MS, () => this.#useDatabase()),
        this.#repeat('HTTPS', PAGE_INTERVAL_MS, () => this.#readPage()),
      ])
    } finally {
      this.#postgres?.close()
    }
  }

  /** Makes the client read all rows as soon as it can. */
  requestRows(): void {
    this.#wantsRows = true
  }

  async #repeat(service: Service, intervalMs: number, work: () => Promise<void>): Promise<never> {
    for (;;) {
      const triedAt = Date.now()
      const pauseMs = await work().then(
        () => intervalMs,
        (error: unknown) => {
          this.#tell({ type: 'failure', service, why: messageOf(error), triedAt })
          return RETRY_MS
        },
      )
      await setTimeout(pauseMs, undefined, { signal: this.#signal })
    }
  }

  async #useDatabase(): Promise<void> {
    if (this.#postgres === undefined) {
      this.#postgres = await Postgres.connect(this.target.database, this.#signal, CONNECT_MS_MAX)
      await this.#query('create table if not exists rows (number int primary key, filling text)')
    }
    if (this.#wantsRows) {
      const at = Date.now()
      const rows = (await this.#query('select number from rows')).map(Number)
      this.#wantsRows = false
      this.#tell({ type: 'rows', rows, at })
    }
    const row = ++this.#row
    await this.#query(`insert into rows values (${row}, repeat('x', ${ROW_BYTES}))`)
    this.#tell({ type: 'row', row, at: Date.now() })
  }

  /** Runs a query, and gives up the connection if that fails. */
  async #query(sql: string): Promise<readonly string[]> {
    const postgres = this.#postgres!
    const timer = globalThis.setTimeout(() => postgres.close(new Error('no answer')), ANSWER_MS_MAX)
    try {
      return await postgres.query(sql)
    } catch (error) {
      postgres.close()
      this.#postgres = undefined
      throw error
    } finally {
      clearTimeout(timer)
    }
  }

  async #readPage(): Promise<void> {
    const { site } = this.target
    const signal = AbortSignal.any([this.#signal, AbortSignal.timeout(ANSWER_MS_MAX)])
    const asking = get({ ...site, headers: { host: site.servername }, agent: false, signal })
    const [answer] = (await once(asking, 'response')) as [IncomingMessage]
    asking.on('error', () => {}) // reading the body fails too
    await text(answer)
    if (answer.statusCode !== 200) throw new Error(`status ${answer.statusCode}`)
    this.#tell({ type: 'page', at: Date.now() })
  }
}
