import { rmdir } from 'node:fs/promises'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import {
  type Finding,
  isDrained,
  isReachable,
  mayWriteFormat,
  NotReadyError,
} from '@mycelium/component'
import { VMS_MAX } from '@mycelium/gateway'
import type { AbortOptions, BulkChannel, NodeId } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import {
  OwnGateway,
  POLL_INTERVAL_MS,
  type ServiceGateway,
  SettlingLoop,
  usableGateways,
} from '@mycelium/lan'
import { type GatewayOffer, VMS_PREFIX } from '@mycelium/lan/core'
import { createUnixChannels, type UnixChannels } from '@mycelium/rhizomorph'
import type { PairStanding } from '@mycelium/spores'
import { withLoad } from '../core/load/machine-load.ts'
import { LocalGrants } from './supervisor/local-grants.ts'
import { LoadSurvey } from './load/peer-rpc.ts'
import { readerDetails } from './offer/abilities.ts'
import { bootFilesOf } from './images/boot-files.ts'
import { UserData } from './own-loader/user-data.ts'
import { Consoles } from './supervisor/consoles.ts'
import { afterEnd, type VmDefinition } from './definition.ts'
import { VmStore } from './store.ts'
import type { KnownHost } from './placement/fit-hosts.ts'
import { diskFolderOf, hostFolderOf } from './folders.ts'
import { isDiskOutOfReach } from './disks/describe-files.ts'
import { VmHealth } from './health/vm-health.ts'
import { acceptHosts } from './leases/host-channels.ts'
import { listenForReleases } from './supervisor/spawn-host.ts'
import { HostSurvey } from './leases/host-survey.ts'
import { DAEMON_TIMES, idleKeepAliveOf } from '../host-protocol/channel-times.ts'
import { SharedKeepAlive } from './supervisor/shared-keep-alive.ts'
import { DAEMON, hostSocketName } from '../host-protocol/host-wire.ts'
import type { ImageManager } from './images/image-manager.ts'
import { LocalHosts } from './supervisor/local-hosts.ts'
import { HostRepair } from './placement/repair.ts'
import { MergedChannels } from './supervisor/merged-channels.ts'
import * as formats from './placement/new-formats.ts'
import { type HostsOptions, Placement, type VmToPlace } from './placement/placement.ts'
import { screenPurpose, snapshotsPurpose } from '../host-protocol/purposes.ts'
import { IdleDisks } from './disks/idle-disks.ts'
import { VmLeases } from './leases/vm-leases.ts'
import { serveDisk } from './volume/serve-disk.ts'
import { VmVolumes } from './volume/vm-volumes.ts'
import type { VmManagerDeps, VmManagerInit } from './context.ts'
import type { DiskSweeper } from './disks/disk-sweeper.ts'
import { endRevokedHosts } from './supervisor/end-revoked-hosts.ts'
import { KnownNodes, OFFER_MS_MAX } from './placement/known-nodes.ts'
import { GuestTurns } from './supervisor/guest-turns.ts'
import { VmReconciler } from './reconciler.ts'
import { watchNetwork } from './watch-network.ts'

/** A host process has up to four channels to its daemon, and may overlap with its successor. */
const NEAR_CHANNELS_MAX = 8 * VMS_MAX

/**
 * The VM subsystem of a daemon. It hosts the VMs assigned to this node and acts as their gateway
 * where it can.
 */
export class VmManager implements AsyncDisposable {
  readonly images: ImageManager
  readonly placement: Placement
  readonly leases: VmLeases
  readonly volumes: VmVolumes
  readonly own: OwnGateway<VmDefinition>
  readonly health: VmHealth
  readonly survey: HostSurvey
  readonly loads: LoadSurvey
  readonly idleDisks: IdleDisks
  readonly userData: UserData
  readonly #nodes: KnownNodes
  readonly #deps: VmManagerDeps
  readonly #init: VmManagerInit
  readonly #self: NodeId
  readonly #near: UnixChannels
  readonly #ends = new AsyncDisposableStack()
  readonly #stopped = new AbortController()
  readonly #loop: SettlingLoop
  /** The loops that a change of the VMs or of the network wakes. */
  readonly loops: Set<Pick<SettlingLoop, 'changed'>> = new Set()
  #definitions: VmStore | undefined
  #hosts: LocalHosts | undefined
  #grants: LocalGrants | undefined
  #consoles: Consoles | undefined
  #keepAlive: SharedKeepAlive | undefined
  #reconciler: VmReconciler | undefined

