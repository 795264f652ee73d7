import {
  type Check,
  ConflictError,
  type Departure,
  type DrainHooks,
  type Finding,
  type Providing,
  type RunningComponent,
  type ShutdownHook,
  UsageError,
} from '@mycelium/component'
import type { ServiceReport } from '@mycelium/component/core'
import { changeRules, type PlacementRules } from '@mycelium/component/core'
import type { AbortOptions } from '@mycelium/interface'
import { signalOnly } from '@mycelium/interface/arguments'
import { type Advised, advisedOf } from '@mycelium/interface/errors'
import { Mirror } from '@mycelium/interface/mirror'
import { StorageClosedError } from '../errors.ts'
import { CephAccess, type CephRegistry } from './engines/ceph-provider.ts'
import type { EngineName, VOLUME_COMMANDS } from './commands.ts'
import { HUNG_MS } from './health/faults.ts'
import { FINDINGS } from './findings.ts'
import { LaneFindings } from './health/lane-findings.ts'
import { volumeMetrics } from './health/metrics.ts'
import { listCopies, VOLUMES_PREFIX } from './paths.ts'
import { serviceReportsOf } from './health/service-reports.ts'
import { placerOf, zoneOffers } from './placer-hooks.ts'
import type { VolumesConfig } from './settings.ts'
import type { VolumeManager, VolumeManagerDeps } from './volume-manager.ts'
import type { VolumesOfNode } from './volumes.ts'

/** The delay before retrying a failed start, such as one on a full disk. */
const RETRY_MS = 5_000

/**
 * Starts the volume manager when the first volume appears. Other components may depend on this one
 * in a network that has no volumes.
 */
class LazyManager implements AsyncDisposable {
  readonly #context: VolumeManagerDeps
  readonly #config: VolumesConfig
  #loading: Promise<VolumeManager> | undefined
  #mirror: Mirror | undefined
  #cancelRetry: (() => void) | undefined
  #isEnded = false
  /**
   * When the current start began. A start takes a few small writes, so a long one means a hung
   * disk.
   */
  #startingSince: number | undefined
  readonly ceph: CephAccess
  readonly lanes: LaneFindings
  manager: VolumeManager | undefined
  failure: Advised | undefined

  constructor(context: VolumeManagerDeps, config: VolumesConfig) {
    this.#context = context
    this.#config = config
    this.ceph = new CephAccess(context)
    this.lanes = new LaneFindings(context, config.volumePort)
  }

