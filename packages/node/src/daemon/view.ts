/** Reports the status, health checks and metrics of a running node. */
import {
  type Check,
  type ComponentStatus,
  type Finding,
  type MemberStatus,
  type NodeContext,
  type NodeStatus,
  type NodeTypeName,
  NotReadyError,
} from '@mycelium/component'
import type { Health, Metric, NodeNames } from '@mycelium/component/core'
import { type ComponentHost, type EventFeed, messageWithRemedy } from '@mycelium/component/host'
import type { Fabric, PeerView } from '@mycelium/fabric'
import { type Membership, publicKeyOf } from '@mycelium/identity'
import type { Clock, NodeId } from '@mycelium/interface'
import {
  differenceOf,
  type DiskWatch,
  type FaultExchange,
  isOff,
  type StallWatch,
  type WarningWatch,
} from '@mycelium/management/health'
import type { JoinCodes, NodeParts } from '@mycelium/membership'
import { BUILT_IN } from '../composition.ts'
import type { EffectiveConfig } from '../config/config.ts'
import type { BootstrapRunner } from './bootstrap-runner.ts'

/** The parts of a running node. */
export interface Running {
  readonly parts: NodeParts
  readonly fabric: Fabric
  readonly components: ComponentHost
  readonly bootstrap: BootstrapRunner
  readonly warnings: WarningWatch
  readonly disk: DiskWatch
  readonly faults: FaultExchange
  readonly codes: JoinCodes
  readonly history: EventFeed
}

/** The node state that {@link DaemonView} reads. */
export interface ViewedNode {
  readonly init: { readonly effective: EffectiveConfig; readonly version: string }
  readonly clock: Clock
  readonly stalls: Pick<StallWatch, 'fault'>
  readonly startedAt: number
  /** Undefined while the node is starting. */
  readonly running: Running | undefined
  readonly isRevoked: boolean
  /** The number of refused handshakes, by reason. */
  readonly refusals: ReadonlyMap<string, number>
  /** The type and roles of each member when it was last connected. */
  readonly seen: ReadonlyMap<NodeId, { nodeType: NodeTypeName; roles: readonly string[] }>
}

export class DaemonView {
  readonly #node: ViewedNode

  constructor(node: ViewedNode) {
    this.#node = node
  }

  get #here(): Running {
    if (this.#node.running) return this.#node.running
    throw new NotReadyError('the node is starting')
  }

  /** Returns the health checks. A known root cause is listed before its consequences. */
  checks(): readonly Check[] {
    const checks = this.#checkParts()
    const { running, isRevoked } = this.#node
    if (!running || isRevoked) return checks
    const { fabric, warnings } = running
    const isCutOff = fabric.peers.length === 0 && checks.some(({ ok }) => !ok)
    const cause =
      warnings.yielded ?? (isCutOff ? (warnings.timeWarning ?? warnings.lockout) : undefined)
    return cause ? [{ name: cause.name, ok: false, message: cause.message }, ...checks] : checks
  }

