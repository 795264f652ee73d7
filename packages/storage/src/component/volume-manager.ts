import { join } from 'node:path'
import {
  type Departure,
  type Duty,
  type Finding,
  mayWriteFormat,
  type NodeContext,
  type Offer,
  ReconcileLoop,
  type Renewal,
  type StateService,
} from '@mycelium/component'
import { placementFindings } from '@mycelium/component/core'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { type Advised, prefixed } from '@mycelium/interface/errors'
import { Mirror } from '@mycelium/interface/mirror'
import { unlessAborted } from '@mycelium/interface/system'
import { spareAmong } from '@mycelium/rhizomorph'
import type { NodeLinks } from '@mycelium/rhizomorph/component'
import { LEASES_PREFIX } from '@mycelium/spores'
import { createEmbeddedEngine, type EmbeddedEngine } from '../embedded/embedded-engine.ts'
import { StorageClosedError } from '../errors.ts'
import { LEASE_NAME_PREFIX } from '../leases/volume-leases.ts'
import { FINDINGS } from './findings.ts'
import { type PeerRequest, type PeerResponse, PeerRpc } from './peer-rpc.ts'
import type { CephAccess } from './engines/ceph-provider.ts'
import type { VolumeView } from './commands.ts'
import { replicaWaits, volumeDuties } from './placement/drain.ts'
import { eraseAllUnused } from './handlers/engine-move.ts'
import { VolumeStore } from './store.ts'
import type { VolumeDeps } from './deps.ts'
import { Handlers } from './handlers/handlers.ts'
import { DiskProbe } from './health/disk-probe.ts'
import { type DiskTrouble, replicaFaults } from './health/faults.ts'
import { GuardedChannels } from './engines/guarded-channels.ts'
import { inheritReplicas } from './replicas/inherit.ts'
import type { LaneFindings } from './health/lane-findings.ts'
import { LeaseHolderClient } from './leases/lease-holder-client.ts'
import { OpenVolumes } from './leases/open-volumes.ts'
import { LocalReplicas } from './replicas/local-replicas.ts'
import { Members } from './peers/members.ts'
import { combineEngines } from './engines/node-engine.ts'
import { copiesFolderOf } from './paths.ts'
import { ReplicaChecks } from './peers/replica-checks.ts'
import type { VolumesConfig } from './settings.ts'
import { SnapshotReconciler } from './snapshots/reconciler.ts'
import { VolumeSnapshots } from './snapshots/volume-snapshots.ts'
import { surveyMounts } from './handlers/old-relays.ts'
import { Sockets } from './handlers/sockets.ts'
import { Reconciler, VOLUME_LOOP } from './reconciler.ts'
import { Sweeper } from './replicas/sweeper.ts'

/** Opening a volume needs a few blocks. The rest is margin for file systems that need more. */
const RESERVE_BYTES = 4 * 2 ** 20

export type VolumeManagerDeps = NodeContext & NodeLinks & StateService

type StartedDeps = VolumeManagerDeps & {
  readonly engine: EmbeddedEngine
  readonly ceph: CephAccess
  readonly indirectNodes: () => string[]
}

/** Wires a node's storage engine to its command handlers, RPC and background loops. */
export class VolumeManager implements AsyncDisposable {
  readonly handlers: Handlers
  readonly sockets: Sockets
  readonly snapshots: VolumeSnapshots
  readonly #deps: VolumeDeps & { readonly folder: string }
  readonly #embedded: EmbeddedEngine
  readonly #sweeper: Sweeper
  readonly #snapshotReconciler: SnapshotReconciler
  readonly #local: LocalReplicas
  readonly #probe: DiskProbe
  readonly #reconcilers = new Map<string, Reconciler>()
  /** Replicas that an owner found missing before this node knew of their volumes. */
  readonly #missedEarly = new Map<string, string>()
  readonly #stop = new AbortController()
  readonly #running: Promise<unknown>
  readonly #leaseChanges: Mirror
  #fingerprint = ''

  static async start(
    context: VolumeManagerDeps,
    config: VolumesConfig,
    ceph: CephAccess,
    findings: LaneFindings,
  ): Promise<VolumeManager> {
    const { fabric, folder, links } = context
    const lanes = {
      hosts: links.hosts.listen,
      port: config.volumePort,
      onFallback: (port: number) => void (findings.fallbackPort = port),
      reachable: () => links.hosts.reachable,
      isSpare: (address: string) => spareAmong([address]).length > 0,
    }
    const channels = new GuardedChannels(context.channels)
    const snapshotFormat = (): 1 | 2 => (mayWriteFormat(context, 'snapshot-catalog', 2) ? 2 : 1)
    const engine = createEmbeddedEngine(
      { ...context, channels, snapshotFormat, laneFailures: findings.failures },
      {
        self: fabric.nodeId,
        folder,
        lanes,
        slowMs: config.volumeSlowMs,
        reserveBytes: RESERVE_BYTES,
      },
    )
    await engine.start()
    const indirectNodes = (): string[] => findings.indirectNodes
    return new VolumeManager({ ...context, engine, ceph, indirectNodes }, channels, config)
  }

