/** The I/O shell around a machine's {@link MemoryLedger}, which also relays its guests' claims. */
import { type Finding, isReachable } from '@mycelium/component'
import { measureMemory } from '@mycelium/fabric'
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import { Alarm } from '@mycelium/interface/system'
import type { MemoryClaim, MemoryGrant } from '../../core/memory/memory-claims.ts'
import { type GuestUse, type LedgerGuest, MemoryLedger } from '../../core/memory/memory-ledger.ts'
import { isCold, isElastic } from '../../core/memory/vm-memory.ts'
import type { HostState } from '../../host-protocol/host-wire.ts'
import type { VmDefinition } from '../definition.ts'
import { FINDINGS } from '../findings.ts'
import { measureGuest } from '../load/reporter.ts'
import type { VmManagerDeps } from '../context.ts'
import type { Placement } from '../placement/placement.ts'
import type { LocalHosts } from './local-hosts.ts'
import { memoryDetails } from '../offer/memory-needs.ts'
import { shieldFromOomKiller } from '../../oom-score.ts'
import { CLAIMS, REVIEWS } from './memory-rpc.ts'

const MEBIBYTE = 2 ** 20
/** How often the machine's free memory is read while it has guests. */
const CHECK_MS = 5_000
/** How soon a change is followed by a check, and how old a measurement may be for a claim. */
const SOON_MS = 250
/** The guests are measured again once the machine's free memory has changed by this much. */
const DRIFT_MEBIBYTES = 32

export class LocalGrants implements Disposable {
  readonly #deps: VmManagerDeps
  readonly #hosts: LocalHosts
  readonly #placement: Pick<Placement, 'withNeed'>
  readonly #ledger: MemoryLedger
  readonly #served: readonly Disposable[]
  /** The VMs in the ledger. */
  #vms: readonly VmDefinition[] = []
  #latest: readonly VmDefinition[] = []
  /** The ids of the VMs whose host processes were running before this daemon. */
  #inherited: ReadonlySet<string> | undefined
  #surveyed: Promise<void> | undefined
  #guests: { availableMebibytes: number; uses: ReadonlyMap<string, GuestUse> } | undefined
  #measuredAt: MonotonicMs = -Infinity
  readonly #alarm: Alarm

