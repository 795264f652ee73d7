import { generateKeyPairSync } from 'node:crypto'
import type { EndophyteHostDeps } from '@mycelium/endophyte'
import { createVmPort, type GatewaysVmPort } from '@mycelium/gateway'
import type { BulkChannel, BulkChannelProvider, Clock, NodeId, Random } from '@mycelium/interface'
import type { NodeChannels, NodeChannelsInit, UnixChannels } from '@mycelium/rhizomorph'
import { createPrimaryLeases } from '@mycelium/spores'
import {
  DAEMON,
  type FromHost,
  type HostSetup,
  type Surroundings,
  type ToHost,
} from '../host-protocol/host-wire.ts'
import { leaseReleasePurpose, leasesPurpose } from '../host-protocol/purposes.ts'
import { createHostLinks } from './host-links.ts'
import { LeaseRelease } from './lease-release.ts'
import { PeerWatches } from './peer-watches.ts'
import { RelayedTransport } from './relayed-transport.ts'
import { ReplicaLinks } from './replica-links.ts'
import type { StateReporter } from './state-reporter.ts'

export interface HostNetworkDeps {
  readonly clock: Clock
  readonly random: Random
  /** The channels to this node's daemon. */
  readonly near: UnixChannels
  readonly reporter: Pick<StateReporter, 'cannotConnect' | 'listensOn'>
  /** Sends a message to the daemon. Returns false if there is none. */
  readonly tell: (message: FromHost) => boolean
}

/** What a role needs of the network. */
type OpenNetwork = Pick<EndophyteHostDeps, 'leases' | 'channels' | 'watchPeer' | 'port'> & {
  readonly leaseRelease: LeaseRelease
}

/** The connections of a host process to the voters, the gateways and the other hosts of its VM. */
export class HostNetwork implements AsyncDisposable {
  readonly watches: PeerWatches
  readonly #deps: HostNetworkDeps
  readonly #vm: string
  readonly #key = generateKeyPairSync('ed25519')
  readonly #parts = new AsyncDisposableStack()
  #transports: { readonly node: RelayedTransport; readonly vm: RelayedTransport } | undefined
  #links: readonly NodeChannels[] = []
  #hosts: NodeChannels | undefined
  /** The bytes of each channel to a host that are in `#sentBytes`. */
  readonly #counted = new WeakMap<BulkChannel, number>()
  #sentBytes = 0
  #voters: ReplicaLinks | undefined
  #leaseRelease: LeaseRelease | undefined
  #port: GatewaysVmPort | undefined
  #lastId = 0

  constructor(deps: HostNetworkDeps, vm: string) {
    this.#deps = deps
    this.#vm = vm
    this.watches = new PeerWatches(deps.clock)
  }

  /** The key that the daemon certifies for the links, as PEM. */
  get publicKey(): string {
    return this.#key.publicKey.export({ type: 'spki', format: 'pem' }).toString()
  }

