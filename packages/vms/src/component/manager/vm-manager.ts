import { rmdir } from 'node:fs/promises'
import { join } from 'node:path'
import {
  type ConfigOf,
  isReachable,
  type KnownOffer,
  type NodeContext,
  NotReadyError,
} from '@mycelium/component'
import type { AbortOptions, BulkChannel, MonotonicMs, NodeId } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import { AsyncDisposableStack } from '@mycelium/interface/disposal'
import {
  gatewaysIn,
  OwnGateway,
  POLL_INTERVAL_MS,
  type ServiceGateway,
  SettlingLoop,
  usableGateways,
} from '@mycelium/lan'
import type { GatewayOffer } from '@mycelium/lan/core'
import { createUnixChannels, type UnixChannels } from '@mycelium/rhizomorph'
import type { NodeLinks } from '@mycelium/rhizomorph/component'
import type { PairStanding } from '@mycelium/spores'
import type { PrimaryState } from '@mycelium/spores/component'
import type { VolumesOfNode } from '@mycelium/storage/component'
import { READS_DEFINITIONS } from '../hosting/abilities.ts'
import { Consoles } from '../screen/consoles.ts'
import { VMS_PREFIX } from '../../constants.ts'
import { chooseLeaseServers } from '../../core/lease-servers.ts'
import { NodeVersions } from '../../core/node-versions.ts'
import { afterEnd, type VmDefinition } from '../definition.ts'
import { VmStore } from '../store.ts'
import { sweepDisks, wantedDiskNamesOf } from '../reconciler/disk-folders.ts'
import type { KnownHost } from '../placement/fit-hosts.ts'
import { diskFolderOf, hostFolderOf } from '../folders.ts'
import { nextCheckAt, VmHealth } from '../health/vm-health.ts'
import { acceptHosts } from '../channels/host-channels.ts'
import { listenForReleases } from '../reconciler/host-folder.ts'
import { HostSurvey } from '../reconciler/host-survey.ts'
import { DAEMON_TIMES } from '../channels/channel-times.ts'
import { DAEMON, hostSocketName, type Surroundings } from '../channels/host-wire.ts'
import type { HostingOfNode } from '../hosting/hosting.ts'
import type { ImageManager } from '../images/image-manager.ts'
import { LocalHosts } from '../reconciler/local-hosts.ts'
import { HostRepair } from '../reconciler/repair.ts'
import { MergedChannels } from '../channels/merged-channels.ts'
import { Placement, type VmToPlace } from '../placement/placement.ts'
import type { VmsShape } from '../settings.ts'
import { screenPurpose, snapshotsPurpose } from '../channels/purposes.ts'
import { IdleDisks } from '../snapshots/idle-disks.ts'
import { LocalTuning } from '../tuning/local-tuning.ts'
import { VmLeases } from '../leases/vm-leases.ts'
import { serveDisk } from '../volume/serve-disk.ts'
import { VmVolumes } from '../volume/vm-volumes.ts'
import { watchNetwork } from './watch-network.ts'

/** How long the offer of a newly started gateway or host may take to become known. */
const OFFER_MS_MAX = 5_000
const SWEEP_MS = 600_000

export interface VmManagerDeps
  extends NodeContext, NodeLinks, PrimaryState, HostingOfNode, VolumesOfNode {
  readonly images: ImageManager
}

