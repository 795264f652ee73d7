import type { Fault, RunningComponent } from '@mycelium/component'
import { Mirror } from '@mycelium/spores'
import { StorageClosedError } from '../errors.ts'
import type { VOLUME_COMMANDS } from './commands.ts'
import { diskFault, HUNG_MS, startFault } from './faults.ts'
import { volumeMetrics } from './metrics.ts'
import { listCopies, VOLUMES_PREFIX } from './paths.ts'
import type { VolumesConfig } from './settings.ts'
import type { VolumeManager, VolumeManagerDeps } from './volume-manager.ts'
import type { Volumes, VolumesOfNode } from './volumes.ts'

/** The delay before retrying a failed start, such as one on a full disk. */
const RETRY_MS = 5_000

/**
 * Starts the volume manager when the first volume appears. Other components may depend on this one
 * in a network that has no volumes.
 */
class LazyPart implements AsyncDisposable {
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
  part: VolumeManager | undefined
  failure: string | undefined

  constructor(context: VolumeManagerDeps, config: VolumesConfig) {
    this.#context = context
    this.#config = config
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

  get faults(): readonly Fault[] {
    const { clock, folder } = this.#context
    if (this.part) return this.part.faults
    if (clock.now() - (this.#startingSince ?? Infinity) >= HUNG_MS)
      return [diskFault('hung', folder)]
    return this.failure === undefined ? [] : [startFault(this.failure)]
  }

  use<Result>(work: (part: VolumeManager) => Promise<Result>): Promise<Result> {
    return this.#context.askState(async () => await work(await this.#load()))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isEnded = true
    await this.#mirror?.stop()
    await this.#loading?.catch(() => {}) // The caller that triggered the load got the error.
    this.#cancelRetry?.()
    await this.part?.[Symbol.asyncDispose]()
  }

  #wake(): void {
    const { clock } = this.#context
    this.#load().catch((error: unknown) => {
      this.failure = String(error)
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
        return (this.part = await VolumeManager.start(this.#context, this.#config))
      })
      .catch((error: unknown) => {
        this.#loading = this.#startingSince = undefined
        throw error
      })
    return await this.#loading
  }
}

export function createVolumes(
  context: VolumeManagerDeps,
  config: VolumesConfig,
): RunningComponent<typeof VOLUME_COMMANDS> {
  const lazy = new LazyPart(context, config)
  const volumes: Volumes = {
    create: (...given) => lazy.use(({ desk }) => desk.create(...given)),
    show: (...given) => lazy.use(({ desk }) => desk.show(...given)),
    change: (...given) => lazy.use(({ desk }) => desk.change(...given)),
    remove: (...given) => lazy.use(({ desk }) => desk.remove(...given)),
    attach: (...given) => lazy.use(({ desk }) => desk.attach(...given)),
  }
  return {
    start: () => lazy.start(),
    provides: { volumes } satisfies VolumesOfNode,
    handlers: {
      'volume.create': (input, options) => volumes.create(input, options),
      'volume.list': (_, options) =>
        lazy.use(async ({ desk }) => ({ volumes: await desk.list(options) })),
      'volume.show': ({ name }, options) => volumes.show(name, options),
      'volume.change': async ({ name, ...change }, options) => {
        await volumes.change(name, change, options)
        return await volumes.show(name, options)
      },
      'volume.resize': ({ name, sizeBytes }, options) =>
        lazy.use(({ desk }) => desk.resize(name, sizeBytes, options)),
      'volume.scrub': ({ name }, options) => lazy.use(({ desk }) => desk.scrub(name, options)),
      'volume.accept-loss': (input, options) =>
        lazy.use(({ desk }) => desk.acceptLoss(input, options)),
      'volume.delete': async ({ name }, options) => {
        await lazy.use(({ desk }) => desk.refuseOwned(name, options))
        await volumes.remove(name, options)
        return {}
      },
      'volume.attach': (input, options) =>
        lazy.use(({ sockets }) => sockets.attach(input, options)),
      'volume.detach': ({ name }) => lazy.use(({ sockets }) => sockets.detach(name)),
    },
    irreplaceable: async () =>
      lazy.isWanted ? await lazy.use(({ desk }) => desk.irreplaceable({})) : [],
    lostWith: async (node, options) =>
      lazy.isWanted ? await lazy.use(({ desk }) => desk.lostWith(node, options)) : [],
    faults: () => lazy.faults,
    refresh: async () => await lazy.part?.refresh(),
    isBusy: () => lazy.part?.isBusy ?? false,
    offers: () => lazy.part?.offers ?? [],
    metrics: () => volumeMetrics(lazy.part?.views ?? [], lazy.part?.nativeRequests),
    status: () => ({ fields: lazy.part?.statusFields ?? {} }),
    checks: () => {
      const message = lazy.part ? lazy.part.trouble : lazy.failure
      return message === undefined ? [] : [{ name: 'volumes', ok: false, message }]
    },
    [Symbol.asyncDispose]: () => lazy[Symbol.asyncDispose](),
  }
}
