import { type Finding, NotReadyError, ReconcileLoop } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import { storesIn } from './backups/hosted-stores.ts'
import type { Context } from './context.ts'
import { FINDINGS } from './findings.ts'
import { GuestImports } from './guest-imports.ts'
import { Listeners } from './listeners.ts'
import { serveHolder } from './peer-rpc.ts'
import { Supervisors } from './supervisors.ts'
import { stateOf } from './views.ts'

/** How often ports that are taken are tried again, and the guests of a gateway are read. */
const POLL_INTERVAL_MS = 1_000

/** Makes this node do what the records of bridges say. Without a bridge, it has no timer. */
export class Reconciler implements AsyncDisposable {
  readonly supervisors: Supervisors
  readonly #context: Context
  readonly #listeners: Listeners
  readonly #guests: GuestImports
  readonly #loop: ReconcileLoop
  readonly #stopped = new AbortController()
  readonly #ends = new AsyncDisposableStack()
  #passes = 0

  constructor(context: Context) {
    this.#context = context
    this.#loop = new ReconcileLoop(context, {
      name: 'bridges',
      signal: this.#stopped.signal,
      intervalMs: () => (context.store.bridges.length > 0 ? POLL_INTERVAL_MS : Infinity),
    })
    this.supervisors = new Supervisors(context, () => this.#loop.wake())
    this.#listeners = this.#ends.use(new Listeners(context, this.supervisors))
    this.#guests = this.#ends.use(new GuestImports(context, this.supervisors))
    // The bridges stop before the ports through which they tell the other side.
    this.#ends.use(this.supervisors)
  }

  start(): void {
    const [context, { signal }] = [this.#context, this.#stopped]
    const changed = (): void => {
      if (!signal.aborted) this.supervisors.update()
      this.#loop.wake()
    }
    this.#ends.use(context.store.follow(changed))
    const loops = Promise.all([
      serveHolder(context, this.supervisors.service, signal),
      this.#loop.run(() => this.#reconcile()),
    ])
    this.#ends.defer(async () => void (await loops))
  }

  findings({ isPoll }: { readonly isPoll: boolean }): readonly Finding[] {
    const ofMachine = [...this.#listeners.faults, ...this.#guests.faults]
    return [...ofMachine, ...this.#downBridges, ...(isPoll ? [] : this.#failingStores)]
  }

  get #failingStores(): Finding[] {
    return storesIn(this.#context.store.bridges).flatMap(({ bridge, name }) => {
      const why = this.supervisors.problemOf({ bridge, name })
      return why === undefined ? [] : FINDINGS['bridge-store']({ store: name, bridge, why })
    })
  }

  get #downBridges(): Finding[] {
    const { store, clock } = this.#context
    return store.bridges.flatMap((bridge) => {
      const { state, problem, remedy } = stateOf(clock, bridge, this.supervisors.of(bridge.name))
      const why = problem && { message: problem, remedy }
      return state === 'down' && why ? FINDINGS.bridge({ bridge: bridge.name, why }) : []
    })
  }

  /** Waits for a condition, which is checked after each pass. Returns false after `withinMs`. */
  until(
    holds: () => boolean | Promise<boolean>,
    options: AbortOptions & { readonly withinMs: number },
  ): Promise<boolean> {
    return this.#loop.until(holds, options)
  }

  /** Waits until this node's listeners agree with its copy of the records. */
  async settle(options: AbortOptions): Promise<void> {
    // The pass that is running may have read the former records.
    const wanted = this.#passes + 2
    await this.#loop.until(() => {
      this.#loop.wake()
      return this.#passes >= wanted
    }, options)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort(new NotReadyError('the node is stopping'))
    await this.#ends.disposeAsync()
  }

  async #reconcile(): Promise<void> {
    this.#passes++
    this.supervisors.update()
    await this.#listeners.reconcile()
    await this.#guests.reconcile()
  }
}