export interface VmManagerInit extends Pick<ConfigOf<VmsShape>, 'gateway' | 'gatewayOffload'> {
  /** Finishes or undoes a change whose daemon may have died. {@link HostRepair} calls it. */
  readonly resume: (definition: VmDefinition) => Promise<void>
}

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
  readonly idleDisks: IdleDisks
  readonly #tuning: LocalTuning
  readonly #versions = new NodeVersions()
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
  #consoles: Consoles | undefined
  #repair: HostRepair | undefined
  #knownVoters: readonly NodeId[] = []
  /** When to look for orphaned disks next. */
  #sweepAt = 0
  /** True if there may be disks here that still have to be removed. */
  #hasDisks = false
  /** True if the last pass has skipped a VM because its disk was open. */
  #awaitsDisk = false

  constructor(deps: VmManagerDeps, init: VmManagerInit) {
    const { clock, random, membership, paths } = deps
    this.#deps = deps
    this.#init = init
    this.#self = membership.node
    const timing = { dueAt: () => this.#dueAt, firstDelayMs: POLL_INTERVAL_MS }
    this.#loop = new SettlingLoop(deps, { name: 'VMs', ...timing, signal: this.#stopped.signal })
    const folder = hostFolderOf(paths.socket)
    this.#near = createUnixChannels({ clock, random }, { local: DAEMON, folder, ...DAEMON_TIMES })
    const channels = new MergedChannels([this.#near, deps.channels])
    const reachesLan = (namespace: string): boolean => this.definitions.reachesLan(namespace)
    this.own = new OwnGateway(
      { ...deps, channels, reachesLan, self: this.#self, offerDetails: READS_DEFINITIONS },
      init,
    )
    this.images = deps.images
    this.#tuning = new LocalTuning(clock, deps.hosting.untuned)
    this.idleDisks = this.#ends.use(new IdleDisks(clock, diskFolderOf(paths.dataFolder)))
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
      imageOf: ({ image }) => this.ensureImage(image),
    })
    this.placement = new Placement({
      ...deps,
      offersOf: (service) => this.#offersOf(service),
      gateways: () => this.gateways.map(({ node }) => node),
      definitions: () => this.#definitions?.all ?? [],
      activeOf: async (name) => (await this.leases.view(name)).active,
    })
    this.health = new VmHealth({
      ...deps,
      self: this.#self,
      diskFolder: diskFolderOf(paths.dataFolder),
      view: (name) => this.leases.view(name),
      hostState: (name) => this.#hosts?.get(name)?.state,
      isHosting: (name) => this.#hosts?.isHosting(name) === true,
      sourcesOf: (vm) => this.placement.diskSources(vm),
      hasImage: (image) => this.images.has(image),
      fetchImage: (image) => this.ensureImage(image),
      isOlderThanDaemon: ({ name }) =>
        (this.#definitions?.changedAt(name) ?? Infinity) < performance.timeOrigin,
    })
  }

  /** True if there is a VM or a leftover of one, or if that is not known yet. */
  get hasWork(): boolean {
    if (this.#definitions?.isWhole !== true) return true
    return this.#definitions.all.length > 0 || this.hostStates.length > 0 || this.#hasDisks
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

  /** The number of voters, or 0 if this node does not know it. */
  get voterCount(): number {
    return this.#voters.length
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
    const { logger, links, primary, hosting, paths } = this.#deps
    const changed = (): void => this.loops.forEach((loop) => loop.changed())
    const definitions = new VmStore(this.#deps, changed)
    this.#definitions = this.#ends.use(definitions)
    await this.#near.start()
    this.#ends.use(this.#near)
    const folder = hostFolderOf(paths.socket)
    const hosts = new LocalHosts(
      {
        ...this.#deps,
        near: this.#near,
        askNode: (to, question) => links.ask(to, question),
        leaseListener: this.#deps.leaseDoor,
        serveDisk: (channel) => serveDisk(this.#deps, channel),
        ttlMsMin: () => this.pair?.leaseTtlMs ?? 0,
        refusals: hosting.refusals,
        failures: hosting.failures,
        bootImage: ({ image }) => this.ensureImage(image),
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
      },
    )
    this.#hosts = this.#ends.use(hosts)
    this.#ends.use(this.health).start()
    this.#startRepair(definitions)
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
    void this.#loop.run(() => this.#reconcile())
  }

  /**
   * Returns the gateways. If there is none, it waits briefly for one that may have just started.
   */
  async findGateways({ signal }: AbortOptions = {}): Promise<readonly GatewayOffer[]> {
    const { clock } = this.#deps
    const end = AbortSignal.any([this.#stopped.signal, ...(signal ? [signal] : [])])
    const until = clock.now() + OFFER_MS_MAX
    while (this.gateways.length === 0 && clock.now() < until && !end.aborted) {
      await pause(POLL_INTERVAL_MS, end, clock)
    }
    end.throwIfAborted()
    return this.gateways
  }

  /**
   * Returns the nodes that host VMs, after waiting until this node has probed itself and advertised
   * the result.
   */
  async findHosts(vm: VmToPlace, { signal }: AbortOptions = {}): Promise<readonly KnownHost[]> {
    const { clock, hosting } = this.#deps
    const end = AbortSignal.any([this.#stopped.signal, ...(signal ? [signal] : [])])
    while (!hosting.isKnown && !end.aborted) await pause(POLL_INTERVAL_MS, end, clock)
    const until = clock.now() + OFFER_MS_MAX
    for (;;) {
      end.throwIfAborted()
      const hosts = await this.placement.hosts(vm)
      const isTold = hosts.some(({ node }) => node === this.#self)
      if (isTold || hosting.abilities === undefined || clock.now() >= until) return hosts
      await pause(POLL_INTERVAL_MS, end, clock)
    }
  }

  /** Stops the manager. Host processes keep running. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort(new Error('the node stops'))
    const { hasWork } = this
    await this.#ends.disposeAsync()
    // The next daemon would take the directory as a sign of VMs. `rmdir` keeps it if it holds a
    // socket.
    if (!hasWork) await rmdir(hostFolderOf(this.#deps.paths.socket)).catch(() => {})
  }

  /** The voters. The list is empty if this node has no replica of the shared state. */
  get #voters(): readonly NodeId[] {
    const members = this.#deps.primary.status().view?.members ?? []
    return members.filter(({ role }) => role !== 'learner').map(({ node }) => node)
  }

  /** The hosts and gateways of this node's VMs, with which its host processes have channels. */
  get partners(): readonly NodeId[] {
    const hosted = this.#definitions?.all.filter(({ hosts }) => hosts.includes(this.#self)) ?? []
    return hosted.flatMap(({ hosts, gateways }) => [...hosts, ...gateways])
  }

  /** The reachable gateways. */
  get gateways(): readonly GatewayOffer[] {
    return gatewaysIn((service) => this.#offersOf(service))
  }

  /** Returns the reachable nodes' offers for a service. */
  #offersOf(service: string): readonly KnownOffer[] {
    return this.#deps.directory.offersOf(service).filter(({ isReached }) => isReached)
  }

  get #authorities(): readonly NodeId[] {
    const { authorities = [] } = this.#deps.membership.status().network ?? {}
    return authorities.filter((node) => isReachable(this.#deps, node))
  }

  /** Fetches an image. Asking a node may cost a new link, so the likely ones are first. */
  ensureImage(image: VmDefinition['image']): ReturnType<ImageManager['ensure']> {
    const users = (this.#definitions?.all ?? []).filter((vm) => vm.image.digest === image.digest)
    const peers = new Set(this.#deps.fabric.peers.map(({ peer }) => peer))
    const likely = [...users.flatMap(({ hosts }) => hosts), ...this.#authorities]
    const nodes = new Set([...likely.filter((node) => peers.has(node)), ...peers])
    return this.images.ensure(image, [...nodes], this.#stopped)
  }

  /** Opens a channel to the VM's host process, for the snapshots of its disk. */
  openSnapshotChannel(vm: string, signal: AbortSignal): Promise<BulkChannel> {
    return this.#near.open(hostSocketName(vm), snapshotsPurpose(vm), { signal })
  }

  /** Opens a channel to the VM's host process, for one viewer of its screen. */
  openScreenChannel(vm: string, signal: AbortSignal): Promise<BulkChannel> {
    return this.#near.open(hostSocketName(vm), screenPurpose(vm), { signal })
  }

  #startRepair(definitions: VmStore): void {
    const { clock, logger } = this.#deps
    this.#repair = this.#ends.use(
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
        gatewaysOf: (vm) => usableGateways(vm, this.gateways, this.#definitions?.all ?? []),
        placeVolume: (definition) => this.volumes.follow(definition, this.#stopped),
        resume: this.#init.resume,
        change: (name, change) => definitions.change(name, change, this.#stopped),
      }),
    )
  }

  /** When the next pass is due if nothing changes. */
  get #dueAt(): MonotonicMs {
    const { clock, mesh } = this.#deps
    const isWaiting = this.#awaitsDisk || this.own.firstPlan?.isPending === true
    // In a partial mesh, a member without a link comes and goes without an event.
    if (isWaiting || this.#hosts?.isSettled !== true || mesh?.isPartial() === true) return 0
    return Math.min(nextCheckAt(clock.now()), this.#repair?.dueAt ?? Infinity)
  }

  #reconcile(): void {
    const [definitions, hosts] = [this.#definitions, this.#hosts]
    if (definitions?.isWhole !== true || hosts === undefined) return
    const { all } = definitions
    // The active host keeps the guest until it hands it over or fails, even if it is no longer
    // listed.
    const hosted = all.filter(
      (one) => one.hosts.includes(this.#self) || hosts.get(one.name)?.state.role === 'active',
    )
    this.health.reconcile(hosted)
    void this.#tuning.reconcile(hosted, hosts)
    this.#deps.hosting.files = this.health.reports
    let surroundingsOf: ((definition: VmDefinition) => Surroundings) | undefined
    const free = all.filter((one) => !this.idleDisks.isOpen(one) && !this.health.isDiskOpen(one))
    this.#awaitsDisk = free.length < all.length
    for (const definition of free) {
      if (hosted.includes(definition) && !definition.isStopped) {
        surroundingsOf ??= this.#surveyNetwork()
        hosts.want(definition, surroundingsOf(definition))
      } else if (hosts.isHosting(definition.name)) {
        hosts.unwant(
          definition.name,
          definition.isStopped ? 'guest' : 'host',
          definition.isStopForced,
        )
      }
    }
    this.#hasDisks ||= hosts.vms.length > 0
    this.#sweepDisks(all, hosts)
    for (const vm of hosts.vms) if (definitions.get(vm) === undefined) hosts.unwant(vm, 'guest')
    this.own.reconcile(all, this.gateways)
    this.#repair?.reconcile(all)
  }

  #sweepDisks(all: readonly VmDefinition[], hosts: LocalHosts): void {
    const { clock, logger, paths } = this.#deps
    if (clock.now() < this.#sweepAt) return
    this.#sweepAt = clock.now() + SWEEP_MS
    const ours = all.filter((one) => one.hosts.includes(this.#self) || hosts.isHosting(one.name))
    const wanted = new Set(ours.flatMap(wantedDiskNamesOf))
    sweepDisks(diskFolderOf(paths.dataFolder), wanted, clock.unixMs()).then(
      (count) => void (this.#hasDisks = count > 0),
      (error: unknown) => logger.log('warn', 'old disks not removed', { error: String(error) }),
    )
  }

  /** Collects what the surroundings of all VMs have in common, which is the costly part. */
  #surveyNetwork(): (definition: VmDefinition) => Surroundings {
    const { links, mesh, membership, directory } = this.#deps
    const { authorities = [] } = membership.status().network ?? {}
    const voters = this.#voters
    if (voters.length > 0) this.#knownVoters = voters
    const keepers = chooseLeaseServers({
      known: this.#knownVoters,
      announced: mesh?.voters() ?? [],
      authorities: this.#authorities,
    })
    const common = { ...links.hosts, members: [...links.standings], keepers: [...keepers] }
    const isConnected = (node: NodeId) => node !== this.#self && isReachable(this.#deps, node)
    return ({ hosts, gateways }) => ({
      ...common,
      portRange: links.portRange,
      peers: hosts.filter((node) => node !== this.#self),
      connected: [...new Set([...hosts, ...gateways, ...keepers])].filter(isConnected),
      gateways: [...gateways],
      areHostsAsked: this.#versions.areNew([...authorities, ...hosts], directory),
    })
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