  private constructor(context: StartedDeps, guarded: GuardedChannels, config: VolumesConfig) {
    const { engine, logger } = context
    const { signal } = this.#stop
    const self = context.fabric.nodeId
    const rpc = new PeerRpc({ ...context, self, answer: (...given) => this.#answer(...given) })
    this.#embedded = engine
    const engines = {
      engine: combineEngines(engine, context.ceph, signal),
      defaultEngine: config.volumeEngine,
    }
    const base = {
      ...context,
      ...engines,
      self,
      rpc,
      definitions: new VolumeStore(context),
      stopped: signal,
    }
    const parts = {
      ...base,
      holders: new LeaseHolderClient(base),
      members: new Members(base, config),
    }
    this.#deps = {
      ...parts,
      openVolumes: new OpenVolumes(base),
      replicas: new ReplicaChecks(parts),
    }
    this.#local = new LocalReplicas(base)
    this.#probe = new DiskProbe(base)
    this.handlers = new Handlers(this.#deps)
    this.sockets = new Sockets(this.handlers, context)
    this.snapshots = new VolumeSnapshots(this.#deps)
    this.#snapshotReconciler = new SnapshotReconciler(this.#deps)
    this.#sweeper = new Sweeper(this.#deps, context.folder)
    guarded.mayOpen = (node, id) => this.#mayUse(node, id) && this.#sweeper.barred !== id
    engine.addEventListener('damaged', ({ detail }) =>
      logger.log('error', 'a block of a volume is damaged on every replica', detail),
    )
    engine.addEventListener('missing', ({ detail: { id, disk } }) => {
      this.#reconcilers.get(id)?.noteMissing(disk)
      if (!this.#reconcilers.has(id)) this.#missedEarly.set(id, disk)
    })
    // One watch on the stored leases wakes all volumes, because the leader allows few lease
    // watches and VMs need them. It is only a hint: a job starts after a read of the lease.
    const prefix = LEASES_PREFIX + LEASE_NAME_PREFIX
    this.#leaseChanges = new Mirror(context, {
      prefix,
      changed: (key) => this.#reconcilers.get(key.slice(prefix.length))?.wake(),
    })
    const isKept = (id: string): boolean => this.#reconcilers.get(id)?.hasReplica ?? false
    const passes = [
      () => rpc.serve(signal),
      () => guarded.review(),
      () => this.#updateReconcilers(config),
      () => this.#sweeper.sweep(isKept, signal),
      () => unlessAborted(this.#probe.poll(), signal),
      async () => void (await this.#local.inventory()),
      () => this.#deps.replicas.prune(),
      () => this.#snapshotReconciler.pass(this.#local.volumes),
      () => eraseAllUnused(this.#deps),
    ]
    // Each has a loop of its own, so that a slow one does not delay the others.
    const init = { ...VOLUME_LOOP, signal }
    this.#running = Promise.all(passes.map((pass) => new ReconcileLoop(context, init).run(pass)))
  }

  get deps(): VolumeDeps {
    return this.#deps
  }

  get isBusy(): boolean {
    return this.#sweeper.hasWork
  }

  get offers(): readonly Offer[] {
    return [this.#deps.members.offer]
  }

  get nativeRequests(): number {
    return this.#embedded.nativeRequests
  }

  get views(): readonly VolumeView[] {
    return [...this.#reconcilers.values()].flatMap(({ view }) => view ?? [])
  }

  /** The problem that blocks this node's volumes until an operator acts, if there is one. */
  get trouble(): Advised | undefined {
    const isFull = ({ volume }: Reconciler): boolean =>
      this.#deps.openVolumes.useOf(volume.id).waitsFor === 'full'
    const full = [...this.#reconcilers.values()].find(isFull)?.view
    return full && prefixed(`${full.name}: `, full)
  }

  get faults(): readonly Finding[] {
    const { folder } = this.#deps
    const reconcilers = [...this.#reconcilers.values()]
    const troubles = reconcilers.map((one) => ({ ...one.volume, trouble: one.ownTrouble }))
    const trouble = this.#diskTrouble
    const unreadable = [...this.#local.unreadable].slice(0, 1)
    return [
      ...(trouble ? [FINDINGS[`volumes-disk-${trouble}`]({ folder })] : []),
      ...unreadable.map(([name, error]) =>
        FINDINGS['replica-unreadable']({ path: join(copiesFolderOf(folder), name), error }),
      ),
      ...this.#local.setAside.map((name) => {
        const [id = ''] = name.split('.')
        const volume = this.#reconcilers.get(id)?.volume.name ?? id
        return FINDINGS['replica-set-aside']({ volume, path: join(copiesFolderOf(folder), name) })
      }),
      ...replicaFaults(troubles, folder),
    ]
  }

  async dutiesOf(
    departure: Departure,
    { signal = this.#stop.signal }: AbortOptions,
  ): Promise<Duty[]> {
    const volumes = await this.handlers.list({ signal })
    return await volumeDuties(this.#deps.members, volumes, departure, signal)
  }

  async waitsOf(departure: Departure, options: AbortOptions): Promise<string[]> {
    return replicaWaits(await this.handlers.list(options), departure)
  }

  async inherit(former: NodeId, { signal = this.#stop.signal }: AbortOptions): Promise<string[]> {
    this.#deps.members.former = former
    return await inheritReplicas(this.#deps, former, signal)
  }

  async renewal({ signal = this.#stop.signal }: AbortOptions): Promise<Renewal> {
    return await surveyMounts(this.#deps.rpc, await this.handlers.list({ signal }), signal)
  }

  get brokenRules(): Finding[] {
    const { labels } = this.#deps.members
    return this.views.flatMap(({ name, rules, belongsTo, copies }) => {
      // The owner reports the labels that are gone, so only `require` is checked here.
      const own = belongsTo === undefined ? rules : { require: rules?.require }
      const nodes = copies.filter(({ isLeaving }) => !isLeaving).map(({ node }) => node)
      return placementFindings({ subject: `the volume ${name}`, rules: own, nodes }, labels)
    })
  }

  async refresh(): Promise<void> {
    const volumes = [...this.#reconcilers.values()].flatMap(({ recorded }) => recorded ?? [])
    await this.#deps.replicas.refresh(volumes, this.#stop.signal)
  }

  get statusFields(): { readonly volumes?: string } {
    const { views } = this
    if (views.length === 0) return {}
    const unhealthy = views.filter(({ state }) => state !== 'healthy')
    const first = unhealthy.find(({ state }) => state !== 'degraded') ?? unhealthy[0]
    const why = first ? `; ${first.name}: ${first.message}` : ''
    return { volumes: `${views.length - unhealthy.length} of ${views.length} healthy${why}` }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const { openVolumes, definitions } = this.#deps
    this.#stop.abort(new StorageClosedError())
    await this.#running
    await this.#leaseChanges.stop()
    await Promise.all([...this.#reconcilers.values()].map((reconciler) => reconciler.stop()))
    await openVolumes[Symbol.asyncDispose]()
    await this.#snapshotReconciler.idle()
    await this.#embedded.stop()
    await definitions[Symbol.asyncDispose]()
  }

  async #updateReconcilers(config: VolumesConfig): Promise<void> {
    const { all } = this.#deps.definitions
    const before = this.#fingerprint
    this.#fingerprint = this.#deps.members.fingerprint
    for (const volume of all) {
      const reconciler =
        this.#reconcilers.get(volume.id) ?? new Reconciler(this.#deps, config, volume)
      this.#reconcilers.set(volume.id, reconciler)
      if (reconciler.volume !== volume || this.#fingerprint !== before) reconciler.wake()
      reconciler.volume = volume
      reconciler.hasLocalFiles = this.#local.volumes.has(volume.id)
      const missed = this.#missedEarly.get(volume.id)
      if (missed !== undefined) reconciler.noteMissing(missed)
      this.#missedEarly.delete(volume.id)
    }
    const ids = new Set(all.map(({ id }) => id))
    for (const [id, reconciler] of this.#reconcilers) {
      if (ids.has(id)) continue
      this.#reconcilers.delete(id)
      await reconciler.stop()
    }
  }

  get #diskTrouble(): DiskTrouble | undefined {
    return this.#local.isHung ? 'hung' : this.#probe.trouble
  }

  /** A full disk still serves its replicas. */
  get #isDiskUsable(): boolean {
    return (this.#diskTrouble ?? 'full') === 'full'
  }

  #mayUse(node: NodeId, id: string): boolean {
    const { definitions, members } = this.#deps
    return members.usersOf(definitions.all.find((volume) => volume.id === id)).includes(node)
  }

  async #answer(from: NodeId, request: PeerRequest, signal: AbortSignal): Promise<PeerResponse> {
    const { openVolumes, members } = this.#deps
    if (!this.#isDiskUsable && ['inventory', 'copy', 'room'].includes(request.type))
      throw new Error(`the disk for volumes is ${this.#diskTrouble}`)
    switch (request.type) {
      case 'figures':
        return {
          ...(await members.ownFigures()),
          ...(!this.#isDiskUsable && { takesCopies: false }),
        }
      case 'inventory':
        return await this.#local.inventory()
      case 'room':
        return {
          freeBytes: (await members.ownFigures()).freeBytes,
          unwrittenBytes: await this.#local.unwrittenBytes(),
        }
      case 'copy':
        return await this.#local.describe(request.name)
      case 'old-relays':
        return { relays: this.sockets.oldRelays }
      case 'use':
        return openVolumes.useOf(request.id)
      case 'give-way':
        if (this.#mayUse(from, request.id)) await openVolumes.giveWay(request.id)
        return openVolumes.useOf(request.id)
      case 'errand':
        return await openVolumes.perform(request.id, request.errand, signal)
    }
  }
}
