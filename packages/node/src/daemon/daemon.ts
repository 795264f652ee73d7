/** Assembles, starts and stops the daemon of a node. */
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import {
  AlreadyRunningError,
  type Component,
  type Fault,
  type NodeContext,
  type NodeStatus,
  type NodeTypeName,
  NotReadyError,
  type Paths,
  type Releases,
} from '@mycelium/component'
import { type Health, portUsesOf } from '@mycelium/component/core'
import { watchStalls } from '@mycelium/component/diagnostics'
import {
  type AdminServer,
  callerCommands,
  checkedCommand,
  ComponentHost,
  DirectoryGuard,
  EventFeed,
  execute,
  type NodeServices,
  type RemoteDeps,
  screen,
  serveRemote,
  servicesFor,
  startAdminServer,
} from '@mycelium/component/host'
import { type Fabric, type FabricTransport, measureCapabilities } from '@mycelium/fabric'
import { isRevoked, recoveryOf } from '@mycelium/identity'
import type { Clock, NodeId } from '@mycelium/interface'
import {
  DiskWatch,
  FaultExchange,
  faultPeersOf,
  HeavyWorkQueue,
  StallWatch,
  WarningWatch,
} from '@mycelium/management/health'
import {
  JoinCodes,
  keepFormerKey,
  type NodeParts,
  offlineContextOf,
  openNodeParts,
} from '@mycelium/membership'
import { BUILT_IN } from '../composition.ts'
import { removeLedger } from '../config/network-settings.ts'
import type { LoadedConfig } from '../config/read-config.ts'
import { OwnRevocation } from '../core/own-revocation.ts'
import { BootstrapRunner } from './bootstrap-runner.ts'
import { createDaemonClock } from './clock.ts'
import { DaemonConfiguration, type DaemonConfigurationDeps } from './configuration.ts'
import { discover } from './discover.ts'
import { createDispatcher } from './dispatcher.ts'
import type { Executor } from './handlers.ts'
import { configuredPeers, createMeshControl, fabricOfComponents } from './mesh-access.ts'
import { NetworkComponents } from './network-components.ts'
import { createNodeFabric } from './node-fabric.ts'
import { createReleases } from './releases.ts'
import { scoresBy } from './trust-scores.ts'
import { groupOf } from './unix-group.ts'
import { DaemonView, type Running, type ViewedNode } from './view.ts'
import { watchRevocation } from './watch-revocation.ts'

export interface DaemonDeps extends DaemonConfigurationDeps {
  /** @default the machine's clock, which includes time spent in suspend */
  readonly clock?: Clock
  /** @default those of a daemon that cannot restart itself */
  readonly releases?: Releases
  /** @default the daemon takes no part in a shutdown of the network */
  readonly halt?: NodeServices['halt']
}

export interface DaemonInit {
  readonly paths: Paths
  readonly effective: LoadedConfig
  readonly version: string
  /**
   * If true, the workloads that components run end with the daemon.
   * @default false
   */
  readonly isTemporary?: boolean
  /** True under `up --dev`. */
  readonly isDev?: boolean
  /** True in the child process that tries the network's settings. */
  readonly isTrial?: boolean
}

/** How often the node's addresses are polled, since network interfaces come and go. */
const ADDRESSES_MS = 5_000

/** A running node. */
export interface Daemon extends AsyncDisposable {
  /** The path of the admin socket. It accepts requests before the node is ready. */
  readonly socket: string
  readonly status: NodeStatus
  /** The configuration in use. */
  readonly effective: LoadedConfig
  health(reachedBefore?: readonly string[]): Health
}

/**
 * Starts a node and resolves when it listens. Its status shows whether it is ready.
 *
 * Rejects with `ERR_NODE_ALREADY_RUNNING`, with `ERR_NODE_NOT_READY` if the node is not a member of
 * a network, or with the error of a part that fails to start.
 */
