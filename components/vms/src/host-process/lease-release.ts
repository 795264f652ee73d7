import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto'
import { createServer, type AddressInfo, type Server } from 'node:net'
import type { Heirs, SocketPlace } from '@mycelium/endophyte'
import type { BulkChannel, BulkChannelProvider, Clock, NodeId } from '@mycelium/interface'
import { listenOnHosts, portOf, type PortRange, portsToTry } from '@mycelium/interface/net'
import { takeMessages } from '../host-protocol/short-messages.ts'
import { PersistentChannels } from './persistent-channels.ts'
import { decodeOffer, encodeOffer, LISTED_MAX } from './offered-ports.ts'

const CIPHER = 'aes-256-gcm'
const KEY_BYTES = 32
const NONCE_BYTES = 12
const TAG_BYTES = 16
/** The most addresses of all peers together that a guard accepts. */
const HEIRS_MAX = 16

export interface LeaseReleaseInit {
  readonly purpose: string
  /** The IP addresses to listen on, and those at which other hosts reach them. */
  readonly listen: readonly string[]
  readonly reachable: () => readonly string[]
  /** The ports to choose from. If all are taken or there are none, a free one is picked. */
  readonly portRange?: PortRange | undefined
  /** Receives the release message of a host that has died. */
  readonly take: (message: Uint8Array) => void
}

interface Heir {
  readonly channel: BulkChannel
  readonly places: readonly SocketPlace[]
}

/**
 * Lets the hosts of a VM release each other's leases. When a host process dies, its guard sends one
 * encrypted message (its "will") over plain TCP to the other hosts (its "heirs"). This works even
 * if its own daemon is down.
 */
export class LeaseRelease implements AsyncDisposable {
  readonly #init: LeaseReleaseInit
  readonly #key = randomBytes(KEY_BYTES)
  readonly #links: PersistentChannels
  readonly #channels: BulkChannelProvider
  readonly #ended = new AbortController()
  readonly #servers: Server[] = []
  /** The keys of the hosts whose release messages may arrive here. */
  readonly #keys = new Map<NodeId, Uint8Array>()
  readonly #heirs = new Map<NodeId, Heir>()
  /** Where each peer listened last. A peer whose channel has ended is still probed there. */
  readonly #places = new Map<NodeId, readonly SocketPlace[]>()
  /** Each is called when a peer has told its ports on a channel. */
  readonly #channelFollowers = new Set<(channel: BulkChannel) => void>()
  #changed: (heirs: Heirs) => void = () => {}

