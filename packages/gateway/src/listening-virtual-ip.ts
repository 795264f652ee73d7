import { createServer, type Server, type Socket } from 'node:net'
import type { Clock } from '@mycelium/interface'
import { checkFactory, type Shape } from '@mycelium/interface/arguments'
import { pause, withClock } from '@mycelium/interface/system'
import { loadAddon, type NativeTap, type TapAddon } from './addon.ts'
import type { ClaimState } from './core/address-claim.ts'
import { parseMac } from './core/ethernet.ts'
import { batchOf, framesIn } from './core/frame-batch.ts'
import type { LanLink } from './core/neighbours.ts'
import { readPacket, TCP } from './core/packet.ts'
import { openRawVirtualIp, type RawVirtualIp, VIRTUAL_IP_INIT } from './raw-virtual-ip.ts'
import { MTU_DEFAULT } from './tap.ts'
import { type VirtualIp, type VirtualIpInit, whyNoVirtualIp } from './virtual-ip.ts'

/** The most open connections per port. Further ones are closed, to save descriptors. */
const CONNECTIONS_MAX = 1_024
/** How long the last segments of closed connections get to pass the interface's reader thread. */
const FLUSH_MS = 50
/** The type of ICMP message that reports, among other errors, a smaller MTU. */
const UNREACHABLE = 3

/** The settings of a virtual IP that leads to sockets of this process. */
export interface ListeningVirtualIpInit extends VirtualIpInit {
  /** The TCP ports. All others refuse connections. */
  readonly ports: readonly number[]
  /** Gets each connection, which has the real addresses and ports of both ends. */
  readonly accept: (socket: Socket) => void
}

/** A virtual IP that leads to sockets of this process. Its connections end when it is closed. */
export interface ListeningVirtualIp extends VirtualIp {
  /** Replaces the TCP ports, and keeps the connections of those that stay. A failure closes it. */
  setPorts(ports: readonly number[]): void
  /** Takes no more packets, and tells the clients that their connections end. Then call `close`. */
  hangUp(): Promise<void>
}

const LISTENING_VIRTUAL_IP_INIT: Shape<ListeningVirtualIpInit> = {
  ports: 'array',
  accept: 'function',
  ...VIRTUAL_IP_INIT,
}

/**
 * Opens a virtual IP whose TCP connections this process accepts. Its sockets are in a private
 * network namespace, so the machine's own listeners and firewall do not affect them. Throws the
 * system's error in the cases that {@link whyNoListeningVirtualIp} reports.
 */
export function openListeningVirtualIp(
  deps: { readonly clock?: Clock },
  init: ListeningVirtualIpInit,
): ListeningVirtualIp {
  checkFactory('openListeningVirtualIp', [deps, {}], [init, LISTENING_VIRTUAL_IP_INIT])
  return new IsolatedVirtualIp(withClock(deps).clock, init)
}

/** Returns why an interface cannot carry a listening virtual IP, or undefined if it can. */
export function whyNoListeningVirtualIp(link: LanLink): string | undefined {
  const why = whyNoVirtualIp(link)
  if (why !== undefined) return why
  try {
    openIsolated({ link, mac: link.mac, address: '', ports: [] }, () => {}).close()
    return undefined
  } catch (error) {
    return `it cannot make a network namespace with a TAP interface (${(error as Error).message})`
  }
}

function openIsolated(
  { link, mac, address, ports }: Pick<ListeningVirtualIpInit, 'link' | 'mac' | 'address' | 'ports'>,
  deliver: (frames: Uint8Array | undefined) => void,
): ReturnType<TapAddon['openIsolatedTap']> {
  const mtu = Math.min(link.mtu ?? Infinity, MTU_DEFAULT)
  const tap = { name: 'lan', mtu, address, prefixLength: 32 }
  return loadAddon().openIsolatedTap({ ...tap, mac: parseMac(mac), ports }, deliver)
}

class IsolatedVirtualIp implements ListeningVirtualIp {
  readonly #clock: Clock
  readonly #card: RawVirtualIp
  readonly #tap: NativeTap
  readonly #init: ListeningVirtualIpInit
  /** A namespace cannot be entered again, so each port that is added later has its own. */
  readonly #laterTaps = new Map<number, NativeTap>()
  readonly #servers = new Map<number, Server>()
  readonly #sockets = new Set<Socket>()
  #hasHungUp = false

  constructor(clock: Clock, init: ListeningVirtualIpInit) {
    this.#clock = clock
    this.#init = init
    const deliver = (frames: Uint8Array): void => {
      if (!this.#hasHungUp) this.#deliver(frames)
    }
    const { ports, accept: _accept, ...claim } = init
    this.#card = openRawVirtualIp({ clock }, { ...claim, deliver })
    try {
      this.#tap = this.#open(ports)
    } catch (error) {
      this.#card.close()
      throw error
    }
  }

  get state(): ClaimState {
    return this.#card.state
  }

  get isClosed(): boolean {
    return this.#card.isClosed
  }

  setPorts(ports: readonly number[]): void {
    if (this.isClosed) return
    for (const [port, server] of this.#servers) {
      if (ports.includes(port)) continue
      server.close()
      this.#servers.delete(port)
    }
    try {
      for (const port of ports.filter((one) => !this.#servers.has(one))) {
        this.#laterTaps.get(port)?.close()
        this.#laterTaps.set(port, this.#open([port]))
      }
    } catch (error) {
      this.close()
      throw error
    }
  }

  async hangUp(): Promise<void> {
    this.#hasHungUp = true
    for (const socket of this.#sockets) socket.destroy()
    await pause(FLUSH_MS, new AbortController().signal, this.#clock)
  }

  close(): void {
    this.#card.close()
    for (const server of this.#servers.values()) server.close()
    this.#servers.clear()
    for (const socket of this.#sockets) socket.destroy()
    for (const tap of [this.#tap, ...this.#laterTaps.values()]) tap.close()
  }

  #open(ports: readonly number[]): NativeTap {
    const init = { ...this.#init, ports }
    const tap = openIsolated(init, (frames) => (frames ? this.#card.send(frames) : this.close()))
    tap.listeners.forEach((fd, at) => this.#servers.set(ports[at] ?? 0, this.#listen(fd, init)))
    return tap
  }

  #deliver(frames: Uint8Array): void {
    if (this.#laterTaps.size === 0) return void this.#tap.send(frames)
    for (const frame of framesIn(frames))
      for (const tap of this.#tapsFor(frame)) tap.send(batchOf([frame]))
  }

  /** Later fragments and ICMP errors name no port, and other namespaces ignore them. */
  #tapsFor(frame: Uint8Array): readonly NativeTap[] {
    const packet = readPacket(frame)
    if (packet?.protocol === TCP && packet.part !== 'later')
      return [this.#laterTaps.get(packet.to.port) ?? this.#tap]
    const isForAll = packet && (packet.protocol === TCP || frame[packet.bodyAt] === UNREACHABLE)
    return [this.#tap, ...(isForAll ? this.#laterTaps.values() : [])]
  }

  #listen(fd: number, { accept }: ListeningVirtualIpInit): Server {
    const server = createServer({ noDelay: true }, (socket) => {
      this.#sockets.add(socket)
      // An error closes the socket, and must not end the process if `accept` ignores it.
      socket.on('error', () => {}).on('close', () => this.#sockets.delete(socket))
      accept(socket)
    })
    server.maxConnections = CONNECTIONS_MAX
    return server.on('error', () => this.close()).listen({ fd })
  }
}
