import { rmdir } from 'node:fs/promises'
import { type Finding, isReachable, NotReadyError } from '@mycelium/component'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { signalOnly } from '@mycelium/interface/arguments'
import { pause } from '@mycelium/interface/system'
import { OwnGateway, type ServiceGateway, usableGateways, type VmsView } from '@mycelium/lan'
import { type GatewayOffer, VMS_PREFIX } from '@mycelium/lan/core'
import type { VmManagerDeps } from './context.ts'
import type { VmDefinition } from './definition.ts'
import { isDiskOutOfReach } from './disks/describe-files.ts'
import { DiskSweeper } from './disks/disk-sweeper.ts'
import { IdleDisks } from './disks/idle-disks.ts'
import { diskFolderOf, hostFolderOf } from './folders.ts'
import { VmHealth } from './health/vm-health.ts'
import { type BootFiles, bootFilesOf } from './images/boot-files.ts'
import { HostSurvey } from './leases/host-survey.ts'
import { VmLeases } from './leases/vm-leases.ts'
import { LoadSurvey } from './load/peer-rpc.ts'
import { readerDetails } from './offer/abilities.ts'
import { UserData } from './own-loader/user-data.ts'
import { KnownNodes, OFFER_MS_MAX } from './placement/known-nodes.ts'
import { NewFormats } from './placement/new-formats.ts'
import { Placement } from './placement/placement.ts'
import { HostRepair, type HostRepairDeps } from './placement/repair.ts'
import { VmReconciler } from './reconciler.ts'
import { VmStore } from './store.ts'
import { MergedChannels } from './supervisor/merged-channels.ts'
import { createNearChannels, Supervisor, type SupervisorParts } from './supervisor/supervisor.ts'
import { VmVolumes } from './volume/vm-volumes.ts'

export interface VmManagerInit
  extends Pick<SupervisorParts, 'bootOrder' | 'followVolume'>, Pick<HostRepairDeps, 'resume'> {
  /** The address of this node's gateway, or an empty text. */
  readonly gateway: string
  readonly gatewayOffload: boolean
}

/** Creates, starts and stops the parts of the component `vms`. The handlers reach them here. */
export class VmManager implements AsyncDisposable {
  // These parts know the VMs of the whole network.
  readonly leases: VmLeases
  readonly survey: HostSurvey
  readonly loads: LoadSurvey
  readonly placement: Placement
  readonly nodes: KnownNodes
  readonly formats: NewFormats
  readonly volumes: VmVolumes
  readonly userData: UserData
  #definitions: VmStore | undefined

  // These parts look after this machine.
  readonly images: VmManagerDeps['images']
  readonly health: VmHealth
  readonly idleDisks: IdleDisks
  readonly sweeper: DiskSweeper
  /** Opens this node's gateway. Other components know it by this name: see `GatewayOfNode`. */
  readonly own: OwnGateway<VmDefinition>
  readonly #near: SupervisorParts['near']
  #supervisor: Supervisor | undefined

  /** The loops that a change of the VMs or of the network wakes. */
  readonly loops: VmsView['loops'] = new Set()
  readonly #deps: VmManagerDeps
  readonly #init: VmManagerInit
  readonly #ends = new AsyncDisposableStack()
  readonly #stopped = new AbortController()

