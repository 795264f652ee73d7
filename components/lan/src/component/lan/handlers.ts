import { randomBytes } from 'node:crypto'
import {
  findEarlierMember,
  type Handlers,
  type InputOf,
  NotReadyError,
  type ResultOf,
  UsageError,
} from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import { signalOnly } from '@mycelium/interface/arguments'
import { FORMER_VMS_MAX, VMS_PREFIX } from '../../constants.ts'
import {
  formatRange,
  type LanPlan,
  NAME_ROUTER,
  parseRange,
  poolsOf,
  type Publication,
  type Refusal,
  restored,
  type Server,
  slotOf,
  type PublishRequest,
  without,
  withPublication,
} from '../../core/plan.ts'
import { networkNameOf } from '../../core/mdns.ts'
import { type Allocation, settingOf, usableSlot } from '../../core/network-address.ts'
import { withRange } from '../../core/range-change.ts'
import { parsePorts } from '../../core/ports.ts'
import {
  entriesOf,
  parseNames,
  ROUTER_REQUEST,
  routerOf,
  routesOf,
  type RoutingChange,
  sharersOf,
  splicedPortClashIn,
  withoutDeleted,
  withRouting,
} from '../../core/routes.ts'
import { isSameNetwork, parseIpv4Interface } from '../../core/ipv4.ts'
import { describeDevices } from '../devices/describe.ts'
import { checkPrivate } from '../gateway/check-private.ts'
import { olderGateways } from '../gateway/gateway-limits.ts'
import type { NetworkedVm } from '../../core/networked-vm.ts'
import { describeAddress } from '../network-address/describe.ts'
import { ALLOCATION_KEY, allocationStore, VPN_ADDRESS } from '../network-address/store.ts'
import type { AddressChanges } from './address-changes.ts'
import type { LAN_COMMANDS } from './commands.ts'
import {
  byNameOnly,
  describePublication,
  describeShared,
  type Found,
  silenceNote,
} from './describe.ts'
import { Holders, type HoldersDeps } from './holders.ts'
import { linksTo } from './link.ts'
import { gatewaysWithout, leaseNameOf, unansweredAt } from './gateway-state.ts'
import { subnetsInUse } from './subnets-in-use.ts'
import { type DatedPlan, isLarge, type StoredPlan } from './store.ts'

const UNDO_MS_MAX = 10_000
const KEY_BYTES = 32
/** The first version that knows `lan range own`. Earlier ones drop it when they write the plan. */
const OWN_SINCE = '0.2.0'

type Commands = typeof LAN_COMMANDS
type Input<Name extends keyof Commands> = InputOf<Commands[Name]>
type Result<Name extends keyof Commands> = Promise<ResultOf<Commands[Name]>>

interface LanHandlersDeps extends HoldersDeps {
  readonly stored: StoredPlan
  readonly changes: AddressChanges
  /** Aborts when the node stops. */
  readonly stopped: AbortSignal
}

/** A publication that needs an address, with the other changes that belong to it. */
interface Placement {
  readonly wish: PublishRequest
  /** Returns the plan to which the publication is added. */
  prepare(plan: LanPlan): LanPlan | Refusal
  /** Takes back both changes. `earlier` is the plan from before them. */
  undo(plan: LanPlan, earlier: LanPlan): LanPlan | Refusal
}

interface Placed {
  readonly plan: LanPlan
  readonly publication: Publication
  readonly found: Found
}

/** Returns the handlers of the commands that publish VMs on the LAN. */
export function lanHandlers(deps: LanHandlersDeps): Handlers<Commands> {
  const lan = new LanCommands(deps)
  const ask = <Answer>(options: AbortOptions, work: () => Promise<Answer>): Promise<Answer> =>
    deps.askState(async () => {
      await deps.vms.untilKnown(options)
      return await work()
    })
  return {
    'house.list': (_, options) => ask(options, () => lan.list(options)),
    'house.range': (input, options) => ask(options, () => lan.setRange(input, options)),
    'house.accept': (_, options) => deps.askState(() => deps.changes.accept(options)),
    'house.publish': (input, options) => ask(options, () => lan.publish(input, options)),
    'house.unpublish': (input, options) => ask(options, () => lan.unpublish(input, options)),
    'house.route': (input, options) => ask(options, () => lan.route(input, options)),
    'house.reserve-shared': (input, options) => ask(options, () => lan.reserve(input, options)),
  }
}

/**
 * Implements the commands on any node. They change the plan, and read the gateways' results from
 * the leases.
 */
class LanCommands {
  readonly #deps: LanHandlersDeps
  readonly #stored: StoredPlan
  readonly #holders: Holders

