import { type Offer, ReconcileLoop } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import { settingOf } from '../../core/network-address.ts'
import type { LanPlan } from '../../core/plan.ts'
import { StoredPlan } from '../lan/store.ts'
import type { AddressDeps, AddressUser } from './candidate.ts'
import { type AddressStatus, lacking } from './describe.ts'
import type { AddressReconciler } from './reconciler.ts'
import { type AddressKind, allocationStore } from './store.ts'

/** How often interfaces and drains are checked. Changes of records and leases act at once. */
const POLL_INTERVAL_MS = 1_000
const IN_DEV = lacking('a dev network takes no address on the LAN', 'start a node without --dev')
const ON_OWN_ADDRESSES = lacking(
  'with lan range own, there are no virtual IPs',
  "use a full node's own address",
)
const NO_RANGE = lacking(
  'no addresses of the LAN are reserved',
  'mycelium lan range dhcp, or choose some outside ' +
    'the DHCP range, as in mycelium lan range 192.168.1.240-249',
)

/** An address on the LAN that leads to a full node. Without a range, it only follows the plan. */
export class OwnAddress implements AsyncDisposable {
  readonly #deps: AddressDeps & { readonly kind: AddressKind; readonly user: AddressUser }
  readonly #ends = new AsyncDisposableStack()
  readonly #stop = new AbortController()
  readonly #loop: ReconcileLoop
  #plan: LanPlan = { publications: [] }
  #reconciler: AddressReconciler | undefined

  constructor(deps: AddressDeps, kind: AddressKind, user: AddressUser) {
    this.#deps = { ...deps, kind, user }
    this.#loop = new ReconcileLoop(deps, {
      name: kind.noun,
      intervalMs: () => (settingOf(this.#plan) ? POLL_INTERVAL_MS : Infinity),
      failureLevel: 'debug',
      signal: this.#stop.signal,
    })
  }

  start(): void {
    if (this.#deps.isDev) return
    const following = new StoredPlan(this.#deps).follow(({ plan }) => {
      this.#plan = plan
      this.#loop.wake()
    })
    this.#ends.use(following)
    const running = this.#loop.run(() => this.#reconcile())
    this.#ends.defer(() => running.then(() => this.#reconciler?.[Symbol.asyncDispose]()))
  }

  /** The offers that the user's component must announce. */
  get offers(): readonly Offer[] {
    return this.#reconciler?.offers ?? []
  }

  get status(): AddressStatus {
    const status = settingOf(this.#plan) && this.#reconciler?.describe(this.#plan)
    const why = this.#plan.usesOwnAddresses ? ON_OWN_ADDRESSES : NO_RANGE
    return status ?? (this.#deps.isDev ? IN_DEV : why)
  }

  /** Asks the user again at once. */
  wake(): void {
    this.#loop.wake()
  }

  /** Ends the pause that follows a release. Call it when the user begins to serve. */
  allowAllocation(): void {
    this.#reconciler?.allowAllocation()
    this.wake()
  }

  /** Gives the address back to the range or the DHCP server. */
  async release(options: AbortOptions): Promise<void> {
    const deps = this.#deps
    const remove = (before: unknown) => ({ value: undefined, isUnchanged: !before })
    await deps.askState(() => allocationStore(deps).update(deps.kind.key, remove, options))
    await this.#reconciler?.returnDhcpLease(options)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort(new Error('the node stops'))
    await this.#ends.disposeAsync()
  }

  async #reconcile(): Promise<void> {
    if (this.#reconciler === undefined && settingOf(this.#plan)) {
      const { AddressReconciler } = await import('./reconciler.ts')
      const deps = { ...this.#deps, loop: this.#loop, stopped: this.#stop.signal }
      this.#reconciler = new AddressReconciler(deps)
    }
    await this.#reconciler?.reconcile(this.#plan)
  }
}
