import type { NodeContext } from '@mycelium/component'
import type { BridgeEvents } from '../bridge-types.ts'
import { AuditBudget } from '../core/audit-budget.ts'

/** How long the streams beyond the budget are added up before their sums are written. */
const SUMMARY_MS = 60_000

interface Sums {
  streams: number
  refusals: number
  sentBytes: number
  receivedBytes: number
}

/**
 * Writes the streams of one bridge to the audit log. Each direction has a budget of its own, and
 * so have refusals. What exceeds a budget is written as sums.
 */
export class StreamAudit implements Disposable {
  readonly #deps: Pick<NodeContext, 'audit' | 'clock'>
  readonly #bridge: string
  readonly #budgets = { in: new AuditBudget(), out: new AuditBudget(), refused: new AuditBudget() }
  /** The open streams whose beginning is in the log. */
  readonly #audited = new Set<string>()
  #summary: { readonly sums: Sums; readonly cancel: () => void } | undefined

  constructor(deps: Pick<NodeContext, 'audit' | 'clock'>, bridge: string) {
    this.#deps = deps
    this.#bridge = bridge
  }

  opened({ id, name, direction }: BridgeEvents['opened']): void {
    if (this.#budgets[direction].take(this.#deps.clock.now())) {
      this.#audited.add(`${direction} ${id}`)
      this.#append('opened', { stream: id, export: name, direction })
    } else this.#sums.streams++
  }

  closed(event: BridgeEvents['closed']): void {
    const { id, name, direction, sentBytes, receivedBytes } = event
    if (this.#audited.delete(`${direction} ${id}`)) {
      this.#append('closed', {
        ...{ stream: id, export: name, direction, sentBytes, receivedBytes },
        durationMs: Math.round(event.durationMs),
        end: event.isComplete ? 'complete' : 'reset',
      })
    } else {
      this.#sums.sentBytes += sentBytes
      this.#sums.receivedBytes += receivedBytes
    }
  }

  refused({ id, name, why, count }: BridgeEvents['refused']): void {
    if (this.#budgets.refused.take(this.#deps.clock.now()))
      this.#append('refused', { stream: id, export: name, why, count })
    else this.#sums.refusals += count
  }

  /** Writes the pending sums. */
  [Symbol.dispose](): void {
    if (!this.#summary) return
    this.#summary.cancel()
    this.#append('summary', { ...this.#summary.sums })
    this.#summary = undefined
  }

  get #sums(): Sums {
    const { clock } = this.#deps
    this.#summary ??= {
      sums: { streams: 0, refusals: 0, sentBytes: 0, receivedBytes: 0 },
      cancel: clock.schedule(clock.now() + SUMMARY_MS, () => this[Symbol.dispose]()),
    }
    return this.#summary.sums
  }

  #append(what: string, detail: Readonly<Record<string, string | number>>): void {
    this.#deps.audit.append({
      event: `bridge:${what}`,
      detail: { bridge: this.#bridge, ...detail },
    })
  }
}
