import { directoriesOf, isDrained, type NodeContext } from '@mycelium/component'
import { authorityIdsOf, createCrypto, isRevoked, type NetworkId } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import { Mirror, type MirrorInit } from '@mycelium/interface/mirror'
import { NODES_PREFIX, SERVICES_PREFIX } from '../../constants.ts'
import { FactsMirror } from '../../records/facts-mirror.ts'
import type { WatchMachine } from '../../replica/peer-probes.ts'
import { createPrimary } from '../../primary/primary.ts'
import type { Primary, WithKeySpaces } from '../../primary/primary-types.ts'
import { type NodeRecord, Registry } from '../../discovery/registry.ts'
import { createPrimaryTransports } from '../../transports.ts'
import { createWritePolicy } from '../../records/write-policy.ts'
import { keepsState, KnownReplicas, primaryFolder } from './known-replicas.ts'
import { LeaseListener } from './lease-listener.ts'
import { KeptPlaces } from '../witness-records/cached-witnesses.ts'
import { RevokedRemoval } from './revoked-removal.ts'
import type { StateConfig } from './settings.ts'

/**
 * The most watches that wait at a replica for a change. Further ones must poll. A daemon has about
 * 30, and replicas of all releases accept 1,024 requests from a peer.
 */
const POLLS_MAX = 128

/** A node's context, with what the shared state uses of the component `links`. */
export interface StateContext extends NodeContext {
  readonly links: { readonly watchMachine: WatchMachine }
}

/** Runs the shared state in a daemon, with the node registry and the mirror of identity facts. */
export class StateManager implements AsyncDisposable {
  readonly primary: Primary & WithKeySpaces
  readonly network: NetworkId
  readonly leaseListener: LeaseListener
  readonly keptPlaces: KeptPlaces
  /** Returns true if this node knows of its own revocation. */
  readonly isRevoked = (): boolean => this.#deps.isSelfRevoked?.() === true
  readonly #deps: NodeContext
  readonly #ends = new AsyncDisposableStack()
  readonly #stopped = new AbortController()
  #registry: Registry | undefined
  #removal: RevokedRemoval | undefined
  #announced = ''
  #announcing: Promise<void> = Promise.resolve()

  constructor(deps: StateContext, config: StateConfig) {
    const { clock, random, logger, transport, membership, paths } = deps
    const { network } = membership.status()
    if (network === undefined) throw new TypeError('membership must be of a network')
    this.#deps = deps
    this.network = network.id
    const isAuthority = (node: NodeId): boolean =>
      membership.state !== undefined && authorityIdsOf(membership.state).includes(node)
    const replicas = new KnownReplicas(membership)
    const transports = createPrimaryTransports({ transport })
    this.leaseListener = new LeaseListener(transports.leases)
    const directories = directoriesOf(deps)
    this.keptPlaces = this.#ends.use(new KeptPlaces({ ...deps, network: network.id, directories }))
    const crypto = createCrypto()
    const places = () => this.keptPlaces.usable
    const leavesVoteFree = (): boolean => deps.workload?.shutdownPhase?.() === 'flush'
    this.primary = createPrimary(
      {
        clock,
        random,
        logger,
        transports: { ...transports, leases: this.leaseListener },
        hasDiskFault: (node) => deps.hasDiskFault?.(node) ?? false,
        isDrained: (node) => isDrained(deps.workload?.drainOf?.(node)),
        siteOf: (node) => {
          const sites = deps.machineSites?.()
          return sites?.isLossSurvived ? sites.byNode.get(node) : undefined
        },
        watchMachine: (...watch) => deps.links.watchMachine(...watch),
        third: {
          signer: deps.signer,
          crypto,
          network: network.id,
          places,
          leavesVoteFree,
          isRevoked: (node) =>
            node === membership.node ? this.isRevoked() : isRevoked(membership, node),
        },
        policy: createWritePolicy({
          crypto,
          network: network.id,
          isAuthority,
          mayKeep: (node) => replicas.has(node),
        }),
      },
      {
        ...(keepsState(network.certificate.nodeType) && {
          folder: primaryFolder(paths.dataFolder),
        }),
        replacesDamagedLog: true,
        sharesWakeUps: true,
        pollsMax: POLLS_MAX,
        votersMax: config.voters,
        replaceAfterMs: config.replaceVoterSeconds * 1_000,
      },
    )
  }

