import { statfs } from 'node:fs/promises'
import { availableParallelism, loadavg } from 'node:os'
import {
  type DrainState,
  isDrained,
  isReachable,
  type MemberStatus,
  type NodeContext,
  type Offer,
  type SharedState,
} from '@mycelium/component'
import {
  describeSiteDelay,
  judgeNode,
  type NodeLabels,
  trustDomainOf,
} from '@mycelium/component/core'
import { publicKeyOf } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import { COPIES_MAX } from '../../constants.ts'
import type { StorageTrust } from '../../core/placement/placement.ts'
import type { KnownNode, VolumeSituation } from '../../core/placement/plan-volume.ts'
import type { PeerResponse, PeerRpc } from '../peer-rpc.ts'
import type { VolumeDefinition } from '../definitions/definition.ts'
import { copiesFolderOf } from '../paths.ts'
import type { VolumesConfig } from '../settings.ts'

/** The service that every node with a running engine announces. */
const SERVICE = 'mycelium-volumes'
/**
 * The placement score of each trust rank. An unproven node is chosen last but may store any class
 * of data, because trust grows only through verified tasks, which many networks never run.
 */
const SCORES = { trusted: 1, unproven: 0.9, barred: 0 } as const
/** How long the list of members is reused in a large network, where making it is slow. */
const MEMBERS_AGE_MS_MAX = 1_000

type MembersDeps = Pick<
  NodeContext,
  | 'clock'
  | 'membership'
  | 'members'
  | 'fabric'
  | 'mesh'
  | 'folder'
  | 'trust'
  | 'workload'
  | 'labels'
  | 'machineSites'
> &
  Pick<SharedState, 'directory'> & { readonly rpc: PeerRpc }

/** The network's nodes as volumes see them: their permissions, reachability and free space. */
export class Members {
  readonly #deps: MembersDeps
  readonly #config: VolumesConfig
  /** Decoding an id is slow, and `isRemoved` runs for every replica several times a second. */
  readonly #publicKeys = new Map<string, Uint8Array>()
  #listed: { readonly at: number; readonly byNode: ReadonlyMap<string, MemberStatus> } | undefined
  /** The id under which this node had its replicas before its key was replaced. */
  former: NodeId | undefined

  constructor(deps: MembersDeps, config: VolumesConfig) {
    this.#deps = deps
    this.#config = config
  }