  #checkParts(): readonly Check[] {
    const running = this.#node.running
    if (!running) return [{ name: 'node', ok: false, message: 'starting' }]
    const { network } = running.parts.membership.status()
    const { state } = running.bootstrap
    const { failure } = running.parts.audit.metrics
    // While startup waits for the network, report the underlying failure if there is one.
    const hold = state.phase === 'monitoring' ? undefined : running.components.management?.failure()
    return [
      {
        name: 'membership',
        ok: network !== undefined && !network.isDegraded && !this.#node.isRevoked,
        message: this.#membershipIn(network),
      },
      diskCheckOf(running.disk),
      {
        name: 'fabric',
        ok:
          running.fabric.addresses.length > 0 ||
          this.#node.init.effective.config.listen.length === 0,
        message: running.fabric.addresses.join(' ') || 'not listening',
      },
      {
        name: 'bootstrap',
        ok: state.phase === 'monitoring',
        message: `${state.phase}: ${hold ?? state.message}`,
      },
      ...running.components.checks(),
      {
        name: 'audit',
        ok: !failure,
        message: failure ? messageWithRemedy(failure, BUILT_IN) : 'written',
      },
    ]
  }

  /** Returns what a try of new settings must not make worse. Client nodes come and go. */
  health(reachedBefore: readonly string[] = []): Health {
    const { state } = this.#here.parts.membership
    const isReached = ({ isSelf, state, isSilent, nodeType }: MemberStatus): boolean =>
      !isSelf && state !== 'away' && !isSilent && nodeType !== 'hypha'
    return {
      failing: this.checks().filter(({ ok }) => !ok),
      reached: this.members().flatMap((member) => (isReached(member) ? member.node : [])),
      revoked: reachedBefore.filter((node) => state?.isNodeRevoked(publicKeyOf(node))),
      hasNetwork: this.#here.bootstrap.state.phase === 'monitoring',
    }
  }

  #membershipIn(network: ReturnType<Membership['status']>['network']): string {
    if (network === undefined) return 'not a member of a network'
    if (this.#node.isRevoked) return `the membership of ${network.name} was revoked`
    return network.isDegraded ? 'the certificate has expired' : `member of ${network.name}`
  }

  /** Returns the names of the nodes. There are none while the node is starting. */
  names(): NodeNames {
    return this.#node.running?.components.naming?.names() ?? new Map()
  }

  /** Returns the names for output, which also has those of former members. */
  shownNames(): NodeNames {
    return this.#node.running?.components.naming?.shownNames?.() ?? new Map()
  }

  /** Returns the field `name` of a node that has one. */
  #nameOf(node: NodeId): { readonly name?: string } {
    const name = this.names().get(node)
    return name === undefined ? {} : { name }
  }

  status(): NodeStatus {
    const { parts, fabric, bootstrap, components } = this.#here
    const { node, network } = parts.membership.status()
    const { state } = bootstrap
    const failing = this.checks().find(({ ok }) => !ok)
    const statuses = components.statuses()
    const warnings = this.warnings(statuses).map(({ wording: _, ...one }) => one)
    return {
      node,
      ...this.#nameOf(node),
      version: this.#node.init.version,
      network: network?.id ?? '',
      networkName: network?.name ?? '',
      phase: state.phase,
      isReady: failing === undefined,
      message: failing
        ? `${failing.name}: ${failing.message}`
        : ['ready', state.message, ...statuses.flatMap(({ summary }) => summary ?? [])].join(', '),
      uptimeMs: Math.round(this.#node.clock.now() - this.#node.startedAt),
      rssBytes: process.memoryUsage.rss(),
      listening: [...fabric.addresses],
      ...(network && { certificateUntil: network.certificate.notAfter }),
      ...Object.fromEntries(statuses.flatMap(({ fields }) => Object.entries(fields))),
      members: this.members(),
      ...(warnings.length > 0 && { warnings }),
    }
  }

  /** Returns the findings of the node itself. */
  findings({ isPoll }: { readonly isPoll: boolean }): readonly Finding[] {
    if (!this.#node.running) return []
    const { disk, warnings } = this.#node.running
    return [disk.fault ?? [], this.#node.stalls.fault ?? [], isPoll ? [] : warnings.all].flat()
  }

  warnings(
    statuses: readonly ComponentStatus[] = this.#here.components.statuses(),
  ): ReturnType<NonNullable<NodeContext['warnings']>> {
    return [
      ...this.#here.faults.all.map((one) => ({
        ...one,
        message: `${one.node}: ${one.message}`,
        wording: one.wording && { headline: `${one.node}: ${one.wording.headline}` },
      })),
      ...this.#here.components.warnings(statuses),
    ]
  }

  members(): MemberStatus[] {
    const { parts, fabric, components } = this.#here
    const records = new Map(components.management?.nodes().map((one) => [one.node, one]))
    const { node: self, network, members } = parts.membership.status()
    const authorities = new Set(network?.authorities)
    const sessions = new Map(members.map((session) => [session.node, session]))
    const peers = new Map(fabric.peers.map((peer) => [peer.peer, peer]))
    const clocks = new Map(fabric.clocks.map(({ peer, aheadMs }) => [peer, aheadMs]))
    const discovered = new Map(components.discovery?.nodes().map((one) => [one.node, one]))
    const onDemand = new Set(fabric.onDemand?.map(({ peer }) => peer))
    const promotions = components.promotions?.all()
    const labels = components.naming?.labels?.()
    const sites = components.sites?.byNode
    const known = new Set<NodeId>([
      self,
      ...clocks.keys(),
      ...sessions.keys(),
      ...discovered.keys(),
      ...records.keys(),
    ])
    return [...known].sort().map((node) => {
      const isSelf = node === self
      const record = records.get(node)
      // A member shows a new certificate only on its links, so its record may be newer.
      const proven = onDemand.has(node) && record ? undefined : this.#node.seen.get(node)
      const seen = isSelf ? network?.certificate : (proven ?? record)
      const peer = peers.get(node)
      const isDegraded = isSelf ? network?.isDegraded : sessions.get(node)?.isDegraded
      const { addresses = [], state: said } = discovered.get(node) ?? {}
      const gossip = peer === undefined ? said : undefined
      const isConnected = isSelf || peer !== undefined || onDemand.has(node)
      const isWell = isDegraded !== true
      const state = !isConnected ? 'away' : isWell ? 'connected' : 'degraded'
      const isLockedOut = !isConnected && parts.membership.isLockedOut?.(node)
      const clockAheadMs = clocks.get(node)
      const { points, rank } = components.trust.standingOf(node)
      const promotion = seen?.nodeType === 'rhizomorph' && promotions?.get(node)
      const drain = components.maintenance?.describe(node)
      return {
        node,
        ...this.#nameOf(node),
        ...(labels?.has(node) && { labels: [...(labels.get(node) ?? [])] }),
        ...(sites?.has(node) && { site: sites.get(node) }),
        ...(seen && { nodeType: seen.nodeType as NodeTypeName, roles: [...seen.roles] }),
        isSelf,
        isAuthority: authorities.has(node),
        state,
        ...(gossip && { gossip }),
        ...answerOf(peer),
        ...(isLockedOut && { isLockedOut }),
        ...(clockAheadMs !== undefined && { clockAheadMs }),
        ...(points !== undefined && { trust: points }),
        ...(rank === 'barred' && { isBarred: true }),
        ...(promotion && { promotion }),
        ...(drain !== undefined && { drain }),
        // Listing the interfaces is costly, and the components that poll need no addresses.
        get addresses() {
          return isSelf ? [...fabric.addresses] : [...addresses]
        },
        message: isLockedOut
          ? 'locked out'
          : connectionInWords(state, peer, isSelf) + clockNoteOf(clockAheadMs),
      }
    })
  }

  metrics(): readonly Metric[] {
    const gauge = (name: string, help: string, value: number): Metric => ({
      name: `mycelium_${name}`,
      type: 'gauge',
      help,
      values: [{ value }],
    })
    const uptimeS = (this.#node.clock.now() - this.#node.startedAt) / 1_000
    const always = [
      gauge('uptime_seconds', 'Time since the daemon started.', uptimeS),
      gauge('resident_bytes', 'Memory of the daemon.', process.memoryUsage.rss()),
      gauge('ready', '1 if the node is ready.', this.checks().every(({ ok }) => ok) ? 1 : 0),
    ]
    if (!this.#node.running) return always
    const { parts, fabric, components, faults } = this.#node.running
    const { eventsTotal, findingsTotal } = parts.monitor.metrics
    const counter = (name: string, label: string, help: string, counts: object): Metric => ({
      name: `mycelium_${name}`,
      type: 'counter',
      help,
      values: Object.entries(counts).map(([key, value]) => ({
        value: value as number,
        labels: { [label]: key },
      })),
    })
    return [
      ...always,
      gauge('peers', 'Members connected now.', fabric.peers.length),
      gauge('faults', 'Faults that this and connected members report.', faults.all.length),
      gauge('audit_entries', 'Number of the last audit log entry.', parts.audit.metrics.entries),
      {
        name: 'mycelium_peer_round_trip_seconds',
        type: 'gauge',
        help: 'Median round trip of recent heartbeats.',
        values: fabric.peers.flatMap(({ peer, roundTripMs }) =>
          roundTripMs === undefined ? [] : [{ value: roundTripMs / 1_000, labels: { peer } }],
        ),
      },
      counter('refusals', 'reason', 'Handshakes refused.', Object.fromEntries(this.#node.refusals)),
      counter('security_events', 'cause', 'Events the monitor counted.', eventsTotal),
      counter('security_findings', 'rule', 'Violations of monitor rules.', findingsTotal),
      ...components.metrics(),
    ]
  }
}

/**
 * Returns the disk check. A full disk passes: it only fails the checks of parts that cannot write.
 */
function diskCheckOf({ kind, fault }: DiskWatch): Check {
  return {
    name: 'disk',
    ok: kind === undefined || kind === 'full',
    message: fault?.message ?? 'responding',
  }
}

function answerOf(peer: PeerView | undefined): Pick<MemberStatus, 'isSilent' | 'rttMs'> {
  if (peer?.isSilent) return { isSilent: true }
  return peer?.roundTripMs === undefined ? {} : { rttMs: peer.roundTripMs }
}

function connectionInWords(
  state: MemberStatus['state'],
  peer: PeerView | undefined,
  isSelf: boolean,
): string {
  if (isSelf) return state === 'degraded' ? 'certificate expired' : 'this node'
  if (state === 'away') return 'not connected'
  if (peer === undefined) return 'connects on demand'
  if (peer.isSilent) return 'does not answer'
  const how = peer.isRelayed ? 'through a relay' : 'directly'
  return state === 'degraded' ? `certificate expired, connected ${how}` : `connected ${how}`
}

function clockNoteOf(aheadMs = 0): string {
  return isOff(aheadMs) ? `, its clock is ${differenceOf(aheadMs)} this one` : ''
}