  /** Resolves when the local replica is open. The status tells whether there is a leader. */
  async start(): Promise<void> {
    const { clock, logger, membership, fabric, signer } = this.#deps
    await this.keptPlaces.open()
    await this.primary.start()
    this.#ends.use(this.primary)
    membership.addEventListener('certificate:renewed', () => this.#followType())
    // The type may have changed while this node was starting.
    this.#followType()
    const { state } = this.primary
    const crypto = createCrypto()
    this.#registry = this.#ends.use(
      new Registry(
        { clock, state, crypto, signer, logger },
        {
          self: membership.node,
          network: this.network,
          onNode: (node, record) => {
            if (node === membership.node || record === undefined) return
            // The record predates the node's knowledge of its revocation, or a restore brought it
            // back.
            if (isRevoked(membership, node)) return this.#removal?.reconcile()
            fabric.learn(node, record.addresses)
          },
        },
      ),
    )
    const facts = this.#ends.use(
      new FactsMirror({
        clock,
        state,
        logger,
        source: {
          facts: () => membership.state?.facts() ?? [],
          learn: async (envelopes) => await membership.learnFacts(envelopes),
        },
      }),
    )
    membership.addEventListener('fact', () => facts.publish())
    const removal = this.#ends.use(this.#makeRemoval(this.#registry))
    this.#removal = removal
    membership.addEventListener('member:revoked', () => removal.reconcile())
    removal.reconcile()
  }

  get registry(): Registry | undefined {
    return this.#registry
  }

  /** Reports whether any key has the prefix, after each change to such a key. */
  watch(
    prefix: string,
    tell: (areThere: boolean) => void,
    init?: Pick<MirrorInit, 'acceptsStale'>,
  ): void {
    const keys = new Set<string>()
    const changed = (key: string, current: unknown): void => {
      if (current === undefined) keys.delete(key)
      else keys.add(key)
      tell(keys.size > 0)
    }
    const { state } = this.primary
    this.#ends.use(new Mirror({ ...this.#deps, state }, { ...init, prefix, changed }))
  }

  /**
   * Publishes this node's record in the registry if it has changed. The next call retries a
   * failure.
   */
  announce(record: NodeRecord): void {
    const text = JSON.stringify(record)
    const registry = this.#registry
    if (text === this.#announced || registry === undefined) return
    this.#announced = text
    const { signal } = this.#stopped
    this.#announcing = this.#announcing
      .then(() => registry.announce(record, { signal }))
      .catch((error: unknown) => {
        if (this.#announced === text) this.#announced = ''
        this.#deps.logger.log('debug', 'node record not published', { error: String(error) })
      })
  }

  /** Starts or stops the local replica, as the type in this node's certificate demands. */
  #followType(): void {
    const { membership, paths } = this.#deps
    const { nodeType } = membership.status().network?.certificate ?? {}
    if (nodeType === undefined) return
    this.primary.setFolder?.(keepsState(nodeType) ? primaryFolder(paths.dataFolder) : undefined)
  }

  #makeRemoval(registry: Registry): RevokedRemoval {
    const { clock, logger, membership } = this.#deps
    const { primary } = this
    return new RevokedRemoval(
      { clock, logger },
      {
        mayRemove: () => membership.status().network?.isAuthority === true,
        isRevoked: (node) => isRevoked(membership, node),
        records: () => [
          ...registry.nodes.map(({ node }) => ({ node, key: `${NODES_PREFIX}${node}` })),
          ...registry.services().map(({ service, node, name }) => {
            return { node, key: `${SERVICES_PREFIX}${service}/${node}/${name}` }
          }),
        ],
        members: async (signal) => {
          return (await primary.members({ signal })).members.map(({ node }) => node)
        },
        deleteRecord: async (key, signal) => {
          const success = [{ type: 'delete', range: { key } } as const]
          await primary.state.transact({ compare: [], success }, { signal })
        },
        removeMember: (node, signal) => primary.changeMembers({ type: 'remove', node }, { signal }),
      },
    )
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort(new Error('the node stops'))
    await this.#announcing
    await this.#ends.disposeAsync()
  }
}
