import { codeOf, NotReadyError } from '@mycelium/component'
import { DHCP_UNANSWERED_MS, endOfDhcpLease } from '@mycelium/gateway'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { signalOnly } from '@mycelium/interface/arguments'
import { pause } from '@mycelium/interface/system'
import { GATEWAY_SERVICE } from '../../constants.ts'
import { DHCP_REMEDY } from '../../core/findings.ts'
import {
  formatRange,
  type LanPlan,
  NAME_ROUTER,
  type Pool,
  poolOf,
  type Publication,
  slotOf,
} from '../../core/plan.ts'
import { sharersOf } from '../../core/routes.ts'
import type { Found } from './describe.ts'
import {
  gatewaysWith,
  leaseNameOf,
  ownAddressesOf,
  statusCodec,
  unansweredAt,
} from './gateway-state.ts'
import { type LanDeps, namesIn, type Publisher } from './publisher.ts'
import type { DatedPlan } from './store.ts'
import { POLL_INTERVAL_MS } from '../settling-loop.ts'

/** How long gateways may show no progress in taking one address. */
const PUBLISH_MS_MAX = 60_000

export interface HoldersDeps extends LanDeps {
  /** Returns the publisher of this node, which only a gateway has. */
  readonly publisher: () => Publisher | undefined
}

/** Reads from the leases what the holders of virtual IPs have made of the plan. */
export class Holders {
  readonly #deps: HoldersDeps

  constructor(deps: HoldersDeps) {
    this.#deps = deps
  }

  /** Waits until a holder serves the publication, or has found another device at its address. */
  async untilFollowed(
    { plan, at }: DatedPlan,
    publication: Publication,
    signal: AbortSignal,
  ): Promise<Found> {
    const { clock, directory } = this.#deps
    const { vm } = publication
    const pool = poolOf(plan, publication)
    const patientUntil = clock.now() + DHCP_UNANSWERED_MS
    const holders = new Set<string>()
    for (
      let until = clock.now() + PUBLISH_MS_MAX;
      clock.now() < until;
      await pause(POLL_INTERVAL_MS, signal, clock)
    ) {
      signal.throwIfAborted()
      const publisher = this.#deps.publisher()
      if (publisher && publisher.planAt < at) continue
      const found = await this.find(plan, publication, { signal }).catch((error: unknown) => {
        if (codeOf(error) !== 'ERR_LEASE_UNAVAILABLE') throw error
      })
      if (!found) continue
      const gateways = this.#gatewaysOf(plan, publication)
      // An address can be reserved before the first VM has opened any gateway.
      if (pool === undefined || (vm === NAME_ROUTER && gateways?.length === 0)) return found
      const { holder, status } = found
      // On a busy machine, the holder may need most of the time just to get its lease.
      if (holder && !holders.has(holder)) until = clock.now() + PUBLISH_MS_MAX
      if (holder) holders.add(holder)
      if (status && status.planAt >= at && (status.address ?? status.stranger)) return found
      const { lease, unansweredOn } = found.dhcp ?? {}
      if (unansweredOn && !lease && clock.now() >= patientUntil) {
        const message = `no DHCP server on ${unansweredOn} of its gateway gives ${vm} an address`
        throw new NotReadyError(message, { fix: DHCP_REMEDY })
      }
      const outside = gatewaysWith(directory, pool, 'none')
      if (gateways?.every((node) => outside.includes(node))) throw notOnLan(vm, pool)
    }
    const server = pool === 'dhcp' ? 'that a DHCP server answers, and ' : ''
    throw new NotReadyError(`no gateway has taken an address for ${vm}`, {
      fix: `check ${server}that its gateways are connected and up to date: mycelium status`,
    })
  }

  async find(plan: LanPlan, publication: Publication, options: AbortOptions): Promise<Found> {
    const { clock, leases, directory, vms } = this.#deps
    const { vm } = publication
    const gateways = this.#gatewaysOf(plan, publication) ?? []
    const { isStopped = false } = vms.definitions.get(vm) ?? {}
    const known = {
      names: namesIn(this.#deps, vm),
      isStopped,
      localProblem: this.#deps.publisher()?.problems.get(vm),
    }
    const [slot, pool] = [slotOf(publication), poolOf(plan, publication)]
    if (slot === undefined || pool === undefined) return { ...known, able: [] }
    const lease = leaseNameOf(slot)
    const { holder, record } = await leases.read(lease, signalOnly(options))
    const stored = statusCodec.decode(record, lease)
    const status = holder && stored
    const leased = stored?.dhcp?.lease
    const hasEnded = leased && endOfDhcpLease(leased) <= clock.unixMs()
    const dhcp = hasEnded ? { ...stored.dhcp, lease: undefined } : stored?.dhcp
    const able = gatewaysWith(
      directory,
      pool,
      status?.whyPorts || plan.usesOwnAddresses ? 'ports' : 'address',
    ).filter((node) => gateways.includes(node))
    if (plan.usesOwnAddresses)
      return { ...known, holder, status, able, own: ownAddressesOf(directory, able) }
    const unanswered = unansweredAt(directory, status?.address)
    return { ...known, holder, status, dhcp, able, unanswered }
  }

  /** Returns the gateways that may hold the address. Any gateway may hold one that no VM uses. */
  #gatewaysOf(plan: LanPlan, { vm }: Publication): readonly NodeId[] | undefined {
    const { directory, vms } = this.#deps
    if (vm !== NAME_ROUTER) return vms.definitions.get(vm)?.gateways
    const sharers = sharersOf(plan)
    if (sharers.length === 0)
      return directory.offersOf(GATEWAY_SERVICE).flatMap((one) => (one.isReached ? one.node : []))
    const all = sharers.flatMap((one) => vms.definitions.get(one)?.gateways ?? [])
    return all.length > 0 ? all : undefined
  }
}

function notOnLan(vm: string, pool: Pool): NotReadyError {
  if (pool === 'own') return new NotReadyError(`no gateway of ${vm} has an IPv4 address`)
  const lan =
    pool === 'dhcp' ? 'with private addresses' : `that contains all of ${formatRange(pool)}`
  return new NotReadyError(`no gateway of ${vm} is on a LAN ${lan}`, {
    fix:
      'reserve addresses of their LAN; `ip address` on a gateway shows its subnet. ' +
      'On rented servers: mycelium lan range own',
  })
}
