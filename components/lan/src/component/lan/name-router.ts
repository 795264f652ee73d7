import type { Socket } from 'node:net'
import type { NodeContext } from '@mycelium/component'
import type { PeerChannelDeps } from '@mycelium/component/peers'
import {
  HELLO_MS,
  HELLO_PIECES_MAX,
  localTest,
  readServerName,
  type Scheme,
} from '@mycelium/gateway'
import { SPLICED_PORTS } from '@mycelium/interface'
import { parseIpv4 } from '@mycelium/interface/ipv4'
import { type LanPlan, NAME_ROUTER, type Route } from '../../core/plan.ts'
import { HTTP_PORT, httpOwnerOf, HTTPS_PORT } from '../../core/routes.ts'
import { hostOf, type NetworkedVm } from '../../core/networked-vm.ts'
import type { ServiceGateway } from '../gateway/service-gateway.ts'
import type { Relay } from './relays.ts'
import { SpliceTables } from './splice-tables.ts'

export interface Routed extends Route {
  readonly definition: NetworkedVm
}

type Deps = Pick<NodeContext, 'clock'> & PeerChannelDeps

/** A gateway's routing by name at the shared address: by splicing, or else by relays. */
export class NameRouter implements AsyncDisposable {
  readonly #deps: Deps
  readonly #gateway: ServiceGateway
  #routed: readonly Routed[] = []
  #hasHttp = false
  #tables: SpliceTables | undefined

  constructor(deps: Deps, gateway: ServiceGateway) {
    this.#deps = deps
    this.#gateway = gateway
  }

  /** Replaces the names, and the shared address as this gateway knows it. */
  route(plan: LanPlan, routed: readonly Routed[], address: string): void {
    this.#routed = routed
    this.#hasHttp = httpOwnerOf(plan) === undefined
    this.#gateway.names.routed = new Map(routed.map(({ vm, names }) => [vm, names]))
    this.#gateway.splice(
      plan.routing && {
        address,
        key: plan.routing.key,
        guestPorts: this.#hasHttp ? SPLICED_PORTS : { https: SPLICED_PORTS.https },
        guests: routed.flatMap(({ names, isPublic, definition: { network } }) =>
          network ? { ...network, names, isPublic } : [],
        ),
      },
    )
  }

  /** Keeps the table of connections complete. Call it a few times a second. */
  async reconcile(routed: readonly Routed[]): Promise<void> {
    const here = routed.filter(({ vm }) => this.#gateway.serves(vm))
    if (here.length === 0) return await this[Symbol.asyncDispose]()
    const gateways = here.flatMap(({ definition }) => definition.gateways)
    this.#tables ??= new SpliceTables(this.#deps, this.#gateway.virtualIps.splicing)
    this.#tables.reconcile(
      gateways.filter((node) => node !== this.#deps.membership.node),
      here.flatMap(({ vm }) => (this.#gateway.reaches(vm) ? vm : [])),
    )
  }

  /**
   * Returns the relays of a gateway that cannot hold the shared address.
   * @param machine - its own address on the LAN, such as `192.168.1.20/24`
   */
  relaysAt(machine: string): readonly Relay[] {
    if (this.#routed.length === 0) return []
    const relayOf = (scheme: Scheme, own: number): Relay => ({
      vm: NAME_ROUTER,
      protocol: 'tcp',
      address: hostOf(machine),
      own,
      to: undefined,
      dial: async (client) => {
        const isLocal = localTest(machine)(parseIpv4(client.remoteAddress ?? '') ?? -1)
        const name = await this.#peekName(scheme, client)
        const route = this.#routed.find(({ names }) => names.some((one) => one === name))
        if (route === undefined || !(route.isPublic || isLocal)) return undefined
        return this.#gateway.dial(route.vm, SPLICED_PORTS[scheme])
      },
    })
    return [relayOf('https', HTTPS_PORT), ...(this.#hasHttp ? [relayOf('http', HTTP_PORT)] : [])]
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#tables?.[Symbol.asyncDispose]()
    this.#tables = undefined
  }

  /** Reads until the client has named a server, and puts the bytes back. */
  #peekName(scheme: Scheme, client: Socket): Promise<string | undefined> {
    const { clock } = this.#deps
    const pieces: Buffer[] = []
    return new Promise((resolve) => {
      const finish = (name: string | undefined): void => {
        cancel()
        client.pause().off('data', take).off('end', fail).off('close', fail)
        resolve(name)
      }
      const fail = (): void => finish(undefined)
      const take = (piece: Buffer): void => {
        pieces.push(piece)
        const bytes = Buffer.concat(pieces)
        const found = readServerName(scheme, bytes)
        if (found === 'incomplete' && pieces.length < HELLO_PIECES_MAX) return
        finish(typeof found === 'object' ? found.name : undefined)
        client.unshift(bytes)
      }
      const cancel = clock.schedule(clock.now() + HELLO_MS, fail)
      client.on('data', take).on('end', fail).on('close', fail)
    })
  }
}