  constructor(deps: LanHandlersDeps) {
    this.#deps = deps
    this.#stored = deps.stored
    this.#holders = new Holders(deps)
  }

  async list(options: AbortOptions): Result<'house.list'> {
    const { plan: stored } = await this.#stored.read(options)
    const plan = await this.#living(stored, options)
    const sorted = without(plan, NAME_ROUTER).publications.toSorted(byVm)
    const vms = await Promise.all(
      sorted.map(async (one) => {
        const published = describePublication(one, await this.#holders.find(plan, one, options))
        return routesOf(plan).some(({ vm }) => vm === one.vm) ? byNameOnly(published) : published
      }),
    )
    const [pool] = poolsOf(plan)
    const own = await this.#networkAddress(stored, options)
    const devices = await describeDevices(this.#deps, options)
    return {
      ...(pool && { range: formatRange(pool) }),
      vms,
      ...(devices.length > 0 && { devices }),
      ...(await this.#shared(plan, options)),
      ...own,
      ...(await this.#vpnAddress(stored, options)),
      subnets: subnetsInUse(this.#deps),
    }
  }

  async #shared(
    plan: LanPlan,
    options: AbortOptions,
  ): Promise<Pick<ResultOf<Commands['house.list']>, 'shared' | 'routes'>> {
    const router = routerOf(plan)
    if (router === undefined) return {}
    return {
      shared: describeShared(plan, router, await this.#holders.find(plan, router, options)),
      routes: routesOf(plan)
        .toSorted(byVm)
        .map(({ vm, names, isPublic }) => ({ vm, names: [...names], isPublic })),
    }
  }

  async #allocation(options: AbortOptions): Promise<Allocation | undefined> {
    return (await allocationStore(this.#deps).read(ALLOCATION_KEY, options))?.value
  }

  async #networkAddress(
    plan: LanPlan,
    options: AbortOptions,
  ): Promise<Pick<ResultOf<Commands['house.list']>, 'network'>> {
    const { leases, membership } = this.#deps
    const allocation = settingOf(plan) && (await this.#allocation(options))
    if (allocation === undefined) return {}
    const slot = usableSlot(plan, allocation)
    const lease = slot ? await leases.read(leaseNameOf(slot), signalOnly(options)) : undefined
    const name = networkNameOf(membership.status().network?.name ?? '')
    const status = describeAddress(this.#deps, { plan, slot, lease })
    const lack = silenceNote(status.address, unansweredAt(this.#deps.directory, status.address))
    const { remedy: _, ...shown } = status
    return { network: { name, ...shown, ...(lack && { lack }) } }
  }

  async #vpnAddress(
    stored: LanPlan,
    options: AbortOptions,
  ): Promise<Pick<ResultOf<Commands['house.list']>, 'vpnAddress' | 'vpnNote'>> {
    const { key, dhcpSlot } = VPN_ADDRESS
    const plan = { ...stored, dhcpSlot }
    const slot = usableSlot(plan, (await allocationStore(this.#deps).read(key, options))?.value)
    if (slot === undefined) return {}
    const lease = await this.#deps.leases.read(leaseNameOf(slot), signalOnly(options))
    const { address } = describeAddress(this.#deps, { plan, slot, lease }, VPN_ADDRESS)
    const vpnNote = silenceNote(address, unansweredAt(this.#deps.directory, address))
    return { vpnAddress: address, ...(vpnNote && { vpnNote }) }
  }

  async setRange(
    { range: text }: Input<'house.range'>,
    options: AbortOptions,
  ): Result<'house.range'> {
    const range =
      text === 'none' ? undefined : text === 'dhcp' || text === 'own' ? text : parseRange(text)
    if (typeof range === 'object' && 'problem' in range) throw new UsageError(range.problem)
    if (range === 'dhcp' && this.#deps.isDev) {
      throw new UsageError('a dev network asks no DHCP server', {
        remedy: 'start a node without --dev',
      })
    }
    const [old] = range === 'own' ? gatewaysWithout(this.#deps.directory, 'own') : []
    if (old !== undefined) throw tooOld(`the gateway ${old} is too old for lan range own`)
    await this.#change((plan) => withRange(plan, range), options)
    if (!range) return { isHere: false }
    const earlierNode = range === 'own' ? findEarlierMember(this.#deps, OWN_SINCE) : undefined
    return {
      range: formatRange(range),
      isHere: linksTo(range).length > 0,
      ...(earlierNode && { earlierNode }),
    }
  }

  async publish(
    { vm, ports: texts, isShared, outgoing: given }: Input<'house.publish'>,
    options: AbortOptions,
  ): Result<'house.publish'> {
    const ports = texts.map((text) => {
      const parsed = parsePorts(text)
      if (typeof parsed === 'string') throw new UsageError(`-p ${JSON.stringify(text)}: ${parsed}`)
      return parsed
    })
    const definition = await this.#networked(vm, options)
    checkPrivate(
      definition,
      ports.filter(({ protocol }) => protocol === 'tcp'),
    )
    const outgoing = given ?? (await this.#outgoingOf(definition, options))
    if (ports.length + outgoing.length === 0) throw new UsageError('name at least one port')
    if (outgoing.length > 0) this.#checkGateways(definition)
    const wish = { vm, id: definition.id, isShared, ports, ...(outgoing[0] && { outgoing }) }
    const placement: Placement = {
      wish,
      prepare: (plan) => (isShared ? this.#whyNotShared(plan, definition) : undefined) ?? plan,
      undo: (plan, earlier) => {
        const before = publicationOf(earlier, vm)
        return restored(without(plan, vm), before?.id === wish.id ? before : undefined)
      },
    }
    const { publication, found } = await this.#place(placement, options)
    return describePublication(publication, found)
  }

  async route(
    { vm, names: texts, isPublic }: Input<'house.route'>,
    options: AbortOptions,
  ): Result<'house.route'> {
    const names = parseNames(texts)
    if ('problem' in names) throw new UsageError(names.problem)
    const none = { vm, id: '', names: [], isPublic }
    if (names.length === 0) return await this.#reduceRouting({ route: none }, options)
    const definition = await this.#networked(vm, options)
    const route = { vm, id: definition.id, names, isPublic }
    const steps: Omit<Placement, 'wish'> = {
      prepare: (plan) => this.#whyNotShared(plan, definition) ?? routed(plan, { route }),
      undo: (plan, earlier) => {
        const before = routesOf(earlier).find((one) => one.vm === vm) ?? none
        // A failure never opens names again that the caller wanted to close.
        return routed(plan, { route: { ...before, isPublic: before.isPublic && isPublic } })
      },
    }
    return await this.#placeRouter(steps, options)
  }

  async reserve(
    { isReserved }: Input<'house.reserve-shared'>,
    options: AbortOptions,
  ): Result<'house.reserve-shared'> {
    if (!isReserved) return await this.#reduceRouting({ isReserved }, options)
    const steps: Omit<Placement, 'wish'> = {
      prepare: (plan) => routed(plan, { isReserved }),
      undo: (plan, { routing }) => routed(plan, { isReserved: routing?.isReserved ?? false }),
    }
    return await this.#placeRouter(steps, options)
  }

  /** Makes a change that needs no address, and so waits for no gateway. */
  async #reduceRouting(change: RoutingChange, options: AbortOptions): Result<'house.route'> {
    if ((await this.#stored.read(options)).plan.routing === undefined) return {}
    const { plan } = await this.#change((before) => routed(before, change), options)
    const address = (await this.#shared(plan, options)).shared?.address
    return address ? { address } : {}
  }

  async #placeRouter(steps: Omit<Placement, 'wish'>, options: AbortOptions): Result<'house.route'> {
    // Such a gateway could not read the plan any more, and would drop all its addresses.
    const [old] = gatewaysWithout(this.#deps.directory, 'names')
    if (old !== undefined) throw tooOld(`the gateway ${old} is too old to route names`)
    const undo: Placement['undo'] = (plan, earlier) =>
      plan.routing ? steps.undo(plan, earlier) : plan
    const placement = { ...steps, undo, wish: ROUTER_REQUEST }
    const { plan, publication, found } = await this.#place(placement, options)
    const { address } = describeShared(plan, publication, found)
    return address ? { address } : {}
  }

  async #networked(vm: string, options: AbortOptions): Promise<NetworkedVm> {
    const definition = await this.#deps.vms.definitions.find(vm, options)
    if (definition === undefined) throw new UsageError(`there is no VM ${vm}`)
    if (definition.network === undefined) throw new UsageError(`${vm} was made without a network`)
    return definition
  }

  async #outgoingOf({ name, id }: NetworkedVm, options: AbortOptions): Promise<readonly Server[]> {
    const before = publicationOf((await this.#stored.read(options)).plan, name)
    return before?.id === id ? (before.outgoing ?? []) : []
  }

  /** Refuses outgoing routes if a gateway would send the same frames untranslated. */
  #checkGateways({ name, gateways }: NetworkedVm): void {
    const old = gatewaysWithout(this.#deps.directory, 'outgoing').find((one) =>
      gateways.includes(one),
    )
    if (old !== undefined) throw tooOld(`the gateway ${old} of ${name} is too old to reach shares`)
  }

  async unpublish(
    { vm }: Input<'house.unpublish'>,
    options: AbortOptions,
  ): Result<'house.unpublish'> {
    const unknown = { problem: `${vm} is not published: mycelium lan lists what is` }
    await this.#change((plan) => (publicationOf(plan, vm) ? without(plan, vm) : unknown), options)
    await this.#deps.changes.forget(vm, options)
    return { vm }
  }

  /** Tries addresses until one is free. If none is, the change is undone. */
  async #place(placement: Placement, options: AbortOptions): Promise<Placed> {
    const { wish } = placement
    const signal = AbortSignal.any([
      this.#deps.stopped,
      ...(options.signal ? [options.signal] : []),
    ])
    const { plan: earlier } = await this.#stored.read({ signal })
    const before = publicationOf(earlier, wish.vm)
    const conflicts = new Map<string, string>()
    // A VM to which DHCP gives no address moves to the static range, if that is the setting now.
    if (before?.isLeased && !(await this.#holders.find(earlier, before, { signal })).dhcp?.lease)
      conflicts.set(slotOf(before) ?? '', 'no device')
    const allocation = await this.#allocation({ signal })
    const ofVpn = await allocationStore(this.#deps).read(VPN_ADDRESS.key, { signal })
    if (ofVpn) conflicts.set(ofVpn.value.slot, 'the VPN')
    const change = (plan: LanPlan): LanPlan | Refusal => {
      const prepared = placement.prepare(plan)
      if ('problem' in prepared) return prepared
      const after = withPublication(prepared, wish, conflicts, allocation?.slot)
      return 'problem' in after ? after : (splicedPortClashIn(after) ?? after)
    }
    let written = await this.#change(change, { signal })
    try {
      for (;;) {
        const publication: Publication = publicationOf(written.plan, wish.vm) ?? wish
        const found = await this.#holders.untilFollowed(written, publication, signal)
        const stranger = found.status?.stranger
        if (stranger === undefined) return { plan: written.plan, publication, found }
        conflicts.set(publication.address ?? '', stranger)
        written = await this.#change(change, { signal })
      }
    } catch (error) {
      const undo = (plan: LanPlan): LanPlan | Refusal => placement.undo(plan, earlier)
      await this.#change(undo, { signal: AbortSignal.timeout(UNDO_MS_MAX) })
      throw error
    }
  }

  /**
   * Refuses a shared address across subnets, because one gateway must serve all VMs that share it.
   */
  #whyNotShared(plan: LanPlan, { name, network }: NetworkedVm): Refusal | undefined {
    const vm = sharersOf(plan).find((one) => one !== name) ?? ''
    const both = [network, this.#deps.vms.definitions.get(vm)?.network]
    const [own, other] = both.map((one) => parseIpv4Interface(one?.address ?? ''))
    if (!own || !other || isSameNetwork(own, other)) return undefined
    return { problem: `${name} cannot share an address with ${vm}, which has other gateways` }
  }

  async #change(
    change: (plan: LanPlan) => LanPlan | Refusal,
    options: AbortOptions,
  ): Promise<DatedPlan> {
    return await this.#stored.change(async (before) => {
      const plan = change(await this.#living(before, options))
      // Such a gateway could not read the plan any more, and would drop all its addresses.
      const [old] = olderGateways(this.#deps.directory, { forGood: true })
      if (old === undefined || 'problem' in plan || isLarge(before) || !isLarge(plan)) return plan
      const limit = `${FORMER_VMS_MAX} publications, or 64 KiB of ports and names`
      throw tooOld(`the gateway ${old} is too old for more than ${limit}`)
    }, options)
  }

  /**
   * Returns the plan without deleted VMs. A VM whose definition this release cannot read still
   * counts.
   */
  async #living(plan: LanPlan, options: AbortOptions): Promise<LanPlan> {
    const { vms, state } = this.#deps
    const entries = entriesOf(plan)
    const lives = await Promise.all(
      entries.map(async ({ vm, id }) => {
        const definition = await vms.definitions.find(vm, options)
        return definition
          ? definition.id === id
          : (await state.get(VMS_PREFIX + vm, signalOnly(options))) !== undefined
      }),
    )
    return withoutDeleted(plan, (one) => lives[entries.indexOf(one)] === false)
  }
}

function tooOld(message: string): NotReadyError {
  return new NotReadyError(message, { fix: 'update that node' })
}

function routed(plan: LanPlan, change: RoutingChange): LanPlan | Refusal {
  return withRouting(plan, change, randomBytes(KEY_BYTES).toString('base64url'))
}

function byVm(one: { readonly vm: string }, other: { readonly vm: string }): number {
  return one.vm < other.vm ? -1 : 1
}

function publicationOf({ publications }: LanPlan, name: string): Publication | undefined {
  return publications.find(({ vm }) => vm === name)
}