  constructor(deps: VmManagerDeps, hosts: LocalHosts, placement: Pick<Placement, 'withNeed'>) {
    this.#placement = placement
    this.#deps = deps
    this.#hosts = hosts
    this.#alarm = new Alarm(() => this.#check(), deps.clock)
    this.#ledger = new MemoryLedger(deps.membership.node)
    this.#served = [
      CLAIMS.serve(deps, ({ id, claim }, { from }) => ({ grant: this.#grant(id, claim, from) })),
      REVIEWS.serve(deps, ({ ids }) => {
        for (const { id, name } of this.#vms) {
          if (ids.includes(id)) hosts.get(name)?.tell({ type: 'review-memory' })
        }
        return {}
      }),
    ]
  }

  get faults(): readonly Finding[] {
    const ofGuests = this.#hosts.states.flatMap(([vm, { memory }]) =>
      memory === undefined ? [] : FINDINGS[`memory-${memory}`]({ vm }),
    )
    return [...(this.#ledger.isShort ? [FINDINGS['memory-short']()] : []), ...ofGuests]
  }

  /** Takes all VMs at each pass of the reconciler, before that starts a host process. */
  reconcile(all: readonly VmDefinition[]): void {
    this.#latest = all
    this.#surveyed ??= this.#findInherited(all)
    const inherited = this.#inherited
    if (inherited === undefined) return
    const { node } = this.#deps.membership
    const vms = all.filter(
      ({ name, hosts, isStopped }) =>
        (hosts.includes(node) && !isStopped) || this.#hosts.get(name) !== undefined,
    )
    const isSame = vms.length === this.#vms.length && vms.every((vm) => this.#vms.includes(vm))
    this.#inherited = new Set(vms.flatMap(({ id }) => (inherited.has(id) ? id : [])))
    this.#vms = vms
    this.#setGuests()
    if (isSame) return
    if (vms.length > 0) shieldFromOomKiller('daemon')
    this.#checkIn(SOON_MS)
  }

  /**
   * Sends a claim of a guest that runs here to all hosts that keep its memory. A cold guest asks
   * only this one, so that its boot never waits for a host that has failed. Never rejects.
   */
  async relay(name: string, claim: MemoryClaim): Promise<[NodeId, MemoryGrant][]> {
    await this.#surveyed
    const vm = this.#vms.find((one) => one.name === name)
    if (vm === undefined) return []
    const answers = this.#reachableHosts(vm).map(async (node): Promise<[NodeId, MemoryGrant][]> => {
      // The guest asks again if an answer is missing.
      const answer = await CLAIMS.ask(this.#deps, node, { id: vm.id, claim }).catch(() => undefined)
      return answer?.grant ? [[node, answer.grant]] : []
    })
    return (await Promise.all(answers)).flat()
  }

  /** Returns true if a guest that waits here has a grant with which it can boot. */
  keepsMemoryFor(name: string): boolean {
    return this.#vms.some((vm) => vm.name === name && this.#ledger.hasGrant(vm.id))
  }

  [Symbol.dispose](): void {
    this.#alarm[Symbol.dispose]()
    for (const one of this.#served) one[Symbol.dispose]()
  }

  async #findInherited(all: readonly VmDefinition[]): Promise<void> {
    const found = all
      .filter((vm) => isElastic(vm))
      .map(async ({ id, name }) => ((await this.#hosts.isRunning(name)) ? [id] : []))
    this.#inherited = new Set((await Promise.all(found)).flat())
    this.reconcile(this.#latest)
  }

  #setGuests(): void {
    const guests = this.#vms.map((vm): LedgerGuest => {
      const state = this.#hosts.get(vm.name)?.state
      return {
        ...(vm.hasColdCeiling ? this.#placement.withNeed(vm) : vm),
        id: vm.id,
        role: state?.role === 'active' ? 'active' : 'backup',
        isInherited: this.#inherited?.has(vm.id) === true,
        isWaiting: state && isWaiting(state),
      }
    })
    this.#ledger.setGuests(guests)
  }

  #reachableHosts(vm: VmDefinition): NodeId[] {
    const others = isCold(vm) ? [] : vm.hosts.filter((node) => isReachable(this.#deps, node))
    return [...new Set([this.#deps.membership.node, ...others])]
  }

  #grant(id: string, claim: MemoryClaim, from: NodeId): MemoryGrant | undefined {
    const { clock, membership } = this.#deps
    const isHost = this.#vms.some((vm) => vm.id === id && vm.hosts.includes(from))
    if (!isHost && from !== membership.node) return undefined
    this.#setGuests()
    if (clock.now() >= this.#measuredAt + SOON_MS) this.#measure()
    this.#checkIn(SOON_MS)
    return this.#ledger.claim(id, claim)
  }

  #checkIn(ms: number): void {
    this.#alarm.advance(this.#deps.clock.now() + ms)
  }

  #check(): void {
    this.#setGuests()
    this.#measure()
    const needs = this.#vms.flatMap((vm) => {
      const needed = isElastic(vm) ? this.#ledger.neededBy(vm.id) : undefined
      return needed === undefined ? [] : [[vm.name, needed] as const]
    })
    const waiting = this.#hosts.states.flatMap(([vm, { memory }]) =>
      memory === 'awaited' ? vm : [],
    )
    const memory = memoryDetails(new Map(needs), this.#ledger.isShort, waiting)
    this.#deps.hosting.advertise({ memory })
    const outdated = this.#ledger.outdated()
    const vms = this.#vms.filter(({ id }) => outdated.includes(id))
    for (const node of new Set(vms.flatMap((vm) => this.#reachableHosts(vm)))) {
      // The next check repeats the request.
      REVIEWS.ask(this.#deps, node, { ids: outdated }).catch(() => {})
    }
    if (this.#vms.length > 0) this.#checkIn(CHECK_MS)
  }

  #measure(): void {
    this.#measuredAt = this.#deps.clock.now()
    const { totalBytes, availableBytes } = measureMemory()
    const availableMebibytes = availableBytes / MEBIBYTE
    const drift = Math.abs(availableMebibytes - (this.#guests?.availableMebibytes ?? Infinity))
    if (this.#guests === undefined || drift >= DRIFT_MEBIBYTES || !this.#isEachMeasured()) {
      const uses = this.#vms.flatMap(({ id, name }) => {
        const host = this.#hosts.get(name)
        return host?.pid === undefined ? [] : [[id, measureGuest(host)] as const]
      })
      this.#guests = { availableMebibytes, uses: new Map(uses) }
    }
    const { uses: guests, ...machine } = this.#guests
    this.#ledger.measured({ ...machine, memoryMebibytes: totalBytes / MEBIBYTE, guests })
  }

  #isEachMeasured(): boolean {
    return this.#vms.every(({ id }) => this.#guests?.uses.has(id))
  }
}

/** Returns whether a host process lacks the lease, or undefined if it has not said so yet. */
function isWaiting({ role, isBooting }: HostState): boolean | undefined {
  if (role === 'starting') return undefined
  return role === 'ended' || (role === 'backup' && isBooting !== true)
}
