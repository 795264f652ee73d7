import type { Finding } from '@mycelium/component'
import type { BridgeAddress } from '../addresses.ts'
import type { Context } from './context.ts'
import { FINDINGS } from './findings.ts'
import { Forwarder } from './forwarder.ts'
import { isGuest } from './guests.ts'
import type { ImportName, Supervisors } from './supervisors.ts'

/** How long a redirect outlasts its import, so that the resets of its connections reach guests. */
const LINGER_MS = 10_000

type Gateway = NonNullable<Context['vms']['own']['gateway']>

/** An import as one gateway serves it. */
interface Route {
  readonly imported: ImportName
  /** The address and port to which its name leads. They are the same at all gateways. */
  readonly target: BridgeAddress
  /** The addresses of the guests that may use it, by name. */
  readonly guests: ReadonlyMap<string, string>
}

/** Returns the name at which projects reach an import. */
export const internalNameOf = ({ bridge, name }: ImportName): string => `${name}.${bridge}.internal`

/**
 * Opens imports to projects, on each of their gateways. The gateway answers the internal name, and
 * redirects its address to a local listener. That knows the guest by its address, which a guest
 * cannot forge.
 */
export class GuestImports implements Disposable {
  faults: readonly Finding[] = []
  readonly #context: Context
  readonly #supervisors: Supervisors
  readonly #served = new Map<string, { forwarder: Forwarder; route: Route; wantedAt: number }>()
  /** The routes, by internal name. */
  #routes = new Map<string, Route>()
  #removeResolver: (() => void) | undefined

  constructor(context: Context, supervisors: Supervisors) {
    this.#context = context
    this.#supervisors = supervisors
  }

  async reconcile(): Promise<void> {
    const { gateway } = this.#context.vms.own
    if (!gateway) return
    const routes = this.#routesAt(gateway)
    this.faults = gateway.hasInterface || routes.size === 0 ? [] : [FINDINGS['bridge-gateway']()]
    if (!gateway.hasInterface || routes.size + this.#served.size === 0) return
    this.#removeResolver ??= gateway.names.add(({ name, asker }) => {
      const route = this.#routes.get(name)
      return route && (clientsOf(route).includes(asker) ? [route.target.host] : [])
    })
    this.#routes = routes
    const now = this.#context.clock.now()
    for (const route of routes.values()) {
      const key = keyOf(route)
      const forwarder = this.#served.get(key)?.forwarder ?? this.#create(gateway, route)
      this.#served.set(key, { forwarder, route, wantedAt: now })
    }
    const redirects = []
    for (const [key, { forwarder, route, wantedAt }] of this.#served) {
      const current = this.#currentOf(route)
      forwarder.retain(clientsOf(current))
      if (now - wantedAt > LINGER_MS) {
        forwarder[Symbol.dispose]()
        this.#served.delete(key)
        continue
      }
      await forwarder.listen()
      const [{ host: address, port }, localPort = 0] = [route.target, forwarder.port]
      redirects.push({ address, port, localPort, vms: [...(current?.guests.keys() ?? [])] })
    }
    gateway.redirect(redirects)
  }

  [Symbol.dispose](): void {
    this.#removeResolver?.()
    this.#context.vms.own.gateway?.redirect([])
    for (const { forwarder } of this.#served.values()) forwarder[Symbol.dispose]()
  }

  /** Returns a route with its present guests, unless it has been withdrawn or moved. */
  #currentOf(route: Route): Route | undefined {
    const current = this.#routes.get(internalNameOf(route.imported))
    return current && keyOf(current) === keyOf(route) ? current : undefined
  }

  #routesAt(gateway: Gateway): Map<string, Route> {
    const routes = new Map<string, Route>()
    for (const { name: bridge, imports } of this.#context.store.bridges) {
      for (const { name, internal } of imports) {
        if (!internal) continue
        const served = gateway.guests.filter(({ definition }) =>
          internal.guests.some((guest) => isGuest(guest, definition)),
        )
        const guests = new Map(served.map(({ definition, address }) => [definition.name, address]))
        const route = { imported: { bridge, name }, target: internal.address, guests }
        if (guests.size > 0) routes.set(internalNameOf(route.imported), route)
      }
    }
    return routes
  }

  #create(gateway: Gateway, route: Route): Forwarder {
    return new Forwarder({
      host: gateway.address.replace(/\/.*/, ''),
      port: 0,
      // The machine's firewall applies to the packets of guests too.
      portRange: this.#context.fixedPorts?.find(({ setting }) => setting === 'portRange'),
      admit: (_, client) => clientsOf(this.#currentOf(route)).includes(client),
      open: (_, options) => this.#supervisors.connect(route.imported, options),
    })
  }
}

function clientsOf(route: Route | undefined): string[] {
  return [...(route?.guests.values() ?? [])]
}

function keyOf({ imported, target }: Route): string {
  return `${internalNameOf(imported)} ${target.host}:${target.port}`
}