export async function startDaemon(deps: DaemonDeps, init: DaemonInit): Promise<Daemon> {
  await using opened = new AsyncDisposableStack()
  const node = new RunningNode(deps, init)
  deps.logger.nodeNames = () => node.view.names()
  const { socket } = init.paths
  const { metricsPort } = init.effective.config
  const server: AdminServer = opened.use(
    await startAdminServer(node.admin, {
      socket,
      version: init.version,
      ...groupOf('mycelium'),
      ...(metricsPort > 0 && { metricsPort }),
    }),
  )
  opened.use(node)
  await node.start()
  deps.logger.log('info', 'node started', { socket, metricsPort: server.metricsPort })
  const ends = opened.move()
  return {
    socket,
    get status() {
      return node.view.status()
    },
    get effective() {
      return node.configuration.effective
    },
    health: (reachedBefore) => node.view.health(reachedBefore),
    [Symbol.asyncDispose]: () => ends.disposeAsync(),
  }
}

class RunningNode implements AsyncDisposable, ViewedNode {
  readonly #deps: DaemonDeps
  readonly init: DaemonInit
  readonly clock: Clock
  readonly stalls: StallWatch
  readonly #heavyWork: HeavyWorkQueue
  readonly startedAt: number
  readonly configuration: DaemonConfiguration
  readonly network: NetworkComponents
  readonly view: DaemonView = new DaemonView(this)
  readonly #ends = new AsyncDisposableStack()
  /** The type and roles of each member when it was last connected. */
  readonly seen = new Map<NodeId, { nodeType: NodeTypeName; roles: readonly string[] }>()
  running: Running | undefined
  readonly #revocation = new OwnRevocation()
  readonly refusals = new Map<string, number>()
  #capabilities: { readonly cores: number; readonly memoryBytes: number } | undefined

  constructor(deps: DaemonDeps, init: DaemonInit) {
    this.#deps = deps
    this.init = init
    this.clock =
      deps.clock ??
      watchStalls((stall) => this.stalls.record('the daemon', stall), createDaemonClock(deps))
    const own = { clock: this.clock, logger: deps.logger }
    this.stalls = new StallWatch(own)
    const isStalling = (): boolean => this.stalls.fault !== undefined
    this.#heavyWork = new HeavyWorkQueue({ ...own, isStalling }, { cores: availableParallelism() })
    this.startedAt = this.clock.now()
    this.configuration = new DaemonConfiguration(deps, init)
    this.network = new NetworkComponents(this, () => this.running?.components)
  }

  get isRevoked(): boolean {
    return this.#revocation.isBelieved
  }

  get admin(): Omit<RemoteDeps, 'authenticate'> {
    return {
      composition: this.init.effective.composition,
      network: this.network,
      execute: (command, options) => execute(createDispatcher(this.executor), command, options),
      screen: (name, caller) => void screen(createDispatcher(this.executor), name, caller),
      checks: () => this.view.checks(),
      metrics: () => this.view.metrics(),
      shownNames: () => this.view.shownNames(),
      names: () => this.view.names(),
    }
  }

  get executor(): Executor {
    const { parts, fabric, components, disk, codes, history } = this.#here
    return {
      parts,
      history,
      tracer: components.tracer,
      logger: this.#deps.logger,
      status: () => this.view.status(),
      effective: () => this.configuration.effective,
      names: () => this.view.names(),
      composition: () => this.network.composition,
      forgetSettings: () => removeLedger(parts.paths),
      refresh: async () => void (await Promise.all([components.refresh(), disk.refresh()])),
      checkMembers: async () => void (await fabric.checkPeers?.()),
      irreplaceable: () => components.irreplaceable(),
      lostWith: (node, options) => components.lostWith(node, options),
      secretsKnownTo: (node) => components.secretsKnownTo(node, {}),
      isRevoked: () => this.isRevoked,
      createCode: (init) => codes.create(init, fabric),
      rejoin: async (token) => {
        await recoveryOf(parts.membership).rejoin(token, {
          dial: async (address, options) => await fabric.dialAddress?.(address, options),
        })
        this.#revocation.rejoined()
      },
      tokenAddresses: () => fabric.addresses,
      call: async (owner, command, options) => {
        // An offline command needs exclusive access to the data directory.
        const isOffline = owner.commands?.[command.name]?.where === 'offline'
        if (isOffline) throw new AlreadyRunningError(parts.paths.socket)
        return await components.call(owner, command, options)
      },
    }
  }