  async start(): Promise<void> {
    this.#mirror = new Mirror(this.#context, {
      prefix: VOLUMES_PREFIX,
      changed: () => this.#wake(),
    })
    if ((await listCopies(this.#context.folder)).length > 0) this.#wake()
  }

  get isWanted(): boolean {
    return (this.#loading ?? this.failure) !== undefined
  }

  get checks(): readonly Check[] {
    const said = this.manager ? this.manager.trouble : this.failure
    return said === undefined ? [] : [{ name: 'volumes', ok: false, ...said }]
  }

  get faults(): readonly Finding[] {
    const { clock, folder } = this.#context
    if (this.manager) return this.manager.faults
    if (clock.now() - (this.#startingSince ?? Infinity) >= HUNG_MS)
      return [FINDINGS['volumes-disk-hung']({ folder })]
    return this.failure === undefined
      ? []
      : [FINDINGS['volumes-stopped']({ error: this.failure.message })]
  }

  /** Reads whether the network has a volume, without starting the engine. */
  async hasVolumes(options: AbortOptions): Promise<boolean> {
    const range = { prefix: VOLUMES_PREFIX }
    return (
      (await this.#context.state.range(range, { ...signalOnly(options), limit: 1 })).items.length >
      0
    )
  }

  cephNodesFor(name: string | undefined): readonly string[] | undefined {
    const engine = this.manager?.handlers.engineOf(name) ?? this.#config.volumeEngine
    return engine === 'ceph' ? this.ceph.nodes : undefined
  }

  async survey(options: AbortOptions): Promise<ServiceReport[]> {
    if (!(await this.hasVolumes(options))) return []
    return serviceReportsOf(await this.use(({ handlers }) => handlers.list(options)))
  }

  use<Result>(work: (manager: VolumeManager) => Promise<Result>): Promise<Result> {
    return this.#context.askState(async () => await work(await this.#load()))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isEnded = true
    await this.#mirror?.stop()
    await this.#loading?.catch(() => {}) // The caller that triggered the load got the error.
    this.#cancelRetry?.()
    await this.manager?.[Symbol.asyncDispose]()
    this.lanes[Symbol.dispose]()
  }

  #wake(): void {
    const { clock } = this.#context
    this.#load().catch((error: unknown) => {
      this.failure = { ...advisedOf(error), message: String(error) }
      this.#cancelRetry?.()
      if (!this.#isEnded)
        this.#cancelRetry = clock.schedule(clock.now() + RETRY_MS, () => this.#wake())
    })
  }

  async #load(): Promise<VolumeManager> {
    if (this.#isEnded) throw new StorageClosedError()
    this.#loading ??= import('./volume-manager.ts')
      .then(async ({ VolumeManager }) => {
        this.#startingSince = this.#context.clock.now()
        this.manager = await VolumeManager.start(this.#context, this.#config, this.ceph, this.lanes)
        return this.manager
      })
      .catch((error: unknown) => {
        this.#loading = this.#startingSince = undefined
        throw error
      })
    return await this.#loading
  }
}

function providedBy(lazy: LazyManager): VolumesOfNode & CephRegistry {
  return {
    provideCeph: (provider) => void (lazy.ceph.provider = provider),
    cephNodesFor: (name) => lazy.cephNodesFor(name),
    volumes: {
      create: (...given) => lazy.use(({ handlers }) => handlers.create(...given)),
      show: (...given) => lazy.use(({ handlers }) => handlers.show(...given)),
      change: (...given) => lazy.use(({ handlers }) => handlers.change(...given)),
      remove: (...given) => lazy.use(({ handlers }) => handlers.remove(...given)),
      attach: (...given) => lazy.use(({ handlers }) => handlers.attach(...given)),
    },
    volumeSnapshots: {
      list: (...given) => lazy.use(({ snapshots }) => snapshots.list(...given)),
      take: (...given) => lazy.use(({ snapshots }) => snapshots.take(...given)),
      remove: (...given) => lazy.use(({ snapshots }) => snapshots.remove(...given)),
      open: (...given) => lazy.use(({ snapshots }) => snapshots.open(...given)),
      rollBack: (...given) => lazy.use(({ snapshots }) => snapshots.rollBack(...given)),
    },
    createVolumeFrom: (...given) => lazy.use(({ handlers }) => handlers.createFrom(...given)),
  }
}

/** Returns the hooks of a drain. They start no engine in a network without volumes. */
function drainHooksOf(lazy: LazyManager): DrainHooks {
  const applies = async ({ scope }: Departure, options: AbortOptions): Promise<boolean> =>
    scope === 'network' && (await lazy.hasVolumes(options))
  return {
    beforeLeaving: async (...given) =>
      (await applies(...given)) ? await lazy.use((manager) => manager.dutiesOf(...given)) : [],
    resume: async (...given) =>
      (await applies(...given)) ? await lazy.use((manager) => manager.waitsOf(...given)) : [],
  }
}

/** Returns the hook of a shutdown. It writes the caches of mounts back, and awaits the replicas. */
function shutdownHookOf(lazy: LazyManager): ShutdownHook {
  return {
    shutDown: async ({ phase, scope, nodes, hasMajority }, options) => {
      const done = { waits: [], problems: [] }
      // Without a majority a volume takes no writes, and a flush of its mount would only hang.
      if (!lazy.isWanted || !hasMajority) return done
      if (scope === 'machine' && phase === 'flush') {
        const { flushMounts } = await import('./flush-mounts.ts')
        await flushMounts(options.signal ?? new AbortController().signal)
      }
      if (scope === 'machine' || phase !== 'flush') return done
      const { replicasAtShutdown } = await import('./placement/drain.ts')
      return replicasAtShutdown(await lazy.use(({ handlers }) => handlers.list(options)), nodes)
    },
  }
}

function refuseReplicaOptions(engine: EngineName | undefined): void {
  if (engine !== 'ceph') return
  throw new UsageError(
    'Ceph places its own replicas: --copies, --copies-min, --on and rules need --engine embedded',
  )
}

function handlersOf(
  lazy: LazyManager,
  context: VolumeManagerDeps,
  config: VolumesConfig,
): RunningComponent<typeof VOLUME_COMMANDS>['handlers'] {
  const { volumes } = providedBy(lazy)
  const rulesAfter = (before?: PlacementRules, change?: PlacementRules) =>
    change && { rules: changeRules(before, change, context.members()) ?? {} }
  return {
    'volume.create': async (input, options) => {
      if (input.copies ?? input.on ?? input.rules ?? input.copiesMin > 1)
        refuseReplicaOptions(input.engine ?? config.volumeEngine)
      return await volumes.create({ ...input, ...rulesAfter({}, input.rules) }, options)
    },
    'volume.list': (_, options) =>
      lazy.use(async ({ handlers }) => ({ volumes: await handlers.list(options) })),
    'volume.show': ({ name }, options) => volumes.show(name, options),
    'volume.change': async ({ name, ...change }, options) => {
      const { rules, belongsTo } = change.rules ? await volumes.show(name, options) : {}
      if (belongsTo !== undefined)
        throw new ConflictError(`volume ${name} has the rules of ${belongsTo}: change those`)
      if (change.copies ?? change.on ?? change.rules)
        refuseReplicaOptions((await volumes.show(name, options)).engine)
      await volumes.change(name, { ...change, ...rulesAfter(rules, change.rules) }, options)
      return await volumes.show(name, options)
    },
    'volume.change-engine': (input, options) =>
      lazy.use(({ handlers }) => handlers.changeEngine(input, options)),
    'volume.resize': ({ name, sizeBytes }, options) =>
      lazy.use(({ handlers }) => handlers.resize(name, sizeBytes, options)),
    'volume.scrub': ({ name }, options) =>
      lazy.use(({ handlers }) => handlers.scrub(name, options)),
    'volume.accept-loss': (input, options) =>
      lazy.use(({ handlers }) => handlers.acceptLoss(input, options)),
    'volume.delete': async ({ name }, options) => {
      await lazy.use(({ handlers }) => handlers.refuseOwned(name, options))
      await volumes.remove(name, options)
      return {}
    },
    'volume.attach': (input, options) =>
      lazy.use(({ sockets }) => sockets.attach(input, signalOnly(options))),
    'volume.detach': ({ name }) => lazy.use(({ sockets }) => sockets.detach(name)),
  }
}

export function createVolumes(
  context: VolumeManagerDeps,
  config: VolumesConfig,
): Providing<typeof VOLUME_COMMANDS, VolumesOfNode & CephRegistry> {
  const lazy = new LazyManager(context, config)
  return {
    start: () => lazy.start(),
    provides: providedBy(lazy),
    handlers: handlersOf(lazy, context, config),
    irreplaceable: async () =>
      lazy.isWanted ? await lazy.use(({ handlers }) => handlers.irreplaceable({})) : [],
    lostWith: async (node, options) =>
      lazy.isWanted ? await lazy.use(({ handlers }) => handlers.lostWith(node, options)) : [],
    inherit: async (...given) =>
      lazy.isWanted ? await lazy.use((manager) => manager.inherit(...given)) : [],
    ...drainHooksOf(lazy),
    ...shutdownHookOf(lazy),
    renew: async (_, options) =>
      (await lazy.hasVolumes(options))
        ? await lazy.use((manager) => manager.renewal(options))
        : { waits: [], left: [] },
    work: () =>
      (lazy.manager?.views ?? [])
        .filter(({ copies }) => copies.some(({ node }) => node === context.membership.node))
        .map(({ name }) => `a replica of the volume ${name}`),
    placer: placerOf(context, lazy),
    survey: (options) => lazy.survey(options),
    findings: ({ isPoll }) =>
      isPoll
        ? lazy.faults
        : [...lazy.faults, ...(lazy.manager?.brokenRules ?? []), ...lazy.lanes.all],
    refresh: async () => await lazy.manager?.refresh(),
    isBusy: () => lazy.manager?.isBusy ?? false,
    offers: () => [...(lazy.manager?.offers ?? []), ...zoneOffers(config.zone)],
    metrics: () => volumeMetrics(lazy.manager?.views ?? [], lazy.manager?.nativeRequests),
    status: () => ({ fields: lazy.manager?.statusFields ?? {} }),
    checks: () => lazy.checks,
    [Symbol.asyncDispose]: () => lazy[Symbol.asyncDispose](),
  }
}
