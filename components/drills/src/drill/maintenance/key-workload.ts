import { setTimeout } from 'node:timers/promises'
import type { DrillNode } from '../drill-node.ts'
import { TAKEOVER_MS_MAX } from '../failover-options.ts'
import { PacedRequests, type Waits } from '../paced-requests.ts'
import { DrillFailedError } from '../until.ts'
import type { Machines } from './machines.ts'
import type { Workload } from './workload.ts'

const PREFIX = 'drill/'
/** How long a request waits for one daemon before it also goes to the next. */
const RETRY_MS = 500
/** The keys are reused in a circle, so that a long drill does not fill the shared state. */
const KEYS = 900

/** The workload without a guest: a client that writes to the shared state through any daemon. */
export class KeyWorkload implements Workload {
  readonly #machines: Machines
  readonly #timeoutMs: number
  readonly #stopped = new AbortController()
  readonly #paced = new PacedRequests((number) => this.#put(number))
  readonly #running: Promise<unknown>
  /** The highest acknowledged number of each key. */
  readonly #acknowledged = new Map<string, number>()
  /** The daemon that answered last. */
  #via: DrillNode

  constructor(machines: Machines, slack: number) {
    this.#machines = machines
    this.#timeoutMs = TAKEOVER_MS_MAX * slack
    this.#via = machines.nodes[0]
    this.#running = this.#paced.run(this.#stopped.signal).catch(() => {}) // `takeWaits` rejects
  }

  async waitProtected(): Promise<DrillNode> {
    return await this.#machines.formation.leader()
  }

  async takeWaits(): Promise<Waits> {
    return await this.#paced.take()
  }

  async verify(): Promise<void> {
    await this[Symbol.asyncDispose]()
    const expected = [...this.#acknowledged]
    const { items } = await this.#machines.ask('kv.get', { key: PREFIX, isPrefix: true })
    const found = new Map(items.map(({ key, value }) => [key, Number(atob(value))]))
    const missing = expected.filter(([key, number]) => (found.get(key) ?? 0) < number)
    if (missing.length > 0) throw new DrillFailedError(`${missing.length} keys are missing`)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort()
    await this.#running
  }

  async #put(number: number): Promise<void> {
    const key = `${PREFIX}${number % KEYS}`
    const success = [{ type: 'put' as const, key, value: btoa(`${number}`) }]
    const answered = Promise.withResolvers<DrillNode>()
    const endAt = performance.now() + this.#timeoutMs
    for (let node = this.#via; performance.now() < endAt; node = this.#machines.after(node)) {
      const asked = node
      asked.command('kv.txn', { success }).then(
        () => answered.resolve(asked),
        () => {}, // the next daemon gets it
      )
      const { signal } = this.#stopped
      const via = await Promise.race([answered.promise, setTimeout(RETRY_MS, null, { signal })])
      if (via === null) continue
      this.#via = via
      this.#acknowledged.set(key, Math.max(number, this.#acknowledged.get(key) ?? 0))
      return
    }
    throw new DrillFailedError(`a write got no answer for ${this.#timeoutMs / 1_000} s`)
  }
}