  get #here(): Running {
    if (this.running) return this.running
    throw new NotReadyError('the node is starting', { fix: 'mycelium status --wait' })
  }

  async start(): Promise<void> {
    const { paths, effective } = this.init
    const { config } = effective
    const { clock } = this
    const { logger } = this.#deps
    const trust = scoresBy(() => this.running?.components.judge)
    const parts = this.#ends.use(await openNodeParts({ logger, clock, trust }, { paths, config }))
    const { membership } = parts
    if (membership.status().network === undefined) {
      throw new NotReadyError('this node is a member of no network', {
        fix: 'mycelium up --create to create one, or mycelium join CODE',
      })
    }
    this.#ends.use(await watchRevocation(parts, this.#revocation, logger))
    const codes = this.#ends.use(new JoinCodes({ clock, logger, parts, listen: config.listen }))
    const fabric = this.#ends.use(createNodeFabric({ clock, logger, membership, codes }, config))
    const history = new EventFeed(logger, membership.node)
    const components = this.#ends.use(this.#makeComponents(parts, fabric, history))
    await components.prepare(paths)
    // The configured addresses come last, so that they replace stored ones.
    for (const { peer, addresses } of configuredPeers(effective)) fabric.learn(peer, addresses)
    const bootstrap = this.#ends.use(await this.#makeBootstrap(parts, fabric, components))
    const warnings = new WarningWatch({ clock, logger, fabric, membership })
    const disk = this.#ends.use(new DiskWatch(paths.dataFolder))
    const own = (): readonly Fault[] => components.faults()
    const peers = faultPeersOf(parts, fabric)
    const faults = this.#ends.use(new FaultExchange({ ...peers, clock, logger, own, history }))
    this.running = { parts, bootstrap, warnings, fabric, components, disk, faults, codes, history }
    this.#listen(this.running)
    bootstrap.start()
    await bootstrap.untilFirstOutcome()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.#ends.disposed) await this.running?.components.beforeStop()
    await this.#ends.disposeAsync()
  }

  #makeComponents(parts: NodeParts, fabric: Fabric, history: EventFeed): ComponentHost {
    const { effective, version, isTemporary = false, isDev = false } = this.init
    const { config, composition } = effective
    const deps = { clock: this.clock, logger: this.#deps.logger }
    // The fabric creates each named transport only once, but a component may start many times.
    const transports = new Map<string, FabricTransport>()
    const { membership } = parts
    const services = this.#makeServices(parts, () => host)
    const mesh = createMeshControl({ fabric, membership, effective, components: () => host })
    const directories = new DirectoryGuard(
      { ...parts, ...deps },
      { paths: parts.paths, allowed: config.allowedDirectories },
    )
    const contextOf = (component: Component): NodeContext => ({
      ...offlineContextOf(parts, component),
      ...servicesFor(component, services, { isBuiltIn: BUILT_IN.components.includes(component) }),
      ...deps,
      logger: history.loggerFor(component.words),
      history,
      directories,
      isSelfRevoked: () => this.isRevoked,
      warnings: () => this.view.warnings(),
      signer: parts.signer,
      seed: parts.seed,
      fabric: fabricOfComponents(fabric),
      mesh,
      transport: (name, init) => {
        const key = `${component.name} ${name}`
        const transport = transports.get(key) ?? fabric.transport(name, init)
        transports.set(key, transport)
        return transport
      },
      members: () => this.view.members(),
      labels: () => host.naming?.labels?.() ?? new Map(),
      machineSites: () => host.sites,
      shownNames: () => this.view.shownNames(),
      lastNameOf: async (...args) => await host.naming?.lastNameOf?.(...args),
      hasDiskFault: (node) => this.running?.faults.hasDiskFault(node) ?? false,
      heavyWork: this.#heavyWork,
      call: async (name, input, options) => {
        await this.network.supplyFor(name, options)
        const command = checkedCommand(this.network.composition, name, input, this.view.names())
        return await execute(createDispatcher(this.executor), command, options)
      },
      auditRefusal: (...args) => parts.refusals.append(...args),
      declaredNamespaced: () => host.declaredNamespaced(),
      trust: host.trust,
      workload: host.workload,
      listen: config.listen,
      fixedPorts: portUsesOf(config),
      isRelay: config.relay,
      isTemporary,
      isDev,
      version,
    })
    const host: ComponentHost = new ComponentHost(
      { ...deps, contextOf, config, isSelfRevoked: () => this.isRevoked },
      composition.components,
      (asked) => this.view.findings(asked),
    )
    return host
  }

  #makeServices(parts: NodeParts, host: () => ComponentHost): NodeServices {
    const { logger, releases, halt } = this.#deps
    return {
      configuration: this.configuration,
      releases: releases ?? createReleases({ logger }, this.init),
      loader: this.network,
      keepFormerKey: () => keepFormerKey(parts),
      halt,
      serveCommands: (server, authenticate) => serveRemote(server, { ...this.admin, authenticate }),
      callAs: callerCommands(this.admin),
      declaredSecrets: (...args) => host().declaredSecrets(...args),
      recordStall: (...args) => this.stalls.record(...args),
      followStalls: (listener) => this.stalls.follow(listener),
    }
  }

  async #makeBootstrap(
    { membership }: NodeParts,
    fabric: Fabric,
    components: ComponentHost,
  ): Promise<BootstrapRunner> {
    const { logger } = this.#deps
    const { dataFolder } = this.init.paths
    return await BootstrapRunner.open(
      { clock: this.clock, logger },
      {
        path: join(dataFolder, 'bootstrap.json'),
        steps: {
          bootstrap: async () => {
            await fabric.start()
            await components.start()
            const { network } = membership.status()
            return `member of ${network?.name ?? 'no network'}`
          },
          discovery: async (signal) => {
            try {
              return await discover(fabric, signal)
            } catch (error) {
              // The node may continue alone if it does not need other members.
              if (components.management?.isSelfSufficient()) return 'no other member is connected'
              throw error
            }
          },
          registration: async () => {
            const clock = this.clock
            const init = { folder: dataFolder }
            const { processor, memory } = await measureCapabilities({ clock }, init)
            this.#capabilities = { cores: processor.cores, memoryBytes: memory.totalBytes }
            this.#announce()
            const mebibytes = Math.round(memory.totalBytes / 2 ** 20)
            return `${processor.cores} cores, ${mebibytes} MiB`
          },
          handoff: async (signal) => {
            await components.management?.handOff({ signal })
            await components.naming?.untilNamed()
            return 'managed by the network'
          },
        },
      },
    )
  }

  #listen({ parts, fabric, bootstrap, warnings }: Running): void {
    const { membership } = parts
    const announce = (): void => {
      // The check `listening` reports a port that another program has taken meanwhile.
      fabric.setListening?.(!this.isRevoked).catch(() => {})
      this.#announce()
      warnings.logNew()
      cancel = this.clock.schedule(this.clock.now() + ADDRESSES_MS, announce)
    }
    let cancel = (): void => {}
    fabric.addEventListener('peer:up', () => bootstrap.met())
    membership.addEventListener('certificate:renewed', () => fabric.hurry())
    membership.addEventListener('fact', ({ detail: { kind } }) => {
      if (kind === 'isolation-rotated') fabric.hurry()
    })
    announce()
    this.#ends.defer(() => {
      cancel()
    })
    membership.addEventListener('member:proven', ({ detail: { node, nodeType, roles } }) => {
      this.seen.set(node, { nodeType, roles })
    })
    membership.addEventListener('member:revoked', ({ detail: { node, reason } }) => {
      // A leaving node is waiting for the response. The membership disconnects it afterwards.
      if (node === undefined || node === membership.node || reason === 'left') return
      // A node that has lost only its certificate may rejoin, so it must not be blocked.
      if (isRevoked(membership, node)) fabric.drop(node, 'revoked')
    })
    membership.addEventListener('member:refused', ({ detail: { reason } }) => {
      this.refusals.set(reason, (this.refusals.get(reason) ?? 0) + 1)
    })
  }

  /**
   * Publishes this node's record, as soon as its capabilities are known and whenever it changes.
   */
  #announce(): void {
    const { parts, fabric, components } = this.running ?? {}
    const certificate = parts?.membership.status().network?.certificate
    if (certificate === undefined || this.#capabilities === undefined) return
    const description = {
      addresses: fabric?.addresses ?? [],
      nodeType: certificate.nodeType,
      roles: certificate.roles,
      version: this.init.version,
      ...this.#capabilities,
    }
    components?.management?.announce(description)
    components?.discovery?.announce(description)
  }
}
