import { setTimeout } from 'node:timers/promises'
import type { Alert } from '../../core/alert-count.ts'
import { OutageJudge } from '../../core/outage-judge.ts'
import { type AnnouncedLoss, RowLedger } from '../../core/row-ledger.ts'
import { Child, ownProgram } from '../../demo/child.ts'
import type { LaptopCommand, LaptopEvent } from '../../internal/week-client.ts'
import type { CommandResult } from '../../node-client.ts'
import type { DrillNode } from '../drill-node.ts'
import type { DrillLan, DrillLanDeps } from '../project/lan.ts'
import { DrillFailedError } from '../until.ts'
import type { ClientTarget, Service } from './client.ts'

/**
 * The time from a finding to its alert. It has the default `alertDelaySeconds`, one check of the
 * network before and one after that, and the delivery.
 */
const ALERT_MS_MAX = 60_000 + 2 * 15_000 + 15_000
const VERDICT_INTERVAL_MS = 4_000

export type Verdict = CommandResult<'overview.show'> & { readonly askedAt: number }

/** Watches the client, the verdicts of both machines and the alerts, and applies the rules. */
export class Observer implements AsyncDisposable {
  readonly ledger = new RowLedger()
  readonly judge = new OutageJudge<Service>(ALERT_MS_MAX)
  /** The last verdict of each machine that answers. */
  readonly verdicts = new Map<DrillNode, Verdict>()
  /** Why each service fails, while it does. */
  readonly failures = new Map<Service, string>()
  readonly alerts: Alert[] = []
  readonly #lan: DrillLan
  readonly #deps: DrillLanDeps
  readonly #laptop: Child<LaptopCommand, LaptopEvent>
  readonly #ended = new AbortController()
  #target: ClientTarget | undefined
  #webhookPort: number | undefined
  #reading: Extract<LaptopEvent, { readonly type: 'rows' }> | undefined
  #violation: string | undefined

  constructor(lan: DrillLan, deps: DrillLanDeps) {
    this.#lan = lan
    this.#deps = deps
    const program = { ...ownProgram(), prefix: lan.laptop.prefix }
    this.#laptop = new Child(['week-client'], (event) => this.#take(event), program)
  }

  /** The addresses that the client uses. */
  get addresses(): readonly string[] {
    return this.#target ? [this.#target.database.host, this.#target.site.host] : []
  }

  async webhookUrl(): Promise<string> {
    await this.wait(() => (this.#webhookPort ? undefined : this.#laptop.complaint), 'the webhook')
    return `http://${this.#lan.laptop.address}:${this.#webhookPort}/`
  }

  /** Starts the client and the observation, or gives the client other addresses. */
  use(target: ClientTarget): void {
    // The loops reject only when the drill ends.
    if (this.#target === undefined)
      for (const node of this.#lan.nodes) this.#followVerdict(node).catch(() => {})
    this.#target = target
    this.#laptop.tell({ type: 'use', target })
  }

  /** Waits like {@link Formation.wait}, but rejects as soon as the second rule is broken. */
  async wait(
    check: () => string | undefined | Promise<string | undefined>,
    what: string,
    timeoutMs?: number,
  ): Promise<void> {
    const look = async (): Promise<string | undefined> => {
      if (this.#violation !== undefined) throw new DrillFailedError(`rule 2: ${this.#violation}`)
      return await check()
    }
    await this.#lan.formation.wait(look, what, timeoutMs)
  }

  /** Reads all rows back, and returns how many are gone as announced. Rejects if others are. */
  async auditRows(loss?: AnnouncedLoss): Promise<number> {
    this.#reading = undefined
    this.#laptop.tell({ type: 'read-rows' })
    await this.wait(() => (this.#reading ? undefined : 'no answer'), 'reading the rows')
    const { rows, at } = this.#reading!
    const { dropped, lost } = this.ledger.audit(new Set(rows), at, loss)
    if (lost[0] === undefined) return dropped
    const time = (ms: number): string => new Date(ms).toISOString()
    const said = loss ? `only of those since ${time(loss.since)}` : 'of no loss'
    throw new DrillFailedError(
      `rule 1: ${lost.length} rows are lost, the first of ${time(lost[0].at)}; ` +
        `the owner was told ${said}`,
    )
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#ended.abort()
    await this.#laptop.stop()
  }

  #take(event: LaptopEvent): void {
    switch (event.type) {
      case 'listening':
        this.#webhookPort = event.port
        return
      case 'rows':
        this.#reading = event
        return
      case 'row':
        this.ledger.acknowledge(event.row, event.at)
        return this.#served('PostgreSQL', event.at)
      case 'page':
        return this.#served('HTTPS', event.at)
      case 'failure':
        if (!this.failures.has(event.service))
          this.#deps.note(`  client: ${event.service} fails: ${event.why}`)
        this.failures.set(event.service, event.why)
        this.#violation ??= this.judge.failed(event.service, event.triedAt)
        return
      case 'alert':
        this.alerts.push(event.alert)
        this.judge.alerted(event.alert.id, event.alert.state)
        return this.#deps.note(`  alert: ${event.alert.title}`)
    }
  }

  #served(service: Service, at: number): void {
    if (this.failures.delete(service)) this.#deps.note(`  client: ${service} works`)
    this.judge.served(service, at)
  }

  async #followVerdict(node: DrillNode): Promise<never> {
    for (;;) {
      const askedAt = Date.now()
      const overview = await node.command('overview.show', {}).catch(() => undefined)
      if (overview === undefined) this.verdicts.delete(node)
      else {
        const { verdict, level } = overview
        // Numbers such as a percentage change all the time.
        const shapeOf = (text = ''): string => text.replaceAll(/\b\d+ (?=%|s\b)/g, '')
        const known = [...this.verdicts.values()].map((one) => shapeOf(one.verdict))
        if (!known.includes(shapeOf(verdict))) this.#deps.note(`  ${node.name}: ${verdict}`)
        this.verdicts.set(node, { ...overview, askedAt })
        const sample = { askedAt, observer: node.name, isWell: level === 'well' }
        this.#violation ??= this.judge.judge(sample)
      }
      if (this.verdicts.size === 0) this.judge.blackedOut()
      await setTimeout(VERDICT_INTERVAL_MS, undefined, { signal: this.#ended.signal })
    }
  }
}