  /**
   * Opens the links, the leases and the network port. Call it once.
   * @param surroundings - returns what the daemon has last said of the network
   */
  async open(setup: HostSetup, surroundings: () => Surroundings): Promise<OpenNetwork> {
    const { clock, random, reporter } = this.#deps
    const { self, gateways, mac } = setup
    const { listen, portRange } = surroundings()
    const { daemons, hosts } = await this.#openLinks(setup, surroundings)
    const voters = new ReplicaLinks(
      { clock, channels: daemons },
      { self: `${self}/${this.#vm}` as NodeId, purpose: leasesPurpose(this.#vm) },
    )
    this.#voters = this.#parts.use(voters)
    const leases = createPrimaryLeases(
      { clock, random, transport: voters, leaders: voters },
      { isTransportReliable: true },
    )
    this.#parts.use(leases)
    const leaseRelease = new LeaseRelease(
      { clock, channels: hosts },
      {
        ...{ purpose: leaseReleasePurpose(this.#vm), listen, portRange },
        reachable: () => surroundings().reachable,
        take: (message) => void leases.giveBack(message).catch(() => {}), // the lease then expires
      },
    )
    this.#leaseRelease = this.#parts.use(leaseRelease)
    await leaseRelease.start()
    reporter.listensOn([hosts.port, leaseRelease.port], portRange)
    const port =
      mac !== undefined && gateways.length > 0
        ? this.#parts.use(createVmPort({ channels: daemons, clock }, { vm: this.#vm, gateways }))
        : undefined
    this.#port = port
    const watchPeer = this.watches.detectorOver(leaseRelease)
    return { leases, channels: hosts, watchPeer, leaseRelease, ...(port && { port }) }
  }

  /** Returns the bytes sent to other hosts. A channel that has ended counts as at the last call. */
  countSent(): number {
    for (const channel of this.#hosts?.channels ?? []) {
      const { acceptedBytes, resentBytes } = channel.stats()
      this.#sentBytes += acceptedBytes + resentBytes - (this.#counted.get(channel) ?? 0)
      this.#counted.set(channel, acceptedBytes + resentBytes)
    }
    return this.#sentBytes
  }

  /** Renews the certificate of the links. It expires after a day, and each setup brings one. */
  certify(setup: HostSetup): void {
    const credentials = this.#credentialsOf(setup)
    for (const channels of this.#links) channels.renew(credentials)
  }

  surround({ connected, keepers, peers, gateways }: Surroundings): void {
    for (const one of Object.values(this.#transports ?? {})) one.connected(connected)
    this.#voters?.setVoters(keepers)
    this.#leaseRelease?.setPeers(peers)
    if (gateways?.length) this.#port?.setGateways(gateways)
  }

  /** Takes the response to a request that the daemon has relayed. */
  told(message: Extract<ToHost, { readonly type: 'answer' | 'refusal' }>): void {
    for (const one of Object.values(this.#transports ?? {})) one.told(message)
  }

  /** Answers the request of another host for an introduction. Never rejects. */
  async asked({ id, from, question }: Extract<ToHost, { readonly type: 'asked' }>): Promise<void> {
    try {
      const answer = await this.#transports?.vm.asked(from, question)
      this.#deps.tell(
        answer === undefined
          ? { type: 'refused', id, failure: { code: 'ERR_NODE_NOT_READY', message: 'not ready' } }
          : { type: 'answered', id, answer },
      )
    } catch (error) {
      const { code = 'ERR_TRANSPORT_HANDLER', message } = error as Error & { code?: string }
      this.#deps.tell({ type: 'refused', id, failure: { code, message } })
    }
  }

  /** Ends the requests that the daemon was relaying. */
  daemonLost(): void {
    for (const one of Object.values(this.#transports ?? {})) one.daemonLost()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#parts.disposeAsync()
  }

  async #openLinks(
    setup: HostSetup,
    surroundings: () => Surroundings,
  ): Promise<{ readonly daemons: BulkChannelProvider; readonly hosts: NodeChannels }> {
    const { clock, random, near, reporter, tell } = this.#deps
    const { self, survive, ttlMs } = setup
    const relayed = { self, nextId: () => ++this.#lastId, tell }
    const transports = {
      node: new RelayedTransport({ ...relayed, of: 'node' }),
      vm: new RelayedTransport({ ...relayed, of: 'vm' }),
    }
    this.#transports = transports
    const credentials = this.#credentialsOf(setup)
    const own = { reporter, parts: this.#parts, credentials, transports }
    const { far, hosts } = createHostLinks({ clock, random, ...own, surroundings }, setup)
    this.#links = [far, hosts]
    this.#hosts = hosts
    this.watches.slowDown(this.#links, { hasMemory: survive === undefined, ttlMs })
    await hosts.start()
    const daemons: BulkChannelProvider = {
      // This node's daemon is reached over a Unix socket, and the others over the network.
      open: (node, ...rest) =>
        node === self ? near.open(DAEMON, ...rest) : far.open(node, ...rest),
      accept: () => {
        throw new TypeError('daemons open no channels to hosts')
      },
    }
    return { daemons, hosts }
  }

  #credentialsOf({ certificate }: HostSetup): NodeChannelsInit['credentials'] {
    const privateKey = this.#key.privateKey.export({ type: 'pkcs8', format: 'pem' }).toString()
    return { certificate, privateKey }
  }
}
