import {
  isDrained,
  isFullNode,
  isReachable,
  type Offer,
  type ReconcileLoop,
} from '@mycelium/component'
import type { SignedRecordStore } from '@mycelium/component/records'
import { whyNoListeningVirtualIp } from '@mycelium/gateway'
import type { AbortOptions, MonotonicMs, NodeId } from '@mycelium/interface'
import { VMS_PREFIX } from '../../constants.ts'
import { CutOff } from '../../core/cut-off.ts'
import {
  type Allocation,
  freeSlots,
  type OwnPlan,
  reallocated,
  settingOf,
  usableSlot,
  yieldsTo,
} from '../../core/network-address.ts'
import type { LanPlan, Pool } from '../../core/plan.ts'
import { entriesOf, withoutDeleted } from '../../core/routes.ts'
import { hostOf } from '../../core/networked-vm.ts'
import { bestLink, type ChosenLink, linksTo } from '../lan/link.ts'
import { SlotAddresses } from '../lan/slot-addresses.ts'
import { StoredPlan } from '../lan/store.ts'
import { Candidate, type CandidateDeps, type CandidateInit } from './candidate.ts'
import { type AddressStatus, describeAddress, statusIn } from './describe.ts'
import { type AddressKind, ALLOCATION_KEY, allocationStore, VPN_ADDRESS } from './store.ts'

/** How long after a release no address is allocated, so that all nodes can stop serving. */
const RELEASED_MS = 30_000
/** How long a release tries to return a DHCP lease. After that it is left to expire. */
const RETURN_MS_MAX = 5_000
/** How often a full range is searched for the addresses of deleted VMs. */
const PRUNE_INTERVAL_MS = 10_000

interface Deps extends CandidateDeps {
  readonly kind: AddressKind
  readonly loop: Pick<ReconcileLoop, 'wake' | 'until'>
  readonly stopped: AbortSignal
}

/** Allocates an address, follows its lease, and decides whether this node competes. */
export class AddressReconciler implements AsyncDisposable {
  readonly #deps: Deps
  readonly #store: SignedRecordStore<Allocation>
  readonly #following: AsyncDisposable
  readonly #leases: SlotAddresses
  readonly #cutOff = new CutOff()
  #chosen: ChosenLink = { links: [] }
  #candidate: Candidate | undefined
  #allocatesFrom: MonotonicMs = 0
  #returnsUntil: MonotonicMs = 0
  #prunesAt: MonotonicMs = 0
  offers: readonly Offer[] = []

