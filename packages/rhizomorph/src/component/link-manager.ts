import { networkInterfaces } from 'node:os'
import { type Finding, isReachable, type NodeContext, PortError } from '@mycelium/component'
import { DEFAULT_PORTS, parsePortRange, SHARED_FINDINGS } from '@mycelium/component/core'
import type { MessageTransport, NodeId } from '@mycelium/interface'
import { ConnectionFailures, type FailingConnection, type PortRange } from '@mycelium/interface/net'
import type { IdleKeepAliveRule } from '../channel-config.ts'
import type { LinkedChannel } from '../linked-channel.ts'
import { createNodeChannels } from '../node-channels.ts'
import type { NodeChannels } from '../node-types.ts'
import type { RendezvousPoint } from '../rendezvous.ts'
import { certifyNodeKey } from '../self-signed-certificate.ts'
import { LinkAuthorization } from './link-authorization.ts'
import { NetBenchServer } from './net-bench.ts'
import { PortCheck, type PortCheckDeps } from './port-check.ts'
import { RendezvousPoints } from './rendezvous-points.ts'
import { type NodeWatchInit, watchNode } from './watch-node.ts'
import type { LinksConfig } from './settings.ts'

/** The number of relayed links per channel. More would add little and burden other nodes. */
const RELAYS_MAX = 1
/**
 * Shorter timeouts than the defaults, so that endpoints and tasks fail over sooner. A daemon that
 * is paused for this long loses only its links, which then reconnect.
 */
const LINK_TIMES = { keepAliveMs: 500, silenceMs: 2_000 } as const
/** Up to five host processes of each of 256 VMs have a channel to a gateway and one to a voter. */
const SESSIONS_MAX = 4_096
/** The most members whose ports one check tests. */
const CHECKED_MAX = 32
/** The loopback address that belongs to each wildcard. */
const WILDCARDS: Readonly<Record<string, string>> = { '0.0.0.0': '127.0.0.1', '::': '::1' }
/** Captures the host and the port of a multiaddr that is not relayed. */
const DIRECT_HOST = /^\/(?:ip4|ip6|dns4|dns6|dns)\/([^/]+)\/tcp\/(\d+)(?:\/p2p\/[^/]+)?$/

/** Owns a daemon's links to other nodes, and provides channels to other components. */
export class LinksPart implements AsyncDisposable {
  readonly channels: NodeChannels
  /** The ports for listeners that come and go. Undefined if they pick free ones. */
  readonly portRange: PortRange | undefined
  readonly #deps: NodeContext
  readonly #points: RendezvousPoints
  readonly #bench: NetBenchServer
  readonly #failures: ConnectionFailures
  readonly #portCheck: PortCheck
  readonly #trust: LinkAuthorization
  readonly #transport: MessageTransport
  readonly #linksPort: number
  readonly #webSocketPort: number
  readonly #linksFrom: readonly string[]
  readonly #numbers = new WeakMap<LinkedChannel, number>()
  #count = 0
  /** The addresses in `linksFrom` that were already logged as missing on this machine. */
  readonly #missing = new Set<string>()

