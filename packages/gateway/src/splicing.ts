import { createHmac } from 'node:crypto'
import type { Clock, MonotonicMs } from '@mycelium/interface'
import { formatIpv4 } from '@mycelium/interface/ipv4'
import { EDGE_PORTS } from './core/edge-filter.ts'
import type { Firewall } from './core/firewall.ts'
import { batchOf } from './core/frame-batch.ts'
import type { Outgoing } from './core/nat.ts'
import type { Packet } from './core/packet.ts'
import {
  type SplicedAddress,
  type SpliceEffect,
  type SpliceLink,
  SpliceRoutes,
} from './core/splice-routes.ts'
import { Splicer, type SpliceStats } from './core/splice.ts'
import type { CardVirtualIp } from './virtual-ip.ts'

const TICK_MS = 1_000
const PORTS = {
  none: [],
  https: [EDGE_PORTS.https],
  both: [EDGE_PORTS.https, EDGE_PORTS.http],
} as const

export interface SplicingInit extends SplicedAddress {
  /** A random text that all gateways share. Whoever knows it can predict sequence numbers. */
  readonly key: string
  /**
   * Returns the firewall of the guest with this address. It need not open the spliced ports.
   * @default no firewalls
   */
  readonly firewallAt?: (address: string) => Firewall | undefined
}

/** Routes the connections to one virtual IP by name, without ending them at the gateway. */
export interface Splicing {
  /**
   * Replaces the names, or ends all spliced connections. Call it on every gateway of the guests.
   * @throws {RangeError} an address is malformed; then nothing has changed
   */
  route(init: SplicingInit | undefined): void
  readonly stats: SpliceStats
  /** Returns the known connections for another gateway, in entries of `SPLICE_BYTES`. */
  exportTable(): Uint8Array
  /**
   * Adds entries of another gateway. Do that after a start, and when `stats.missed` has grown.
   * @param askedAt - when they were requested
   * @throws {GatewayMessageError} `ERR_GATEWAY_MESSAGE`
   */
  importTable(bytes: Uint8Array, askedAt: MonotonicMs): void
}

interface Deps {
  readonly clock: Clock
  virtualIpAt(address: number): CardVirtualIp | undefined
  /** Passes frames to the guests and their firewalls before it returns. */
  deliver(frames: Uint8Array): void
}

/** Does the I/O for {@link Splicer}. */
export class SegmentSplicing implements Splicing {
  readonly #deps: Deps
  #init: SplicingInit | undefined
  #core: Splicer | undefined
  #address = 0
  #cancelTick = (): void => {}

  constructor(deps: Deps) {
    this.#deps = deps
  }

  get isEmpty(): boolean {
    return this.#core === undefined
  }

  get stats(): SpliceStats {
    return this.#core?.stats ?? { connections: 0, handshakes: 0, missed: 0 }
  }

  route(init: SplicingInit | undefined): void {
    const routes = init && new SpliceRoutes(init)
    if (init?.key !== this.#init?.key) this.#core = undefined
    this.#init = init
    this.#cancelTick()
    if (init === undefined || routes === undefined) return
    const hash = (text: string): number =>
      createHmac('sha256', init.key).update(text).digest().readUInt32BE()
    this.#address = routes.address
    this.#core ??= new Splicer(hash, routes, this.#deps.clock.now())
    this.#core.route(routes)
    this.#tick()
  }

  exportTable(): Uint8Array {
    return this.#core?.exportTable(this.#deps.clock.now()) ?? new Uint8Array()
  }

  importTable(bytes: Uint8Array, askedAt: MonotonicMs): void {
    this.#core?.importTable(bytes, askedAt)
  }

  /** Returns the frames for guests, or undefined if the packet is not for a spliced port. */
  fromLan(packet: Packet, link: SpliceLink, now: MonotonicMs): readonly Uint8Array[] | undefined {
    const effects = this.#core?.fromLan(packet, link, now)
    return effects && this.#execute(effects)
  }

  /** Returns the ports of a virtual IP that are spliced. */
  portsAt(address: number): readonly number[] {
    if (this.#init === undefined || address !== this.#address) return PORTS.none
    return this.#init.guestPorts.http === undefined ? PORTS.https : PORTS.both
  }

  /** Takes packets from the edge. None counts as local, and none reaches a published port. */
  fromEdge(packets: readonly Packet[], mtu: number): void {
    const [link, now] = [{ mtu, isLocal: () => false }, this.#deps.clock.now()]
    this.#deliver(packets.flatMap((packet) => this.fromLan(packet, link, now) ?? []))
  }

  /** Returns true if the packet came from a spliced port. */
  fromGuest(packet: Packet, now: MonotonicMs): boolean {
    const effects = this.#core?.fromGuest(packet, this.#isHeld(now), now)
    if (effects) this.#deliver(this.#execute(effects))
    return effects !== undefined
  }

  /** Translates an earlier segment of a guest again, if it belongs to a spliced connection. */
  translate(packet: Packet, isHeld: (address: number) => boolean): Outgoing[] | undefined {
    const frame = isHeld(this.#address) ? this.#core?.translate(packet) : undefined
    return frame && [{ from: this.#address, to: packet.to.address, frame }]
  }

  #isHeld(now: MonotonicMs): boolean {
    return this.#deps.virtualIpAt(this.#address)?.isHeldAt(now) === true
  }

  #tick(): void {
    const now = this.#deps.clock.now()
    this.#cancelTick = this.#deps.clock.schedule(now + TICK_MS, () => this.#tick())
    this.#deliver(this.#execute(this.#core?.tick(this.#isHeld(now), now) ?? []))
  }

  /** @returns the last frames for guests, which the caller may batch with others */
  #execute(effects: readonly SpliceEffect[]): Uint8Array[] {
    const frames: Uint8Array[] = []
    for (const effect of effects) {
      if (effect.type === 'to-client')
        this.#deps.virtualIpAt(this.#address)?.send(effect.to, effect.frame)
      else frames.push(effect.frame)
      if (effect.type !== 'open') continue
      const { client, guest } = effect
      const firewall = this.#init?.firewallAt?.(formatIpv4(guest.address))
      const close = firewall?.admit({
        address: formatIpv4(client.address),
        own: client.port,
        guest: guest.port,
      })
      this.#deliver(frames.splice(0))
      close?.()
    }
    return frames
  }

  #deliver(frames: readonly Uint8Array[]): void {
    if (frames.length > 0) this.#deps.deliver(batchOf(frames))
  }
}
