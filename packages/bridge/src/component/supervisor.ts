import type { Duplex } from 'node:stream'
import {
  acquireLock,
  isFullNode,
  type Lock,
  NotReadyError,
  ReconcileLoop,
} from '@mycelium/component'
import type { AbortOptions, LeaseView, NodeId } from '@mycelium/interface'
import { signalOnly } from '@mycelium/interface/arguments'
import { messageOf } from '@mycelium/interface/errors'
import { withTimeout } from '@mycelium/interface/system'
import type { Context } from './context.ts'
import { Holder, type Report } from './holder.ts'
import { askReport, type HolderRequest, openStream } from './peer-rpc.ts'
import type { BridgeRecord } from './store.ts'
import { StreamAudit } from './stream-audit.ts'

/** The lifetime of a bridge's lease. It is most of the time that a takeover needs. */
const LEASE_TTL_MS = 4_000
/** The delay after a failure to get or to watch the lease. */
const RETRY_MS = 500
/** How often the holder compares its lease record with the state of the bridge. */
const PUBLISH_INTERVAL_MS = 1_000
/** The time limit for opening a stream or getting a report. */
const OPEN_MS_MAX = 20_000
const CAUSE_CHARS_MAX = 300
/** The lease record of a bridge that works. Any other record says why it does not. */
const CONNECTED = 'connected'

/**
 * This node's part in one bridge. It knows the holder of the lease and leads requests there. On a
 * full node, it also competes for the lease and runs the bridge while it has it.
 */
export class Supervisor implements AsyncDisposable {
  readonly #context: Context
  readonly #changed: () => void
  readonly #stopped = new AbortController()
  readonly #streamAudit: StreamAudit
  readonly #loops: Promise<unknown>
  #record: BridgeRecord
  #view: LeaseView | undefined
  #holder: Holder | undefined
  /** Aborts this node's wait for the lease, or its term. */
  #term = new AbortController()
  /** The streams to imports through another node, which end when that node loses the lease. */
  readonly #relayed = new Set<Duplex>()

  constructor(context: Context, record: BridgeRecord, changed: () => void) {
    this.#context = context
    this.#record = record
    this.#changed = changed
    this.#streamAudit = new StreamAudit(context, record.name)
    const { signal } = this.#stopped
    const init = { name: 'bridge', signal, intervalMs: RETRY_MS, failureLevel: 'debug' } as const
    this.#loops = Promise.all([
      new ReconcileLoop(context, init).run(() => this.#watch()),
      new ReconcileLoop(context, init).run(() => this.#compete()),
    ])
  }

