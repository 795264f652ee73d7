import {
  type Finding,
  isFullNode,
  type NodeContext,
  ReconcileLoop,
  requireFullNode,
} from '@mycelium/component'
import { jsonCodec, SignedRecordStore } from '@mycelium/component/records'
import type { AbortOptions, LeaseView } from '@mycelium/interface'
import type { PrimaryState } from '@mycelium/spores/component'
import * as z from 'zod'
import { type KnownAddress, nounOf, unaccepted, withHeld } from '../../core/known-addresses.ts'
import { type LanPlan, slotOf } from '../../core/plan.ts'
import { statusIn } from '../network-address/describe.ts'
import {
  ALLOCATION_KEY,
  allocationStore,
  NETWORK_ADDRESS,
  VPN_ADDRESS,
} from '../network-address/store.ts'
import { FINDINGS } from './findings.ts'
import { leaseNameOf } from './gateway-state.ts'
import { SlotAddresses } from './slot-addresses.ts'
import { StoredPlan } from './store.ts'

/** The record is not part of the LAN plan, from which older releases would drop it. */
const KEY = 'placement/house/known-addresses'
const RETRY_MS = 1_000
const OWN_ADDRESSES = [
  { owner: "the network's own address (that of the page)", key: NETWORK_ADDRESS.key },
  { owner: VPN_ADDRESS.noun, key: VPN_ADDRESS.key },
]

const entry = z.looseObject({ owner: z.string(), accepted: z.string(), address: z.string() })
const schema = z.looseObject({ addresses: z.array(entry) })

type Known = readonly KnownAddress[]
type Deps = NodeContext & PrimaryState

/**
 * Notices that an address which clients use has changed. Every full node compares the leases of the
 * virtual IPs with one record in the shared state. So it does not matter which gateway held the old
 * address, or whether any machine has run since.
 */
export class AddressChanges implements AsyncDisposable {
  readonly #deps: Deps
  readonly #records: SignedRecordStore<{ readonly addresses: Known }>
  readonly #allocations: ReturnType<typeof allocationStore>
  readonly #plans: StoredPlan
  readonly #leases: SlotAddresses
  readonly #loop: ReconcileLoop
  readonly #stopped = new AbortController()
  readonly #ends = new AsyncDisposableStack()
  #plan: LanPlan = { publications: [] }
  #known: Known = []

  constructor(deps: Deps) {
    this.#deps = deps
    this.#records = new SignedRecordStore(deps, {
      codec: jsonCodec<{ readonly addresses: Known }>(schema),
    })
    this.#allocations = allocationStore(deps)
    this.#plans = new StoredPlan(deps)
    this.#leases = this.#ends.use(new SlotAddresses(deps, () => this.#loop.wake()))
    this.#loop = new ReconcileLoop(deps, {
      name: 'changes of addresses',
      intervalMs: Infinity,
      retryMs: RETRY_MS,
      failureLevel: 'debug',
      signal: this.#stopped.signal,
    })
  }

  start(): void {
    const wake = (): void => this.#loop.wake()
    this.#ends.use(this.#records.follow({ key: KEY }, () => this.#report()))
    this.#ends.use(this.#allocations.follow({ prefix: ALLOCATION_KEY }, wake))
    this.#ends.use(
      this.#plans.follow(({ plan }) => {
        this.#plan = plan
        wake()
      }),
    )
    // A fact may make this node a full node.
    this.#deps.membership.addEventListener('fact', wake, { signal: this.#stopped.signal })
    const running = this.#loop.run(() => this.#reconcile())
    this.#ends.defer(() => running)
  }

  get findings(): readonly Finding[] {
    return unaccepted(this.#known).map(({ owner, accepted: before, address }) =>
      FINDINGS['address-changed']({
        ...{ noun: nounOf(owner), before, address, startsWithWord: true },
        change: `${owner}/${address}`,
      }),
    )
  }

  /** Accepts all changes, and returns the new addresses. */
  async accept(options: AbortOptions): Promise<{ addresses: string[] }> {
    requireFullNode(this.#deps, 'accept addresses')
    let changes: Known = []
    await this.#change((known) => {
      changes = unaccepted(known)
      return known.map((one) => ({ ...one, accepted: one.address }))
    }, options)
    return { addresses: [...new Set(changes.map(({ address }) => address))] }
  }

  /** Forgets the address of a VM that is no longer published, so that its next one is no change. */
  async forget(vm: string, options: AbortOptions): Promise<void> {
    await this.#change((known) => known.filter(({ owner }) => owner !== vm), options)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort(new Error('the node stops'))
    await this.#ends.disposeAsync()
  }

  async #reconcile(): Promise<void> {
    const { leases } = this.#deps
    const slots = isFullNode(this.#deps) ? this.#slotsIn(this.#plan) : []
    this.#leases.follow(slots.map(({ slot }) => slot))
    const known = new Map(this.#known.map(({ owner, address }) => [owner, address]))
    const isKnown = ({ owner, slot }: (typeof slots)[number]): boolean => {
      const held = addressIn(slot, this.#leases.leaseOf(slot))
      return !held || known.get(owner) === held
    }
    if (slots.every(isKnown)) return
    const options = { signal: this.#stopped.signal }
    // What this node follows may lag, and must not replace a newer address.
    await this.#change(async (known) => {
      const { plan } = await this.#plans.read(options)
      const held = this.#slotsIn(plan).map(async ({ owner, slot }) => {
        return [owner, addressIn(slot, await leases.read(leaseNameOf(slot), options))] as const
      })
      return withHeld(known, new Map(await Promise.all(held)))
    }, options)
  }

  #slotsIn(plan: LanPlan): { readonly owner: string; readonly slot: string }[] {
    if (plan.usesOwnAddresses) return []
    const { cached } = this.#allocations
    return [
      ...plan.publications.map((one) => ({ owner: one.vm, slot: slotOf(one) })),
      ...OWN_ADDRESSES.map(({ owner, key }) => ({ owner, slot: cached.get(key)?.value.slot })),
    ].flatMap(({ owner, slot }) => (slot === undefined ? [] : { owner, slot }))
  }

  async #change(by: (known: Known) => Known | Promise<Known>, options: AbortOptions) {
    await this.#records.update(
      KEY,
      async (now = { addresses: [] }) => {
        const addresses = await by(now.addresses)
        const isUnchanged = JSON.stringify(addresses) === JSON.stringify(now.addresses)
        return { value: addresses.length > 0 ? { ...now, addresses } : undefined, isUnchanged }
      },
      options,
    )
  }

  /** All full nodes report a change, so that its event does not die with the one that wrote it. */
  #report(): void {
    const earlier = new Map(this.#known.map(({ owner, address }) => [owner, address]))
    const { value, at } = this.#records.cached.get(KEY) ?? {}
    this.#known = value?.addresses ?? []
    this.#loop.wake()
    for (const { owner, accepted, address } of isFullNode(this.#deps) ? this.#known : []) {
      const before = earlier.get(owner) ?? address
      if (before === address) continue
      const noun = nounOf(owner).replace(/^the/, 'The')
      this.#deps.history?.record({
        type: 'address.changed',
        subject: owner,
        occurrence: String(at),
        message: `${noun} has changed from ${before} to ${address}.`,
        isTrouble: address !== accepted,
      })
    }
  }
}

/** Returns the virtual IP that is held. A gateway that only forwards its own ports holds none. */
function addressIn(slot: string, lease: LeaseView | undefined): string | undefined {
  const status = lease?.holder && statusIn({ slot, lease })
  return status && !status.whyPorts ? status.address : undefined
}
