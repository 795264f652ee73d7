import {
  type EdgePath,
  openRawVirtualIp,
  type RawVirtualIp,
  type Tunnel,
  type VirtualIpInit,
} from '@mycelium/gateway'
import type { Clock } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import { LISTEN_PORT } from '../constants.ts'
import type { Sightings } from '../core/sightings.ts'
import { type Peer, type ServerInit, WireGuardServer } from '../wireguard-server.ts'

/** How often WireGuard gets the current devices, and is asked for their handshakes. */
const POLL_INTERVAL_MS = 500

export interface HolderDeps {
  readonly clock: Clock
  readonly tunnel: Tunnel
  readonly edge?: EdgePath | undefined
  readonly sightings: Sightings
  devices(): readonly Peer[]
  failed(error: unknown): void
}

/** Runs WireGuard while this node holds the VPN's address, and gives that up if WireGuard fails. */
export class Holder {
  readonly #deps: HolderDeps
  readonly #stopped = new AbortController()
  /** Resolves when the address is closed and the process has ended. */
  readonly ended: Promise<void>
  readonly virtualIp: RawVirtualIp
  #server: WireGuardServer | undefined

  constructor(deps: HolderDeps, server: ServerInit, init: VirtualIpInit) {
    this.#deps = deps
    const deliver = (frames: Uint8Array): void => this.send(frames)
    const { edge } = deps
    this.virtualIp = openRawVirtualIp(deps, { ...init, udpPort: LISTEN_PORT, edge, deliver })
    this.ended = this.#serve(server, init.address)
      .catch((error: unknown) => deps.failed(error))
      .finally(() => this.stop())
  }

  send(frames: Uint8Array): void {
    this.#server?.send(frames)
  }

  stop(): void {
    this.virtualIp.close()
    this.#stopped.abort()
  }

  async #serve(init: ServerInit, address: string): Promise<void> {
    const { clock, tunnel, sightings } = this.#deps
    await using server = new WireGuardServer(clock, init)
    await server.start(address, (frames) => {
      this.virtualIp.send(frames)
      tunnel.send(frames)
    })
    for (; !this.virtualIp.isClosed; await pause(POLL_INTERVAL_MS, this.#stopped.signal, clock)) {
      // A handshake that is sent too early is repeated only after 5 s.
      if (this.virtualIp.state.is !== 'held') continue
      const [handshakes, now] = [await server.handshakes(), clock.unixMs()]
      sightings.observe(handshakes, now)
      const met = new Set(handshakes.map(({ publicKey }) => publicKey))
      const called = (peer: Peer): Peer =>
        met.has(peer.publicKey)
          ? peer
          : { ...peer, calledAt: sightings.endpointOf(peer.publicKey, now) }
      const isFirst = this.#server === undefined
      const setting = server.setPeers(this.#deps.devices().map(called))
      this.#server = server
      await setting
      // WireGuard queues the prompts until each handshake is done.
      if (isFirst) tunnel.prompt()
    }
  }
}