  /** The full node that has the lease. Any member can acquire one, so others do not count. */
  get holderNode(): NodeId | undefined {
    const { membership } = this.#context
    if (this.#holder) return membership.node
    const node = this.#view?.holder
    return node && membership.status().network?.authorities.includes(node) ? node : undefined
  }

  /** Why the bridge is not connected, or undefined if it is. */
  get problem(): string | undefined {
    if (this.holderNode === undefined) return 'no full node runs it'
    const text = this.#holder ? stateOf(this.#holder) : new TextDecoder().decode(this.#view?.record)
    return text === CONNECTED ? undefined : text || 'it is starting'
  }

  /** The health of the exports, if this node runs the bridge. */
  get exportHealth(): Report['exports'] {
    return this.#holder?.report.exports ?? []
  }

  update(record: BridgeRecord): void {
    this.#record = record
    if (!this.#mayRun || this.#holder?.fits(record) === false) this.#term.abort()
    else this.#holder?.update(record)
  }

  /** Opens a stream at the holder. With `isHere`, it refuses to go through another node. */
  async open(request: HolderRequest, given: AbortOptions & { isHere?: boolean }): Promise<Duplex> {
    return await this.#limited(given, async (options) => {
      const holder = this.#holder
      if (holder && request.type === 'link') return await holder.dial(request.subject, options)
      if (holder) return await holder.bridge.connect(request.subject, options)
      const node = this.#otherHolder(given.isHere)
      const stream = await openStream(this.#context, node, request, options)
      if (request.type === 'link') return stream // the other side ends it when it is silent
      this.#relayed.add(stream.once('close', () => this.#relayed.delete(stream)))
      return stream
    })
  }

  /** Returns what the holder knows. With `isHere`, it does not ask another node. */
  async report(given: AbortOptions & { isHere?: boolean }): Promise<Report> {
    if (this.#holder) return this.#holder.report
    const node = this.#otherHolder(given.isHere)
    return await askReport(this.#context, node, this.#record.name, signalOnly(given))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort(new NotReadyError(`the bridge ${this.#record.name} has ended`))
    this.#endRelayed()
    await this.#loops
    this.#streamAudit[Symbol.dispose]()
  }

  get #lease(): string {
    return `bridge/${this.#record.id}`
  }

  get #mayRun(): boolean {
    const { membership, workload } = this.#context
    const isFit = isFullNode(this.#context) && workload?.takesWork() !== false
    return isFit && membership.node in this.#record.link.copies
  }

  #otherHolder(isHere = false): NodeId {
    const node = this.holderNode
    if (node !== undefined && node !== this.#context.membership.node && !isHere) return node
    throw new NotReadyError(`no full node runs the bridge ${this.#record.name} now`, {
      fix: 'try again',
    })
  }

  #limited<Result>(
    { signal: given }: AbortOptions,
    work: (options: Required<AbortOptions>) => Promise<Result>,
  ): Promise<Result> {
    const init = { clock: this.#context.clock, ms: OPEN_MS_MAX, ...(given && { signal: given }) }
    return withTimeout(init, (signal) => work({ signal }))
  }

  #endRelayed(): void {
    for (const stream of this.#relayed) stream.destroy(new Error('the bridge has ended there'))
  }

  async #watch(): Promise<void> {
    for await (const view of this.#context.leases.watch(this.#lease, this.#stopped)) {
      if (this.#view?.holder !== view.holder) this.#endRelayed()
      this.#view = view
      this.#changed()
    }
  }

  async #compete(): Promise<void> {
    if (!this.#mayRun) return
    this.#term = new AbortController()
    const signal = AbortSignal.any([this.#stopped.signal, this.#term.signal])
    await using lock = await acquireLock(this.#context, this.#lease, {
      ttlMs: LEASE_TTL_MS,
      signal,
    })
    await this.#hold(lock)
  }

  /** Runs the bridge until the signal of its lock aborts. */
  async #hold(lock: Lock): Promise<void> {
    const { signal } = lock
    const context = this.#context
    // A node that has been cut off must not serve an export that was withdrawn meanwhile.
    const { id } = this.#record
    const record = (await context.store.read({ signal })).find((one) => one.id === id)
    if (!record) return
    const init = { name: 'bridge', signal, intervalMs: PUBLISH_INTERVAL_MS }
    const loop = new ReconcileLoop(context, { ...init, failureLevel: 'debug' })
    const changed = (): void => {
      loop.wake()
      this.#changed()
    }
    await using holder = new Holder({ ...context, streamAudit: this.#streamAudit, changed }, record)
    await holder.bridge.start()
    this.#holder = holder
    try {
      this.update(context.store.find(record.name) ?? record)
      changed()
      let published = ''
      await loop.run(async () => {
        const state = stateOf(holder)
        if (state !== published) await lock.update(Buffer.from(state), { signal })
        published = state
      })
    } finally {
      this.#holder = undefined
    }
  }
}

function stateOf({ bridge: { state, lastError } }: Holder): string {
  if (state === 'connected') return CONNECTED
  const cause = lastError ? messageOf(lastError) : 'the other network has not connected'
  return cause.replace('the bridge is down: ', '').slice(0, CAUSE_CHARS_MAX)
}
