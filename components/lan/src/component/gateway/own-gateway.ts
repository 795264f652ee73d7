import { hash } from 'node:crypto'
import { NotReadyError } from '@mycelium/component'
import { hasPasst } from '@mycelium/gateway'
import type { Defaulted, NodeId } from '@mycelium/interface'
import type { MirrorDeps } from '@mycelium/interface/mirror'
import { Serial } from '@mycelium/interface/serial'
import { withClock } from '@mycelium/interface/system'
import {
  firstOf,
  formatIpv4Interface,
  type Ipv4Interface,
  parseIpv4Interface,
} from '../../core/ipv4.ts'
import type { GatewayOffer } from '../../core/plan-vm-network.ts'
import type { NetworkedVm } from '../../core/networked-vm.ts'
import { claimOf, freeNetworksHere } from './dev-gateway.ts'
import { FirstPlan } from '../lan/first-plan.ts'
import { ServiceGateway, type ServiceGatewayDeps } from './service-gateway.ts'
import { checkWay } from './uplink.ts'

/** The prefix length of an automatic subnet. VMs use its lower half and gateways its upper half. */
const PREFIX_LENGTH = 16
const HALF = 2 ** 15
/** The delay before a gateway that failed to open is retried. passt may be installed by then. */
const RETRY_MS = 10_000

export interface OwnGatewayDeps extends ServiceGatewayDeps, Omit<MirrorDeps, 'logger'> {
  readonly self: NodeId
}

/**
 * Opens this node's gateway, either from its configuration or automatically for VMs with
 * `opensGateways`.
 */
export class OwnGateway<Vm extends NetworkedVm = NetworkedVm> implements AsyncDisposable {
  readonly #deps: OwnGatewayDeps
  readonly #segmentationOffload: boolean
  readonly #ends = new AsyncDisposableStack()
  readonly #serial = new Serial()
  readonly #listeners = new Set<(gateway: ServiceGateway<Vm>) => void>()
  #tryAt = 0
  #problem = ''
  gateway: ServiceGateway<Vm> | undefined
  firstPlan: FirstPlan | undefined

  constructor(
    deps: Defaulted<OwnGatewayDeps>,
    { gatewayOffload }: { readonly gatewayOffload: boolean },
  ) {
    this.#segmentationOffload = gatewayOffload
    this.#deps = withClock(deps)
  }

  /**
   * Calls `listener` as soon as the gateway is open.
   * @returns a function that unsubscribes
   */
  whenOpen(listener: (gateway: ServiceGateway<Vm>) => void): () => void {
    if (this.gateway) listener(this.gateway)
    else this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  /** Opens the gateway. Rejects with the errors of the {@link ServiceGateway} constructor. */
  async open(init: { readonly address: string; readonly isAutomatic?: boolean }): Promise<void> {
    const gateway = this.#ends.use(
      new ServiceGateway<Vm>(this.#deps, {
        ...init,
        self: this.#deps.self,
        segmentationOffload: this.#segmentationOffload,
      }),
    )
    this.firstPlan = this.#ends.use(new FirstPlan(this.#deps))
    await gateway.start()
    this.gateway = gateway
    for (const listener of this.#listeners) listener(gateway)
  }

  /**
   * Returns what {@link volunteer} would offer, without opening anything. Throws the same errors.
   */
  plan(all: readonly NetworkedVm[]): GatewayOffer {
    if (this.gateway) return this.gateway.asOffered
    checkWay()
    const [network] = networksFor(all)
    if (network === undefined) throw noNetwork()
    const address = this.#addressIn(network)
    return { node: this.#deps.self, address, isAutomatic: true, lacksPasst: !hasPasst() }
  }

  /**
   * Makes this node a gateway if it is not one yet. Rejects with `ERR_NODE_NOT_READY` and a remedy.
   */
  async volunteer(all: readonly Vm[]): Promise<GatewayOffer> {
    return await this.#serial.run(async () => {
      for (const network of this.gateway || this.#ends.disposed ? [] : networksFor(all)) {
        if (await this.#openIn(network)) break
      }
      if (this.gateway === undefined) throw noNetwork()
      return this.gateway.asOffered
    })
  }

  /** @returns false if another node on this machine uses that subnet */
  async #openIn(network: Ipv4Interface): Promise<boolean> {
    // Use the same lock name as a dev network, which may want this subnet too.
    const release = await claimOf(
      formatIpv4Interface({ host: firstOf(network) + 1, prefixLength: 24 }),
    )
    if (release === undefined) return false
    await using claim = new AsyncDisposableStack()
    claim.defer(release)
    await this.open({ address: formatIpv4Interface(this.#addressIn(network)), isAutomatic: true })
    this.#ends.use(claim.move())
    return true
  }

  /**
   * Updates the served VMs, and opens an automatic gateway if a VM needs one.
   * @param offers - the offers of all reachable gateways
   */
  reconcile(all: readonly Vm[], offers: readonly GatewayOffer[]): void {
    const { clock, logger, self } = this.#deps
    if (this.firstPlan?.isAwaited() === false) this.gateway?.serve(all, offers)
    if (this.gateway || clock.now() < this.#tryAt) return
    const ours = all.filter(
      ({ opensGateways, hosts, gateways }) =>
        opensGateways && [...hosts, ...gateways].includes(self),
    )
    if (ours.length === 0) return
    this.#tryAt = clock.now() + RETRY_MS
    this.volunteer(ours).catch((error: unknown) => {
      const why = (error as Error).message
      if (why !== this.#problem) logger.log('warn', 'gateway cannot serve VMs', { why })
      this.#problem = why
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#serial.run(() => this.#ends.disposeAsync())
  }

  /** Derives this gateway's address from the node id, so that it is stable without coordination. */
  #addressIn(network: Ipv4Interface): Ipv4Interface {
    const index = hash('sha256', this.#deps.self, 'buffer').readUInt32BE() % (HALF - 1)
    return { host: firstOf(network) + HALF + index, prefixLength: PREFIX_LENGTH }
  }
}

/**
 * Returns the subnet of the VMs with `opensGateways` if there are any, or else the free subnets.
 */
export function networksFor(all: readonly NetworkedVm[]): readonly Ipv4Interface[] {
  const used = parseIpv4Interface(
    all.find(({ opensGateways }) => opensGateways)?.network?.address ?? '',
  )
  return used ? [used] : freeNetworksHere(PREFIX_LENGTH)
}

function noNetwork(): NotReadyError {
  return new NotReadyError('the network for VMs is in use on this machine', {
    fix: 'choose one with mycelium up --gateway 10.77.0.1/24',
  })
}
