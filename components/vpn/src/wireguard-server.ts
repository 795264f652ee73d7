import { framesIn, openTap, type Tap } from '@mycelium/gateway'
import type { Clock } from '@mycelium/interface'
import { KEEPALIVE_SECONDS, LISTEN_PORT } from './constants.ts'
import type { Handshake } from './core/sightings.ts'
import { hexOf, INTERFACE, WireGuardProcess } from './wireguard-process.ts'

/** The MAC address of the TAP interface, which is all that its namespace has besides WireGuard. */
const MAC = [2, 0, 0, 0, 0, 1]

export interface ServerInit {
  /** The command of `prepareWireGuardProgram`. */
  readonly command: readonly string[]
  readonly privateKey: string
  /** The subnet of the devices. */
  readonly subnet: string
}

export interface Peer {
  readonly publicKey: string
  readonly address: string
  /** While it is set, the server starts handshakes with this `ADDRESS:PORT`. */
  readonly calledAt?: string | undefined
}

/** A WireGuard server whose packets, encrypted and plain, all pass through this process. */
export class WireGuardServer implements AsyncDisposable {
  readonly #init: ServerInit
  readonly #process: WireGuardProcess
  #tap: Tap | undefined
  /** The settings that the process has, by public key. */
  #peers = new Map<string, string>()

  constructor(clock: Clock, init: ServerInit) {
    this.#init = init
    this.#process = new WireGuardProcess(clock, init.command)
  }

  /** @param deliver - gets the encrypted frames from `address`, and the plain ones from devices */
  async start(address: string, deliver: (frames: Uint8Array) => void): Promise<void> {
    const { subnet, privateKey } = this.#init
    await this.#process.start()
    const tap = (this.#tap = openTap({ name: 'mycelium-wg%d' }))
    await this.#process.adopt(tap.name)
    await this.#process.configure([
      `link set ${tap.name} address ${MAC.join(':')} arp off up`,
      `address add ${address}/32 dev ${tap.name}`,
      `route add default dev ${tap.name}`,
      // With the MTU of the guests, a long datagram is fragmented after encryption and not refused.
      `link set ${INTERFACE} mtu 1500 up`,
      `route add ${subnet} dev ${INTERFACE}`,
      // Otherwise the kernel would forward from one device to another, past the gateway's filter.
      `rule add iif ${INTERFACE} table 1`,
      `route add default dev ${tap.name} table 1`,
    ])
    tap.receive(deliver, () => void this.#process[Symbol.asyncDispose]())
    const settings = [`private_key=${hexOf(privateKey)}`, `listen_port=${LISTEN_PORT}`]
    await this.#process.request('set', settings)
  }

  /** Takes encrypted frames for its address and plain ones for devices, and changes them. */
  send(frames: Uint8Array): void {
    for (const frame of framesIn(frames)) frame.set(MAC)
    this.#tap?.send(frames)
  }

  /** Replaces the peers. Those that stay keep their sessions. */
  async setPeers(peers: readonly Peer[]): Promise<void> {
    const wanted = new Map(peers.map((peer) => [peer.publicKey, settingsOf(peer)]))
    const changes = [...new Set([...this.#peers.keys(), ...wanted.keys()])]
      .filter((key) => wanted.get(key) !== this.#peers.get(key))
      .flatMap((key) => [`public_key=${hexOf(key)}`, wanted.get(key) ?? 'remove=true'])
    if (changes.length > 0) await this.#process.request('set', changes)
    this.#peers = wanted
  }

  /** Returns the peers that have completed a handshake with this process. */
  async handshakes(): Promise<Handshake[]> {
    const [, ...peers] = (await this.#process.request('get')).join('\n').split(/^(?=public_key=)/m)
    return peers.flatMap((text) => {
      const field = (name: string): string => new RegExp(`^${name}=(.*)`, 'm').exec(text)?.[1] ?? ''
      const publicKey = Buffer.from(field('public_key'), 'hex').toString('base64')
      const handshakeAtMs = Number(field('last_handshake_time_sec')) * 1_000
      return handshakeAtMs > 0 ? { publicKey, endpoint: field('endpoint'), handshakeAtMs } : []
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#tap?.close()
    await this.#process[Symbol.asyncDispose]()
  }
}

/** Switching the keepalive on makes WireGuard start a handshake at once. */
function settingsOf({ address, calledAt }: Peer): string {
  return [
    'replace_allowed_ips=true',
    `allowed_ip=${address}/32`,
    ...(calledAt ? [`endpoint=${calledAt}`] : []),
    `persistent_keepalive_interval=${calledAt ? KEEPALIVE_SECONDS : 0}`,
  ].join('\n')
}
