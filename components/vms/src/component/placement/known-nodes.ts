import { isReachable, type KnownOffer } from '@mycelium/component'
import { isRevoked } from '@mycelium/identity'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import { gatewaysIn, POLL_INTERVAL_MS } from '@mycelium/lan'
import type { GatewayOffer } from '@mycelium/lan/core'
import type { VmDefinition } from '../definition.ts'
import { imagesOf } from '../images/boot-files.ts'
import type { KnownHost } from './fit-hosts.ts'
import type { HostsOptions, Placement, VmToPlace } from './placement.ts'
import { withLoad } from '../../core/load/machine-load.ts'
import type { LoadSurvey } from '../load/peer-rpc.ts'
import type { VmManagerDeps } from '../context.ts'

/** How long the offer of a newly started gateway or host may take to become known. */
export const OFFER_MS_MAX = 5_000

type Deps = VmManagerDeps & { readonly placement: Placement; readonly loads: LoadSurvey }

/** The other nodes by their roles for VMs, as far as this node knows them. */
export class KnownNodes {
  readonly #deps: Deps
  readonly #stopped: AbortSignal

  constructor(deps: Deps, stopped: AbortSignal) {
    this.#deps = deps
    this.#stopped = stopped
  }

  /** The voters. The list is empty if this node has no replica of the shared state. */
  get voters(): readonly NodeId[] {
    const members = this.#deps.primary.status().view?.members ?? []
    return members.filter(({ role }) => role !== 'learner').map(({ node }) => node)
  }

  /** The reachable gateways. */
  get gateways(): readonly GatewayOffer[] {
    return gatewaysIn((service) => this.offersOf(service))
  }

  /** Returns the reachable nodes' offers for a service. */
  offersOf(service: string): readonly KnownOffer[] {
    return this.#deps.directory.offersOf(service).filter(({ isReached }) => isReached)
  }

  /** The reachable full nodes. */
  get authorities(): readonly NodeId[] {
    const { authorities = [] } = this.#deps.membership.status().network ?? {}
    return authorities.filter((node) => isReachable(this.#deps, node))
  }

  /** Returns true if a node is revoked or locked out, and so gets no checkpoint and no lease. */
  isShutOut(node: NodeId): boolean {
    const { membership } = this.#deps
    return isRevoked(membership, node) || membership.isLockedOut?.(node) === true
  }

  /**
   * Returns the gateways. If there is none, it waits briefly for one that may have just started.
   */
  async findGateways({ signal }: AbortOptions = {}): Promise<readonly GatewayOffer[]> {
    const { clock } = this.#deps
    const end = AbortSignal.any([this.#stopped, ...(signal ? [signal] : [])])
    const until = clock.now() + OFFER_MS_MAX
    while (this.gateways.length === 0 && clock.now() < until && !end.aborted) {
      await pause(POLL_INTERVAL_MS, end, clock)
    }
    end.throwIfAborted()
    return this.gateways
  }

  /**
   * Returns the nodes that host VMs, with their load. It first waits until this node has probed
   * itself and advertised the result.
   */
  async findHosts(
    vm: VmToPlace,
    { signal, ...counted }: AbortOptions & HostsOptions = {},
  ): Promise<readonly KnownHost[]> {
    const { clock, hosting, membership, placement, loads } = this.#deps
    const end = AbortSignal.any([this.#stopped, ...(signal ? [signal] : [])])
    while (!hosting.isKnown && !end.aborted) await pause(POLL_INTERVAL_MS, end, clock)
    const until = clock.now() + OFFER_MS_MAX
    for (;;) {
      end.throwIfAborted()
      const hosts = await placement.hosts(vm, counted)
      const isTold = hosts.some(({ node }) => node === membership.node)
      if (isTold || hosting.abilities === undefined || clock.now() >= until) {
        const reports = await loads.ask()
        return hosts.map((host) => withLoad(host, reports.get(host.node)))
      }
      await pause(POLL_INTERVAL_MS, end, clock)
    }
  }

  /** Returns the nodes to ask for an image. Asking may cost a new link, so the likely are first. */
  imageSources(image: VmDefinition['image'], all: readonly VmDefinition[]): NodeId[] {
    const users = all.filter((vm) => imagesOf(vm).some(({ digest }) => digest === image.digest))
    const peers = new Set(this.#deps.fabric.peers.map(({ peer }) => peer))
    const likely = [...users.flatMap(({ hosts }) => hosts), ...this.authorities]
    return [...new Set([...likely.filter((node) => peers.has(node)), ...peers])]
  }
}