  get trust(): StorageTrust {
    return {
      scoreOf: (node) => SCORES[this.#deps.trust.standingOf(node).rank],
      domainOf: (node) => trustDomainOf(node, this.labels.get(node)),
    }
  }

  /** The minimum number of replicas, from the network policy `volumes.copies`. */
  get copiesLeast(): number {
    return Math.min(COPIES_MAX, Number(this.#deps.trust.policy('volumes.copies')) || 1)
  }

  get offer(): Offer {
    const { zone, volumeCopies } = this.#config
    // A machine that will return keeps its replicas. Its figures say that it takes no new ones.
    const state = this.drainOf(this.#deps.membership.node)
    const keepsCopies = isDrained(state) && state !== 'for-good' ? volumeCopies : this.#takesCopies
    return {
      service: SERVICE,
      details: {
        ...(zone !== '' && { zone: [zone] }),
        copies: [String(keepsCopies)],
        rules: [],
        engines: [],
      },
    }
  }

  /** Returns why a node is out of service, if it is. */
  readonly drainOf = (node: NodeId): DrainState | undefined => this.#deps.workload?.drainOf?.(node)

  get authorities(): readonly NodeId[] {
    return this.#deps.membership.status().network?.authorities ?? []
  }

  /** The reachable nodes whose engine is running. */
  get serving(): readonly NodeId[] {
    return this.#deps.directory
      .offersOf(SERVICE)
      .filter(({ isReached }) => isReached)
      .map(({ node }) => node)
  }

  /** The reachable full nodes whose engine is running. They alone maintain volumes. */
  get maintainers(): readonly NodeId[] {
    const authorities = new Set(this.authorities)
    return this.serving.filter((node) => authorities.has(node))
  }

  /** A text that changes with anything about the nodes on which the plan for a volume depends. */
  get fingerprint(): string {
    const { directory, trust, membership } = this.#deps
    const offers = directory.offersOf(SERVICE)
    const ids = offers.map(({ node }) => node)
    const { authorities, facts } = membership.status().network ?? {}
    return JSON.stringify([
      this.describe(ids),
      offers.map(({ node, details }) => [details, this.drainOf(node), trust.standingOf(node).rank]),
      [...this.labels],
      { authorities, facts, isMeshPartial: this.isMeshPartial },
    ])
  }

  get labels(): NodeLabels {
    return this.#deps.labels?.() ?? new Map()
  }

  /** Returns the nodes whose release cannot read the volume's definition. */
  outdatedFor({ version }: Pick<VolumeDefinition, 'version'>): readonly NodeId[] {
    const offers = version === 1 ? [] : this.#deps.directory.offersOf(SERVICE)
    const feature = version === 2 ? 'rules' : 'engines'
    return offers.filter(({ details }) => !details?.[feature]).map(({ node }) => node)
  }

  /** Returns what placement needs to know of a volume, apart from its size. */
  wishOf({ copies, dataClass, on, rules }: VolumeDefinition): VolumeSituation['wish'] {
    const ofNetwork = this.#deps.machineSites?.()?.isLossSurvived ? 'spread' : undefined
    const sites = rules?.sites === 'one' || rules?.sites === 'spread' ? rules.sites : ofNetwork
    return { copies, dataClass, prefer: on as NodeId[], sites }
  }

  /** Says what replicas in several sites cost a writer on the first of these nodes. */
  describeDelay(nodes: readonly string[]): string | undefined {
    return describeSiteDelay(this.#deps.machineSites?.(), nodes, 'each write')
  }

  /** Adds to each node what the volume's rules say of it. */
  checkRules(volume: VolumeDefinition, nodes: readonly KnownNode[]): KnownNode[] {
    const { labels } = this
    const outdated = this.outdatedFor(volume)
    return nodes.map((one) => ({
      ...one,
      ...(outdated.includes(one.node) && { unmet: 'it runs a release without --require' }),
      ...judgeNode(volume.rules, { node: one.node, labels: labels.get(one.node) }),
    }))
  }

  /** True while this node has links to only some of the members. */
  get isMeshPartial(): boolean {
    return this.#deps.mesh?.isPartial() === true
  }

  get isVoter(): boolean {
    return this.#deps.mesh?.isVoter() === true
  }

  get all(): readonly NodeId[] {
    return this.#deps.members().map(({ node }) => node as NodeId)
  }

  readonly isReached = (node: NodeId): boolean => isReachable(this.#deps, node)

  /** Returns the nodes that may open the volume. */
  usersOf(definition: VolumeDefinition | undefined): readonly string[] {
    const allowed = definition?.allow.filter((node) => !this.isRemoved(node)) ?? []
    return [...new Set([...this.authorities, ...allowed])]
  }

  isRemoved(node: string): boolean {
    const key = this.#publicKeys.get(node) ?? publicKeyOf(node)
    this.#publicKeys.set(node, key)
    return this.#deps.membership.state?.isNodeRevoked(key) === true
  }

  /** Describes nodes from local knowledge only, assuming unlimited free space. */
  describe(nodes: readonly NodeId[]): KnownNode[] {
    const offers = new Map(this.#deps.directory.offersOf(SERVICE).map((one) => [one.node, one]))
    const members = this.#members
    const sites = this.#deps.machineSites?.()?.byNode
    return [...new Set(nodes)].map((node) => {
      const details = offers.get(node)?.details
      const { nodeType, isAuthority } = members.get(node) ?? {}
      const isClient = nodeType === 'hypha' && isAuthority !== true
      return {
        node,
        nodeClass: nodeType === 'hypha' || nodeType === 'rhizomorph' ? nodeType : 'sclerotium',
        presence: this.isRemoved(node) ? 'removed' : this.isReached(node) ? 'reached' : 'away',
        takesCopies: !isClient && details?.['copies']?.[0] !== 'false',
        zone: details?.['zone']?.[0] ?? '',
        site: sites?.get(node),
        freeBytes: Number.MAX_SAFE_INTEGER,
        load: 0,
        isUnproven: this.#deps.trust.standingOf(node).rank === 'unproven',
      }
    })
  }

  /** Asks nodes for their current free space and load, and returns those that respond. */
  async measure(nodes: readonly KnownNode[], signal: AbortSignal): Promise<KnownNode[]> {
    const answers = await Promise.allSettled(
      nodes.map(({ node }) => this.#deps.rpc.ask(node, { type: 'figures' }, signal)),
    )
    // A node that had no link before has only now proved its type.
    this.#listed = undefined
    return this.describe(nodes.map(({ node }) => node)).flatMap((one, index) => {
      const answer = answers[index]
      return answer?.status === 'fulfilled' ? { ...one, ...answer.value } : []
    })
  }

  async ownFigures(): Promise<PeerResponse<'figures'>> {
    const { folder } = this.#deps
    // The replica directory may be on its own disk, and does not exist before the first replica.
    const { bavail, bsize } = await statfs(copiesFolderOf(folder)).catch(() => statfs(folder))
    const [, runnable = 0] = loadavg()
    // The load stays below 1, so free space still matters among busy machines.
    const load = runnable / (runnable + availableParallelism())
    return {
      freeBytes: bavail * bsize,
      load,
      zone: this.#config.zone,
      // A replica that is planned as a new one would be compared in full.
      takesCopies: this.#takesCopies && (this.former === undefined || this.isRemoved(this.former)),
    }
  }

  get #members(): ReadonlyMap<string, MemberStatus> {
    const { clock, members } = this.#deps
    const at = clock.now()
    if (!this.#listed || !this.isMeshPartial || at - this.#listed.at >= MEMBERS_AGE_MS_MAX) {
      this.#listed = { at, byNode: new Map(members().map((one) => [one.node, one])) }
    }
    return this.#listed.byNode
  }

  get #takesCopies(): boolean {
    return this.#config.volumeCopies && (this.#deps.workload?.takesWork() ?? true)
  }
}