  constructor(deps: VmManagerDeps, init: VmManagerInit) {
    const { clock, random, membership, paths } = deps
    this.#deps = deps
    this.#init = init
    this.#self = membership.node
    this.#nodes = new KnownNodes(deps, this.#stopped.signal)
    const timing = { dueAt: () => this.#reconciler?.dueAt ?? 0, firstDelayMs: POLL_INTERVAL_MS }
    this.#loop = new SettlingLoop(deps, { name: 'VMs', ...timing, signal: this.#stopped.signal })
    const folder = hostFolderOf(paths.socket)
    const near = { local: DAEMON, folder, sessionsMax: NEAR_CHANNELS_MAX, ...DAEMON_TIMES }
    this.#near = createUnixChannels({ clock, random, idleKeepAlive: idleKeepAliveOf }, near)
    const channels = new MergedChannels([this.#near, deps.channels])
    const reachesLan = (namespace: string): boolean => this.definitions.reachesLan(namespace)
    const offerDetails = () => readerDetails(deps.releases)
    const silentSince = (node: NodeId) => this.#keepAlive?.silentSince(node)
    this.own = new OwnGateway(
      { ...deps, channels, reachesLan, self: this.#self, offerDetails, silentSince },
      init,
    )
    this.images = deps.images
    this.loads = new LoadSurvey({ ...deps, transport: deps.hostingTransport })
    this.idleDisks = this.#ends.use(
      new IdleDisks(clock, diskFolderOf(paths.dataFolder), () => formats.mayLogBlocks(deps)),
    )
    this.leases = new VmLeases(deps, this.#stopped.signal)
    this.survey = this.#ends.use(
      new HostSurvey({
        ...deps,
        holdingOf: async (vm) => (await this.#hosts?.holdingOf(vm)) ?? 'unknown',
      }),
    )
    this.volumes = new VmVolumes({
      volumes: deps.volumes,
      resize: (name, sizeBytes, options) =>
        deps.call('volume.resize', { name, sizeBytes }, options),
      definitions: () => this.definitions,
      imageOf: (vm) => bootFilesOf(vm, (image) => this.ensureImage(image)),
    })
    this.placement = new Placement({
      ...deps,
      offersOf: (service) => this.#nodes.offersOf(service),
      gateways: () => this.gateways.map(({ node }) => node),
      definitions: () => this.#definitions?.all ?? [],
      activeOf: async (name) => (await this.leases.view(name)).active,
    })
    this.userData = new UserData({
      ...deps,
      placement: this.placement,
      definitions: () => this.definitions,
      stopped: this.#stopped.signal,
    })
    this.health = new VmHealth({
      ...deps,
      self: this.#self,
      diskFolder: diskFolderOf(paths.dataFolder),
      view: (name) => this.leases.view(name),
      hostState: (name) => this.#hosts?.get(name)?.state,
      isHosting: (name) => this.#hosts?.isHosting(name) === true,
      isDataDiskHung: () => deps.primary.status().logFault === 'hung',
      sourcesOf: (vm) => this.placement.diskSources(vm),
      onSetAside: () => this.sweeper?.sweepSoon(),
      hasImage: (image) => this.images.has(image),
      fetchImage: (image) => this.ensureImage(image),
      isOlderThanDaemon: ({ name }) =>
        (this.#definitions?.changedAt(name) ?? Infinity) < performance.timeOrigin,
    })
  }

  /** True if there is a VM or a leftover of one, or if that is not known yet. */
  get hasWork(): boolean {
    if (this.#definitions?.isWhole !== true) return true
    const hasDisks = this.sweeper?.hasDisks === true
    return this.#definitions.all.length > 0 || this.hostStates.length > 0 || hasDisks
  }

  /** True once the VM definitions have been read. */
  get areKnown(): boolean {
    return this.#definitions?.isWhole === true
  }

  get hostStates(): LocalHosts['states'] {
    return this.#hosts?.states ?? []
  }

  /**
   * Waits briefly until the VM definitions have been read. Rejects if the shared state cannot be
   * read.
   */
  async untilKnown(options: AbortOptions): Promise<void> {
    if (this.#definitions?.isWhole !== false) return
    const { clock, state } = this.#deps
    await state.range({ prefix: VMS_PREFIX }, { ...options, limit: 1 })
    await Promise.race([this.#definitions.whole, pause(OFFER_MS_MAX, this.#stopped.signal, clock)])
  }

  /** See {@link formats.withNewDevices}. */
  withNewDevices(vm: VmDefinition): VmDefinition {
    return formats.withNewDevices({ ...this.#deps, placement: this.placement }, vm)
  }

  /** See {@link formats.mayHaveColdCeilings}. */
  get mayHaveCeilings(): boolean {
    return formats.mayHaveColdCeilings(this.#deps)
  }

  /** See {@link formats.mayHaveNewDevices}. */
  mayHaveNewDevices(vm: Pick<VmDefinition, 'hosts' | 'gateways'>): boolean {
    return formats.mayHaveNewDevices({ ...this.#deps, placement: this.placement }, vm)
  }

  /** Whether a guest under KVM may get AVX. A release without it would find all hosts unfit. */
  get mayEnableAvx(): boolean {
    return mayWriteFormat(this.#deps, 'vm-cpu', 1)
  }

  /** See {@link formats.mayHaveExtras}. */
  get mayHaveExtras(): boolean {
    return formats.mayHaveExtras(this.#deps)
  }

  /** See {@link formats.planLanMac}. */
  planLanMac(vm: Pick<VmDefinition, 'name' | 'hosts' | 'gateways'>): string {
    return formats.planLanMac({ ...this.#deps, placement: this.placement }, vm)
  }

  /** The faults of this machine's guests, their files and their memory. */
  get faults(): readonly Finding[] {
    return [this.health, this.#grants, this.sweeper].flatMap((part) => part?.faults ?? [])
  }

  get sweeper(): DiskSweeper | undefined {
    return this.#reconciler?.sweeper
  }

  /** The number of voters, or 0 if this node does not know it. */
  get voterCount(): number {
    return this.#nodes.voters.length
  }

  /** The status of a group of two machines and a witness, if this node is one of the two. */
  get pair(): PairStanding | undefined {
    return this.#deps.primary.status().pair
  }

  get definitions(): VmStore {
    if (this.#definitions?.isWhole === true) return this.#definitions
    throw new NotReadyError('the VMs of the network are not known here yet')
  }

  get hosts(): LocalHosts {
    if (this.#hosts) return this.#hosts
    throw new NotReadyError('the node is starting')
  }

  get consoles(): Consoles {
    if (this.#consoles) return this.#consoles
    throw new NotReadyError('the node is starting')
  }

  get gateway(): ServiceGateway<VmDefinition> | undefined {
    return this.own.gateway
  }

  async start(): Promise<void> {
    const { clock, logger, primary } = this.#deps
    const changed = (): void => this.loops.forEach((loop) => loop.changed())
    const definitions = new VmStore(this.#deps, changed)
    this.#definitions = this.#ends.use(definitions)
    await this.#near.start()
    this.#ends.use(this.#near)
    const keepAlive = (this.#keepAlive = this.#startKeepAlive())
    const hosts = this.#createHosts(definitions, keepAlive, changed)
    this.#hosts = this.#ends.use(hosts)
    const grants = this.#ends.use(new LocalGrants(this.#deps, hosts, this.placement))
    this.#grants = grants
    this.#deps.hosting.hosts = hosts.byVm
    this.#ends.defer(async () => {
      if (this.#deps.isSelfRevoked?.() !== true) return
      const hasLeader = (): boolean => primary.status().leader !== undefined
      await endRevokedHosts({ clock, hosts: () => hosts.all, hasLeader })
    })
    this.#ends.use(this.health).start()
    const repair = this.#startRepair(definitions)
    const { health, idleDisks, own, userData } = this
    const parts = {
      definitions,
      hosts,
      grants,
      repair,
      health,
      idleDisks,
      own,
      userData,
      keepAlive,
      nodes: this.#nodes,
      bootOrder: this.#init.bootOrder,
    }
    const reconciler = new VmReconciler(this.#deps, parts)
    this.#reconciler = reconciler
    this.#consoles = this.#ends.use(new Consoles({ ...this.#deps, hosts, vms: this.leases }))
    this.#ends.use(
      await listenForReleases(this.#near.socketPath('release' as NodeId), (message) => {
        primary.leases.giveBack(message, this.#stopped).catch((error: unknown) => {
          logger.log('debug', 'lease not released', { error: String(error) })
        })
      }),
    )
    void acceptHosts({ near: this.#near, logger }, (one) => hosts.serve(one), this.#stopped)
    this.#ends.use(this.own)
    if (this.#init.gateway !== '') await this.own.open({ address: this.#init.gateway })
    this.loops.add(this.#loop)
    this.own.whenOpen(changed)
    watchNetwork(this.#deps, changed, this.#stopped.signal)
    void this.#loop.run(() => reconciler.reconcile())
  }

  /** Stops the manager. Host processes keep running, unless this node is revoked. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort(new Error('the node stops'))
    const { hasWork } = this
    await this.#ends.disposeAsync()
    // The next daemon would take the directory as a sign of VMs. `rmdir` keeps it if it holds a
    // socket.
    if (!hasWork) await rmdir(hostFolderOf(this.#deps.paths.socket)).catch(() => {})
  }

  /** The hosts and gateways of this node's VMs, with which its host processes have channels. */
  get partners(): readonly NodeId[] {
    const hosted = this.#definitions?.all.filter(({ hosts }) => hosts.includes(this.#self)) ?? []
    return hosted.flatMap(({ hosts, gateways }) => [...hosts, ...gateways])
  }

  /** The reachable gateways. */
  get gateways(): readonly GatewayOffer[] {
    return this.#nodes.gateways
  }

  /** See {@link KnownNodes.findGateways}. */
  findGateways(options?: AbortOptions): Promise<readonly GatewayOffer[]> {
    return this.#nodes.findGateways(options)
  }

  /** Returns the hosts for a boot, as {@link KnownNodes.findHosts} does, with their load. */
  async findHosts(
    vm: VmToPlace,
    options?: AbortOptions & HostsOptions,
  ): Promise<readonly KnownHost[]> {
    const hosts = await this.#nodes.findHosts(this.placement, vm, options)
    const loads = await this.loads.ask()
    return hosts.map((host) => withLoad(host, loads.get(host.node)))
  }

  /** Fetches an image, unless it is here. */
  ensureImage(image: VmDefinition['image']): ReturnType<ImageManager['ensure']> {
    const nodes = this.#nodes.imageSources(image, this.#definitions?.all ?? [])
    return this.images.ensure(image, nodes, this.#stopped)
  }

  /** Opens a channel to the VM's host process, for the snapshots of its disk. */
  openSnapshotChannel(vm: string, signal: AbortSignal): Promise<BulkChannel> {
    return this.#near.open(hostSocketName(vm), snapshotsPurpose(vm), { signal })
  }

  /** Opens a channel to the VM's host process, for one viewer of its screen. */
  openScreenChannel(vm: string, signal: AbortSignal): Promise<BulkChannel> {
    return this.#near.open(hostSocketName(vm), screenPurpose(vm), { signal })
  }

  #startKeepAlive(): SharedKeepAlive {
    const changed = (): void => {
      for (const host of this.#hosts?.all ?? []) host.tellHeard()
      this.#deps.links.setIdleKeepAlive((channel) =>
        keepAlive.isHeard(channel.remote) ? idleKeepAliveOf(channel) : undefined,
      )
    }
    const keepAlive = new SharedKeepAlive({ ...this.#deps, changed }, this.#stopped.signal)
    return keepAlive
  }

  #createHosts(definitions: VmStore, keepAlive: SharedKeepAlive, changed: () => void): LocalHosts {
    const { logger, links, hosting, paths } = this.#deps
    const folder = hostFolderOf(paths.socket)
    const turns = new GuestTurns(
      {
        ...this.#deps,
        self: this.#self,
        definitions: () => definitions.all,
        hostOf: (vm) => this.#hosts?.get(vm),
        keepsMemoryFor: (vm) => this.#grants?.keepsMemoryFor(vm) === true,
        activeOf: async (vm) => (await this.leases.view(vm)).active,
      },
      this.#init.bootOrder,
    )
    return new LocalHosts(
      {
        ...this.#deps,
        turns,
        near: this.#near,
        askNode: (to, question) => links.ask(to, question),
        isHeard: (node) => keepAlive.isHeard(node),
        isDrained: () => isDrained(this.#deps.workload?.drainOf?.(this.#self)),
        isShuttingDown: () => this.#deps.workload?.shutdownPhase?.() !== undefined,
        claim: async (vm, claim) => (await this.#grants?.relay(vm, claim)) ?? [],
        leaseListener: this.#deps.leaseDoor,
        serveDisk: (channel) => serveDisk(this.#deps, channel),
        ttlMsMin: () => this.pair?.leaseTtlMs ?? 0,
        refusals: hosting.refusals,
        failures: hosting.failures,
        bootImage: (vm) => bootFilesOf(vm, (image) => this.ensureImage(image)),
        withUserData: (definition) => this.userData.openedForHost(definition),
        hasEnded: async (definition) => await this.#hasEnded(definition),
        stateChanged: (vm, state) => this.health.hostChanged(vm, state),
        changed,
        notMoved: (vm, { attempt, why }) => {
          definitions.refuseMove(vm, attempt, why, this.#stopped).catch((error: unknown) => {
            logger.log('debug', 'failed migration not recorded', { vm, error: String(error) })
          })
        },
      },
      {
        self: this.#self,
        seed: this.#deps.seed,
        version: this.#deps.version,
        folder,
        logFolder: join(paths.dataFolder, 'endophytes'),
        diskFolder: diskFolderOf(paths.dataFolder),
        areBound: this.#deps.isTemporary,
        startsMax: availableParallelism(),
      },
    )
  }

  #startRepair(definitions: VmStore): HostRepair {
    const { clock, logger } = this.#deps
    return this.#ends.use(
      new HostRepair({
        clock,
        logger,
        self: this.#self,
        isReachable: (node) => isReachable(this.#deps, node),
        view: (name) => this.leases.view(name),
        ask: ({ name, hosts }) => this.survey.ask(name, hosts),
        plan: (definition, lost) => this.placement.plan(definition, lost),
        withDrains: (definition, lost) => this.placement.withDrains(definition, lost),
        unfitFor: (definition) => this.placement.unfitFor(definition),
        canBoot: (definition) => this.health.canBoot(definition),
        lacksDisk: async (vm) => isDiskOutOfReach(vm, await this.placement.candidates(vm)),
        gatewaysOf: (vm) => usableGateways(vm, this.gateways, definitions.used),
        placeVolume: (definition) => this.volumes.follow(definition, this.#stopped),
        resume: this.#init.resume,
        change: (name, change) => definitions.change(name, change, this.#stopped),
      }),
    )
  }

  /** Returns true if the guest has shut down, and applies its restart policy to the definition. */
  async #hasEnded({ name, bootEpoch }: VmDefinition): Promise<boolean> {
    const { view, record } = await this.leases.view(name)
    if (record?.state !== 'stopped' || view.epoch <= BigInt(bootEpoch)) return false
    await this.definitions.change(
      name,
      (now) => (now.bootEpoch === bootEpoch ? afterEnd(now, view.epoch) : undefined),
      this.#stopped,
    )
    return true
  }
}