  constructor(deps: VmManagerDeps, init: VmManagerInit) {
    const { signal: stopped } = this.#stopped
    const definitions = (): VmStore => this.definitions
    this.#deps = deps
    this.#init = init
    this.leases = new VmLeases(deps, stopped)
    const holdingOf = async (vm: string) =>
      (await this.#supervisor?.hosts.holdingOf(vm)) ?? 'unknown'
    this.survey = this.#ends.use(new HostSurvey({ ...deps, holdingOf }))
    this.loads = new LoadSurvey({ ...deps, transport: deps.hostingTransport })
    this.placement = new Placement({
      ...deps,
      offersOf: (service) => this.nodes.offersOf(service),
      gateways: () => this.gateways.map(({ node }) => node),
      definitions: () => this.#definitions?.all ?? [],
      activeOf: async (name) => (await this.leases.view(name)).active,
    })
    this.nodes = new KnownNodes({ ...deps, placement: this.placement, loads: this.loads }, stopped)
    this.formats = new NewFormats(deps, this.placement)
    this.volumes = new VmVolumes({
      volumes: deps.volumes,
      resize: (name, sizeBytes, options) =>
        deps.call('volume.resize', { name, sizeBytes }, options),
      definitions,
      imageOf: (vm) => this.#ensureImages(vm),
    })
    this.userData = new UserData({ ...deps, formats: this.formats, definitions, stopped })
    this.images = deps.images
    this.health = this.#createHealth()
    const diskFolder = diskFolderOf(deps.paths.dataFolder)
    const mayLogBlocks = (): boolean => this.formats.mayLogBlocks
    this.idleDisks = this.#ends.use(new IdleDisks(deps.clock, diskFolder, mayLogBlocks))
    this.sweeper = new DiskSweeper(deps)
    this.#near = createNearChannels(deps)
    this.own = this.#createGateway()
  }

  /** @throws {NotReadyError} the definitions have not been read yet */
  get definitions(): VmStore {
    if (this.#definitions?.isWhole === true) return this.#definitions
    throw new NotReadyError('the VMs of the network are not known here yet')
  }

  /** True once the VM definitions have been read. */
  get areKnown(): boolean {
    return this.#definitions?.isWhole === true
  }

  /** @throws {NotReadyError} the manager has not started yet */
  get supervisor(): Supervisor {
    if (this.#supervisor) return this.#supervisor
    throw new NotReadyError('the node is starting')
  }

  get hosts(): Supervisor['hosts'] {
    return this.supervisor.hosts
  }

  /** The states of the host processes. There are none before the start. */
  get hostStates(): Supervisor['hosts']['states'] {
    return this.#supervisor?.hosts.states ?? []
  }

  /** True if there is a VM or a leftover of one, or if that is not known yet. */
  get hasWork(): boolean {
    if (!this.areKnown) return true
    return this.definitions.all.length > 0 || this.hostStates.length > 0 || this.sweeper.hasDisks
  }

  /** The faults of this machine's guests, their files and their memory. */
  get faults(): readonly Finding[] {
    const parts = [this.health, this.#supervisor?.grants, this.sweeper]
    return parts.flatMap((part) => part?.faults ?? [])
  }

  /** The hosts and gateways of this node's VMs, with which its host processes have channels. */
  get partners(): readonly NodeId[] {
    const { node } = this.#deps.membership
    const hosted = this.#definitions?.all.filter(({ hosts }) => hosts.includes(node)) ?? []
    return hosted.flatMap(({ hosts, gateways }) => [...hosts, ...gateways])
  }

  /** The number of voters, or 0 if this node does not know it. */
  get voterCount(): number {
    return this.nodes.voters.length
  }

  /** The status of a group of two machines and a witness, if this node is one of the two. */
  get pair(): VmsView['pair'] {
    return this.#deps.primary.status().pair
  }

  /** This node's gateway, once it is open. */
  get gateway(): ServiceGateway<VmDefinition> | undefined {
    return this.own.gateway
  }

  /** The reachable gateways. */
  get gateways(): readonly GatewayOffer[] {
    return this.nodes.gateways
  }

  /**
   * Waits briefly until the VM definitions have been read. Rejects if the shared state cannot be
   * read.
   */
  async untilKnown(options: AbortOptions): Promise<void> {
    if (this.#definitions?.isWhole !== false) return
    const { clock, state } = this.#deps
    await state.range({ prefix: VMS_PREFIX }, { ...signalOnly(options), limit: 1 })
    await Promise.race([this.#definitions.whole, pause(OFFER_MS_MAX, this.#stopped.signal, clock)])
  }

  /** Fetches an image, unless it is here. */
  ensureImage(image: VmDefinition['image']): ReturnType<VmManager['images']['ensure']> {
    const nodes = this.nodes.imageSources(image, this.#definitions?.all ?? [])
    return this.images.ensure(image, nodes, this.#stopped)
  }

  async start(): Promise<void> {
    const { leases, nodes, placement, formats, health, idleDisks, sweeper, userData } = this
    const { bootOrder, followVolume, gateway: address } = this.#init
    const { signal: stopped } = this.#stopped
    const changed = (): void => this.loops.forEach((loop) => loop.changed())
    const definitions = (this.#definitions = this.#ends.use(new VmStore(this.#deps, changed)))
    await this.#near.start()
    const near = this.#ends.use(this.#near)
    const supervisor = new Supervisor(this.#deps, {
      ...{ definitions, leases, nodes, placement, formats },
      ...{ near, bootOrder, followVolume, changed, stopped },
      bootImage: (vm) => this.#ensureImages(vm),
      withUserData: (vm) => userData.openedForHost(vm),
      stateChanged: (name, state) => health.hostChanged(name, state),
    })
    this.#supervisor = this.#ends.use(supervisor)
    this.#ends.use(health.copies).start()
    const repair = this.#ends.use(this.#createRepair(definitions))
    await supervisor.start()
    const gateway = this.#ends.use(this.own)
    if (address !== '') await gateway.open({ address })
    const reconciler = new VmReconciler(this.#deps, {
      ...{ definitions, nodes, health, supervisor, idleDisks, sweeper },
      ...{ gateway, repair, userData, bootOrder },
    })
    reconciler.start(this.loops, changed, stopped)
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

  #ensureImages(vm: VmDefinition): Promise<BootFiles> {
    return bootFilesOf(vm, (image) => this.ensureImage(image))
  }

  #createGateway(): OwnGateway<VmDefinition> {
    const deps = this.#deps
    return new OwnGateway<VmDefinition>(
      {
        ...deps,
        self: deps.membership.node,
        channels: new MergedChannels([this.#near, deps.channels]),
        reachesLan: (namespace) => this.definitions.reachesLan(namespace),
        offerDetails: () => readerDetails(deps.program),
        silentSince: (node) => this.#supervisor?.keepAlive.silentSince(node),
      },
      this.#init,
    )
  }

  #createHealth(): VmHealth {
    const { membership, paths, primary } = this.#deps
    return new VmHealth({
      ...this.#deps,
      self: membership.node,
      diskFolder: diskFolderOf(paths.dataFolder),
      view: (name) => this.leases.view(name),
      hostState: (name) => this.hosts.get(name)?.state,
      isHosting: (name) => this.hosts.isHosting(name),
      isDataDiskHung: () => primary.status().logFault === 'hung',
      sourcesOf: (vm) => this.placement.diskSources(vm),
      onSetAside: () => this.sweeper.sweepSoon(),
      hasImage: (image) => this.images.has(image),
      fetchImage: (image) => this.ensureImage(image),
      isOlderThanDaemon: ({ name }) =>
        (this.definitions.changedAt(name) ?? Infinity) < performance.timeOrigin,
    })
  }

  #createRepair(definitions: VmStore): HostRepair {
    const { clock, logger, membership } = this.#deps
    const { placement } = this
    return new HostRepair({
      ...{ clock, logger, placement, self: membership.node },
      isReachable: (node) => isReachable(this.#deps, node),
      view: (name) => this.leases.view(name),
      ask: ({ name, hosts }) => this.survey.ask(name, hosts),
      canBoot: (vm) => this.health.canBoot(vm),
      lacksDisk: async (vm) => isDiskOutOfReach(vm, await placement.candidates(vm)),
      gatewaysOf: (vm) => usableGateways(vm, this.gateways, definitions.used),
      placeVolume: (vm) => this.volumes.follow(vm, this.#stopped),
      resume: this.#init.resume,
      change: (name, change) => definitions.change(name, change, this.#stopped),
    })
  }
}