  constructor(deps: Deps) {
    this.#deps = deps
    this.#store = allocationStore(deps)
    this.#leases = new SlotAddresses(deps, () => deps.loop.wake())
    this.#following = this.#store.follow({ prefix: ALLOCATION_KEY }, ({ key }) => {
      if (key === deps.kind.key)
        this.#allocatesFrom = this.#allocation ? 0 : deps.clock.now() + RELEASED_MS
      deps.loop.wake()
    })
  }

  get #allocation(): Allocation | undefined {
    return this.#store.cached.get(this.#deps.kind.key)?.value
  }

  get #hasDhcpLease(): boolean {
    const slot = this.#deps.kind.dhcpSlot
    return statusIn({ slot, lease: this.#leases.leaseOf(slot) })?.dhcp?.lease !== undefined
  }

  describe(stored: LanPlan): AddressStatus {
    const plan = this.#ownPlan(stored)
    const slot = usableSlot(plan, this.#allocation)
    const followed = this.#leases.leaseOf(slot ?? '')
    // The followed lease names a dead holder until another node takes it.
    const isDead = followed?.holder && !isReachable(this.#deps, followed.holder)
    const lease = isDead ? { record: followed.record } : followed
    return describeAddress(this.#deps, { plan, slot, lease }, this.#deps.kind)
  }

  /** Ends the pause that follows a release. */
  allowAllocation(): void {
    this.#allocatesFrom = 0
  }

  /**
   * Waits until the released address is back at the DHCP server, if it came from there. Only a
   * holder can return it, so this node becomes one for a moment if all have stopped serving.
   */
  async returnDhcpLease(options: AbortOptions): Promise<void> {
    const { clock, loop } = this.#deps
    this.#returnsUntil = clock.now() + RETURN_MS_MAX
    loop.wake()
    await loop.until(() => !this.#hasDhcpLease, { ...options, withinMs: RETURN_MS_MAX })
  }

  async reconcile(stored: LanPlan): Promise<void> {
    const { clock, user, kind } = this.#deps
    const plan = this.#ownPlan(stored)
    const pool = settingOf(plan)
    const slot = usableSlot(plan, this.#allocation)
    this.#leases.follow(pool === 'dhcp' ? [kind.dhcpSlot] : slot ? [slot] : [])
    const serves = pool !== undefined && user.isServing() && isFullNode(this.#deps)
    const returns = !slot && clock.now() < this.#returnsUntil && this.#hasDhcpLease
    const why =
      pool && (serves || returns) ? (this.#chooseLink(pool) ?? user.whyNot?.()) : undefined
    const unreached = this.#cutOff.note(user.unreached?.() ?? [], clock.now())
    const details = { ...(why && { why: [why] }), unreached: [`${unreached.length}`] }
    this.offers = serves ? [{ service: kind.service, details }] : []
    let wanted: CandidateInit | undefined
    if (serves && slot && !why && !this.#yields(unreached)) wanted = this.#initFor(slot)
    if (returns && !this.#candidate?.isHolder) wanted = this.#initFor(kind.dhcpSlot)
    if (JSON.stringify(wanted) !== JSON.stringify(this.#candidate?.init)) {
      const isKept = this.#candidate?.init.slot === slot
      await this.#candidate?.stop(isKept ? 'handed over' : 'unpublished')
      this.#candidate = wanted && new Candidate(this.#deps, wanted)
    }
    this.#candidate?.updatePorts()
    if (serves && clock.now() >= this.#allocatesFrom) await this.#allocate(plan, slot)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#candidate?.stop('handed over')
    await Promise.all(
      [this.#leases, this.#following].map(async (one) => await one[Symbol.asyncDispose]()),
    )
  }

  /** The two addresses avoid each other. If both have chosen one slot, the VPN keeps it. */
  #ownPlan(plan: LanPlan): OwnPlan {
    const { kind } = this.#deps
    const [, other] = [...this.#store.cached].find(([key]) => key !== kind.key) ?? []
    const keeps = kind === VPN_ADDRESS && other?.value.slot === this.#allocation?.slot
    return { ...plan, dhcpSlot: kind.dhcpSlot, avoided: keeps ? undefined : other?.value.slot }
  }

  /** @returns why this node cannot hold an address of the pool, if it cannot */
  #chooseLink(pool: Pool): string | undefined {
    const links = linksTo(pool)
    if (JSON.stringify(links) !== JSON.stringify(this.#chosen.links))
      this.#chosen = bestLink(links, whyNoListeningVirtualIp)
    if (this.#chosen.link) return this.#chosen.why
    return `it is not on a LAN ${pool === 'dhcp' ? 'with private addresses' : 'with that range'}`
  }

  #initFor(slot: string): CandidateInit | undefined {
    const { links, link, why } = this.#chosen
    if (link === undefined || why !== undefined) return undefined
    const isOwn = links.some(({ address }) => hostOf(address) === slot)
    return { slot, link, isOwn, names: this.#deps.user.names?.() ?? [] }
  }

  /** Returns true if a node that reaches more VMs, or is not drained, can hold the address. */
  #yields(unreached: readonly string[]): boolean {
    const { directory, membership, workload, kind } = this.#deps
    const fitnessOf = (node: NodeId, count: number) => ({
      unreached: count,
      isDrained: isDrained(workload?.drainOf?.(node)),
    })
    const own = fitnessOf(membership.node, unreached.filter((vm) => this.#cutOff.isLong(vm)).length)
    return directory
      .offersOf(kind.service)
      .filter(
        ({ node, isReached, details }) =>
          node !== membership.node && isReached && !details?.['why'],
      )
      .some(({ node, details }) =>
        yieldsTo(own, fitnessOf(node, Number(details?.['unreached'] ?? 0))),
      )
  }

  /** Removes deleted VMs from the plan, which otherwise keeps them until its next change. */
  async #prune(known: LanPlan): Promise<void> {
    const { clock, state, stopped: signal } = this.#deps
    if (clock.now() < this.#prunesAt) return
    this.#prunesAt = clock.now() + PRUNE_INTERVAL_MS
    const deleted = new Set<string>()
    for (const { vm, id } of entriesOf(known))
      if ((await state.get(VMS_PREFIX + vm, { signal })) === undefined) deleted.add(id)
    if (deleted.size === 0) return
    const pruned = async (plan: LanPlan): Promise<LanPlan> =>
      withoutDeleted(plan, ({ id }) => deleted.has(id))
    await new StoredPlan(this.#deps).change(pruned, { signal })
  }

  async #allocate(plan: OwnPlan, slot: string | undefined): Promise<void> {
    if (freeSlots(plan).length === 0) return await this.#prune(plan)
    const lease = this.#leases.leaseOf(slot ?? '')
    const conflict = lease?.holder && statusIn({ slot, lease })?.stranger ? slot : undefined
    const known = this.#allocation
    if (reallocated(plan, known, conflict) === undefined) return
    const options = { signal: this.#deps.stopped }
    // The followed records may lag, so the decision is made again with the current ones.
    const decide = async (before: Allocation | undefined) => {
      const { plan: current } = await new StoredPlan(this.#deps).read(options)
      const value = reallocated(this.#ownPlan(current), before, conflict)
      return { value, isUnchanged: value === undefined || before?.slot !== known?.slot }
    }
    await this.#store.update(this.#deps.kind.key, decide, options)
  }
}