  constructor(deps: NodeContext, config: LinksConfig) {
    const { clock, random, logger, fabric, membership, seed } = deps
    this.#deps = deps
    const { webSocketPort: port, webSocketAnnounce: addresses } = config
    this.portRange = parsePortRange(config.portRange)
    this.#linksPort = config.linksPort
    this.#webSocketPort = port
    this.#linksFrom = config.linksFrom
    const trust = new LinkAuthorization({ clock }, membership)
    this.#trust = trust
    this.#transport = deps.transport('links')
    this.#failures = new ConnectionFailures({ clock })
    const own = (): RendezvousPoint | undefined => this.#ownPoint
    this.#points = new RendezvousPoints({ ...deps, transport: this.#transport, own })
    this.#portCheck = new PortCheck({
      ...deps,
      hosts: () => this.hosts,
      ports: () => this.#ports,
      mayName: (member, host) => this.#isFullNode(member) || this.#hostOf(member) === host,
    })
    this.channels = createNodeChannels(
      { clock, random, logger, trust, transport: this.#transport, failures: this.#failures },
      {
        ...LINK_TIMES,
        sessionsMax: SESSIONS_MAX,
        credentials: certifyNodeKey(membership.node, seed),
        listen: { hosts: hostsIn(deps.listen), port: config.linksPort },
        // An owner who has chosen a port learns at once that it is taken.
        fallbackPorts: config.linksPort === DEFAULT_PORTS.linksPort ? [0] : [],
        isListening: () => !deps.isSelfRevoked?.(),
        localAddresses: () => this.#sources(this.#linksFrom),
        reachable: () => hostsIn(fabric.addresses),
        relays: (remote) => this.#relaysTo(remote),
        rendezvous: () => this.rendezvous,
        isRelay: deps.isRelay,
        ...(port > 0 && { webSockets: { port, addresses } }),
      },
    )
    this.#bench = new NetBenchServer({ ...deps, channels: this.channels }, this.portRange)
    membership.addEventListener('member:revoked', ({ detail: { node } }) => {
      if (node !== undefined) this.channels.drop(node, new Error('it was revoked'))
      for (const { remote } of this.channels.channels) {
        if (membership.isLockedOut?.(remote))
          this.channels.drop(remote, new Error('it is locked out'))
      }
    })
  }

  /** Returns the wanted source addresses that exist now. If none does, the system chooses one. */
  #sources(wanted: readonly string[]): readonly string[] {
    const own = Object.values(networkInterfaces()).flatMap((all) => all ?? [])
    const isThere = (wanted: string): boolean =>
      wanted.startsWith('127.') || own.some(({ address }) => address === wanted)
    for (const address of wanted) {
      if (isThere(address) || this.#missing.has(address)) continue
      this.#missing.add(address)
      this.#deps.logger.log('warn', 'linksFrom: this machine has no such address', { address })
    }
    return wanted.filter(isThere)
  }

  /** The channels with their numbers. A channel to this node itself is listed once, as opener. */
  get numbered(): readonly (readonly [number, LinkedChannel])[] {
    return this.channels.channels
      .filter(({ local, remote, isOpener }) => local !== remote || isOpener)
      .map((channel) => [this.#numberOf(channel), channel] as const)
  }

  #numberOf(channel: LinkedChannel): number {
    const number = this.#numbers.get(channel) ?? ++this.#count
    this.#numbers.set(channel, number)
    return number
  }

  /** Sends an introduction request to another node on behalf of a delegate of this node. */
  async ask(to: NodeId, question: Uint8Array): Promise<Uint8Array> {
    return await this.#transport.request(to, question)
  }

  /**
   * Calls `changed` within a fraction of a second when another node's daemon has lost its machine,
   * its network or its life, and again when it is back. A daemon that is only busy or paused is not
   * reported. Neither is one of an older release, or one that no probe of this watch has reached,
   * so start the watch while the node is up.
   */
  watchMachine(node: NodeId, init: NodeWatchInit, changed: (isDown: boolean) => void): void {
    watchNode({ clock: this.#deps.clock, transport: this.#transport, changed }, node, init)
  }

  /** See {@link NodeChannels.setIdleKeepAlive}. There is one rule for the whole daemon. */
  setIdleKeepAlive(rule: IdleKeepAliveRule): void {
    this.channels.setIdleKeepAlive(rule)
  }

  /** The relays at which this machine meets others that it cannot reach directly. */
  get rendezvous(): readonly RendezvousPoint[] {
    return this.#points.all
  }

  /** Adds a relay that is no member to {@link rendezvous}, in place of an earlier one. */
  useOutsideRelay(relay: RendezvousPoint | undefined): void {
    this.#points.outside = relay
  }

  /** Where the processes of this machine reach its daemon's links. */
  get #ownPoint(): RendezvousPoint | undefined {
    const [[first], { port }] = [hostsIn(this.#deps.listen), this.channels]
    if (first === undefined || port === undefined) return undefined
    return { node: this.#deps.membership.node, host: WILDCARDS[first] ?? first, port }
  }

  /** The hosts on which this node listens, and those at which others reach it. */
  get hosts(): { readonly listen: string[]; readonly reachable: string[] } {
    const { listen, fabric } = this.#deps
    return { listen: hostsIn(listen), reachable: hostsIn(fabric.addresses) }
  }

  /** Failing links are a fault only towards full nodes, because others may be behind NAT. */
  get findings(): Finding[] {
    const [wanted, port = wanted] = [this.#linksPort, this.channels.port]
    const failing = this.#failing.map(({ node, port, addresses }) => {
      const values = { node, port, addresses: addresses.join(' or ') }
      return this.#isFullNode(node)
        ? SHARED_FINDINGS['connection-fails']({ ...values, what: 'its daemon' })
        : SHARED_FINDINGS['optional-connection-fails']({
            ...values,
            what: '{this node}',
            subject: node,
          })
    })
    if (wanted === 0 || port === wanted) return failing
    return [SHARED_FINDINGS['port-taken']({ setting: 'linksPort', wanted, port }), ...failing]
  }

  get #failing(): FailingConnection[] {
    return this.#failures.lasting.filter(({ node }) => isReachable(this.#deps, node))
  }

  #isFullNode(node: NodeId): boolean {
    return this.#deps.membership.status().network?.authorities.includes(node) === true
  }

  /** Returns the host at the other end of the control connection to a member. */
  #hostOf(member: NodeId): string | undefined {
    const { address = '' } = this.#deps.fabric.peers.find(({ peer }) => peer === member) ?? {}
    return hostsIn([address])[0]
  }

  /** The ports of the settings, with those that are advertised for `listen` and for links. */
  get #ports(): ReturnType<PortCheckDeps['ports']> {
    const { fabric, fixedPorts = [] } = this.#deps
    const bound = (setting: string, port: number) =>
      ({
        setting,
        usedBy: 'members',
        protocol: 'tcp',
        first: port,
        last: port,
        isBound: true,
      }) as const
    const listen = new Set(fabric.addresses.flatMap((one) => DIRECT_HOST.exec(one)?.[2] ?? []))
    const { port } = this.channels
    return [
      ...[...listen].map((one) => bound('listen', Number(one))),
      ...(port === undefined ? [] : [bound('linksPort', port)]),
      ...fixedPorts.filter(({ setting }) => setting !== 'listen' && setting !== 'linksPort'),
    ]
  }

  /** Tests the ports between this node and the members that it is directly connected to. */
  async checkPorts(): ReturnType<PortCheck['check']> {
    const direct = this.#deps.fabric.peers.filter(({ isRelayed }) => !isRelayed)
    return await this.#portCheck.check(direct.slice(0, CHECKED_MAX).map(({ peer }) => peer))
  }

  /** The nodes that may have links, each with its expiry as Unix time in milliseconds. */
  get standings(): readonly { readonly node: NodeId; readonly until: number }[] {
    return this.#trust.standings
  }

  /** Rejects with the system's code when no address can be listened on. */
  async start(): Promise<void> {
    this.#sources(this.#linksFrom)
    try {
      await this.channels.start()
    } catch (error) {
      const cause = error as NodeJS.ErrnoException & { readonly port?: number }
      const isWebSocket = cause.port === this.#webSocketPort
      throw new PortError(isWebSocket ? 'webSocketPort' : 'linksPort', cause)
    }
    this.#bench.start()
  }

  /** Returns connected light nodes (`rhizomorph`), whose role is to relay. */
  #relaysTo(remote: NodeId): readonly NodeId[] {
    const { fabric, membership } = this.#deps
    const connected = new Set(fabric.peers.map(({ peer }) => peer))
    return membership
      .status()
      .members.filter(({ node, nodeType }) => {
        return nodeType === 'rhizomorph' && node !== remote && connected.has(node)
      })
      .map(({ node }) => node)
      .slice(0, RELAYS_MAX)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#portCheck[Symbol.dispose]()
    this.#failures[Symbol.dispose]()
    this.#points[Symbol.dispose]()
    await this.channels.stop()
    await this.#bench[Symbol.asyncDispose]()
  }
}

/** Returns the distinct hosts of the direct multiaddrs. */
export function hostsIn(addresses: readonly string[]): string[] {
  return [...new Set(addresses.flatMap((address) => DIRECT_HOST.exec(address)?.[1] ?? []))]
}
