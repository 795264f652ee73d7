/** Takes TTL leases, attaches a key to each, renews them for a while, and lets them expire. */
import { KV_TTL_MS_MIN, type MonotonicMs } from '@mycelium/interface'
import type { Coverage, Host } from '@mycelium/simulator'
import type { LeaseId } from '../src/core/protocol/model.ts'
import type { SimCaller } from './caller.ts'
import type { Judge } from './judge.ts'

const CALL_MS = 2_000
const THINK_MS_MAX = 900
const TTL_MS_MAX = 1_600
const KEEP_ALIVES_MAX = 5

export interface TtlClientDeps {
  readonly host: Host
  readonly caller: SimCaller
  readonly judge: Judge
  readonly coverage: Coverage
  readonly isOver: () => boolean
}

interface Lease {
  readonly id: LeaseId
  readonly ttlMs: MonotonicMs
  left: number
}

export class TtlClient {
  readonly #deps: TtlClientDeps
  #serial = 0

  constructor(deps: TtlClientDeps) {
    this.#deps = deps
    this.#later(THINK_MS_MAX, () => this.#grant())
  }

  #later(msMax: MonotonicMs, what: () => void): void {
    const { clock, random } = this.#deps.host
    clock.schedule(clock.now() + 1 + random.below(msMax), what)
  }

  #again(): void {
    this.#later(THINK_MS_MAX, () => this.#grant())
  }

  #grant(): void {
    const { host, caller, judge, coverage, isOver } = this.#deps
    const { clock, random } = host
    if (isOver()) return
    const ttlMs = KV_TTL_MS_MIN + random.below(TTL_MS_MAX - KV_TTL_MS_MIN)
    caller.execute({ type: 'grant', ttlMs }, clock.now() + CALL_MS, (outcome) => {
      if (outcome.type !== 'result' || outcome.result.type !== 'granted') return this.#again()
      const { group, result, sentAt } = outcome
      coverage.hit('time to live granted')
      judge.ttl.alive(group, result.leaseId, { sentAt: this.#trueTime(sentAt), ttlMs })
      this.#hang({ id: result.leaseId, ttlMs, left: random.below(KEEP_ALIVES_MAX + 1) })
    })
  }

  /**
   * Converts a time of the local clock to true time. It ignores drift since then, so it is off by
   * milliseconds.
   */
  #trueTime(own: MonotonicMs): MonotonicMs {
    const { judge, host } = this.#deps
    const sinceMs = host.clock.now() - own
    // It rounds to an earlier time, which makes the promise weaker.
    return judge.clock.now() - Math.ceil(sinceMs * 1.006) - 1
  }

  #hang(lease: Lease): void {
    const { host, caller, coverage } = this.#deps
    const { name, incarnation, clock } = host
    const key = `kv/ttl/${name}`
    const value = Buffer.from(`ttl ${name}/${incarnation}/${++this.#serial}`)
    const put = { type: 'put', key, value, leaseId: lease.id } as const
    const transaction = { compare: [], success: [put] }
    caller.execute({ type: 'transact', transaction }, clock.now() + CALL_MS, (outcome) => {
      const isRefused = outcome.type === 'result' && outcome.result.type === 'refused'
      if (isRefused) coverage.hit('hung on a lease that was over')
    })
    this.#keep(lease)
  }

  #keep(lease: Lease): void {
    const { clock } = this.#deps.host
    clock.schedule(clock.now() + Math.ceil(lease.ttlMs / 3), () => {
      if (lease.left-- <= 0 || this.#deps.isOver()) return this.#leave(lease)
      this.#keepAlive(lease)
    })
  }

  #keepAlive(lease: Lease): void {
    const { host, caller, judge, coverage } = this.#deps
    const request = { type: 'keep-alive', leaseId: lease.id } as const
    caller.ask(request, host.clock.now() + CALL_MS, (asked) => {
      if (asked?.answer.type !== 'alive') {
        coverage.hit('not kept alive')
        return this.#again()
      }
      coverage.hit('kept alive')
      const sentAt = this.#trueTime(asked.sentAt)
      judge.ttl.alive(asked.group, lease.id, { sentAt, ttlMs: lease.ttlMs })
      this.#keep(lease)
    })
  }

  /** Usually lets the lease expire, and sometimes revokes it. */
  #leave(lease: Lease): void {
    const { host, caller } = this.#deps
    const { clock, random } = host
    if (random.below(4) === 0) {
      caller.execute({ type: 'revoke', leaseId: lease.id }, clock.now() + CALL_MS, () => {})
    }
    this.#again()
  }
}