  constructor(
    deps: { readonly clock: Clock; readonly channels: BulkChannelProvider },
    init: LeaseReleaseInit,
  ) {
    this.#init = init
    this.#channels = deps.channels
    this.#links = new PersistentChannels(deps, {
      purpose: init.purpose,
      serve: (channel) => this.#offer(channel),
    })
  }

  /** Starts to listen for release messages. Rejects if no address can be bound. */
  async start(): Promise<void> {
    const { listen: hosts, portRange } = this.#init
    const create = (): Server => {
      const server = createServer()
      takeMessages(server, (message) => this.#open(message))
      return server
    }
    this.#servers.push(...(await listenOnHosts({ hosts, ports: portsToTry(portRange), create })))
    void this.#accept()
  }

  /** Where it listens, once it has started. */
  get port(): number | undefined {
    return portOf(this.#servers)
  }

  setPeers(peers: readonly NodeId[]): void {
    this.#links.setNodes(peers)
  }

  /** The nodes whose host processes of this VM are alive and connected to this one. */
  get heirs(): readonly NodeId[] {
    return [...this.#heirs.keys()]
  }

  /** Returns the ports on which the host process of a peer listens, as far as they are known. */
  placesOf(peer: NodeId): readonly SocketPlace[] {
    return this.#places.get(peer) ?? []
  }

  /**
   * Calls `use` for the present and each later channel from the host process of `peer`. Its signal
   * aborts when the next channel arrives, and with `signal`.
   */
  followChannels(
    peer: NodeId,
    signal: AbortSignal,
    use: (channel: BulkChannel, signal: AbortSignal) => void,
  ): void {
    if (signal.aborted) return
    let current = new AbortController()
    const follow = (channel: BulkChannel): void => {
      if (channel.remote !== peer) return
      current.abort()
      current = new AbortController()
      use(channel, current.signal)
    }
    this.#channelFollowers.add(follow)
    signal.addEventListener('abort', () => {
      this.#channelFollowers.delete(follow)
      current.abort()
    })
    const present = this.#heirs.get(peer)
    if (present) follow(present.channel)
  }

  /** Calls `changed` now and whenever the heirs change. */
  follow(changed: (heirs: Heirs) => void): void {
    this.#changed = changed
    this.#tell()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#ended.abort(new Error('the host ends'))
    await this.#links[Symbol.asyncDispose]()
    for (const server of this.#servers) server.close()
  }

  // ---- receiving other hosts' releases

  /** Tells a peer where to send its release message, and receives the key that encrypts it. */
  async #offer(channel: BulkChannel): Promise<void> {
    const listening = this.#servers.map((server) => server.address() as AddressInfo)
    await channel.send(encodeOffer(this.#init.reachable(), listening))
    // The key outlives the channel, because the message arrives after its sender has died.
    for await (const { bytes } of channel.receive()) this.#keys.set(channel.remote, bytes)
  }

  #open(sealed: Uint8Array): void {
    for (const key of this.#keys.values()) {
      const message = unseal(key, sealed)
      if (message) return this.#init.take(message)
    }
  }

  // ---- preparing this host's release

  async #accept(): Promise<void> {
    const { signal } = this.#ended
    try {
      for await (const channel of this.#channels.accept(this.#init.purpose, { signal })) {
        this.#serve(channel).catch((error: unknown) => channel.abort(error as Error))
      }
    } catch {
      // The host or its links have ended, which is reported elsewhere.
    }
  }

  async #serve(channel: BulkChannel): Promise<void> {
    const { remote } = channel
    await channel.send(this.#key)
    try {
      for await (const { bytes } of channel.receive()) {
        const offered = decodeOffer(bytes)
        this.#places.set(remote, offered)
        this.#heirs.set(remote, { channel, places: offered.slice(0, LISTED_MAX) })
        for (const follow of this.#channelFollowers) follow(channel)
        this.#tell()
      }
    } finally {
      // A restarted peer may have a new channel before the loss of this one is noticed.
      if (this.#heirs.get(remote)?.channel === channel) this.#heirs.delete(remote)
      this.#tell()
    }
  }

  #tell(): void {
    this.#changed({
      places: [...this.#heirs.values()].flatMap((heir) => heir.places).slice(0, HEIRS_MAX),
      seal: (message) => seal(this.#key, message),
    })
  }
}

function seal(key: Uint8Array, message: Uint8Array): Uint8Array {
  const nonce = randomBytes(NONCE_BYTES)
  const cipher = createCipheriv(CIPHER, key, nonce)
  return Buffer.concat([nonce, cipher.update(message), cipher.final(), cipher.getAuthTag()])
}

/** Decrypts a message. Returns undefined if it was not encrypted with this key. */
function unseal(key: Uint8Array, sealed: Uint8Array): Uint8Array | undefined {
  if (key.length !== KEY_BYTES || sealed.length < NONCE_BYTES + TAG_BYTES) return undefined
  const decipher = createDecipheriv(CIPHER, key, sealed.subarray(0, NONCE_BYTES), {
    authTagLength: TAG_BYTES,
  })
  decipher.setAuthTag(sealed.subarray(-TAG_BYTES))
  try {
    const opened = decipher.update(sealed.subarray(NONCE_BYTES, -TAG_BYTES))
    return Buffer.concat([opened, decipher.final()])
  } catch {
    return undefined
  }
}
