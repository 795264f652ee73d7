import { ConflictError } from '@mycelium/component'
import type { FencingLease, Logger, NodeId } from '@mycelium/interface'
import type { WaitReason } from '../core/owner-state.ts'
import type { EmbeddedEngine } from '../embedded-engine.ts'
import { StorageBusyError } from '../errors.ts'
import type { ReplicatedVolume } from '../replicated-volume.ts'
import type { OpenOptions } from '../volume-engine.ts'
import type { Answer, Errand } from './peer-rpc.ts'
import type { VolumeDefinition } from './definition.ts'
import { LeasedVolume } from './leased-volume.ts'
import type { UsedVolume } from './volumes.ts'
import { unlessAborted } from './waiting.ts'

/** The lease TTL for maintenance, which is how long a user waits if the maintaining node fails. */
const TENDING_TTL_MS = 4_000
/** The time allowed for closing. Maintenance has nothing to flush, and a user may be waiting. */
const CLOSE_MS = { tending: 200, use: 5_000 }

interface HoldingsDeps {
  readonly logger: Logger
  readonly engine: EmbeddedEngine
}

interface Tended {
  readonly hold: LeasedVolume<ReplicatedVolume>
  errands: number
}

/** The volumes that this node has open, either for a user or while maintenance jobs run. */
export class OpenVolumes implements AsyncDisposable {
  readonly #deps: HoldingsDeps
  readonly #used = new Map<string, LeasedVolume<UsedVolume>>()
  readonly #tended = new Map<string, Tended>()
  readonly #waiting = new Map<string, WaitReason | undefined>()

  constructor(deps: HoldingsDeps) {
    this.#deps = deps
    deps.engine.addEventListener('waiting', ({ detail: { id, reason } }) => {
      if (this.has(id)) this.#waiting.set(id, reason)
    })
  }

  has(id: string): boolean {
    return this.#used.has(id) || this.#tended.has(id)
  }

  useOf(id: string): Answer<'use'> {
    const hold = this.#used.get(id)
    const waitsFor = this.#waiting.get(id)
    const isUsed = hold?.lease !== undefined && !hold.signal.aborted
    const path = this.#deps.engine.dataPath
    const dataPath = path.kind === 'native' ? path.kind : `${path.kind}: ${path.reason}`
    const isOpening = isUsed && !hold.isOpen
    return { isUsed, dataPath, ...(isOpening && { isOpening }), ...(waitsFor && { waitsFor }) }
  }

  async giveWay(id: string): Promise<void> {
    await this.#tended.get(id)?.hold.end(new Error('a user wants the volume'))
  }

  async attach(
    { id, name }: VolumeDefinition,
    acquire: (signal: AbortSignal) => Promise<FencingLease>,
    options: OpenOptions & { readonly signal: AbortSignal },
  ): Promise<UsedVolume> {
    const { engine, logger } = this.#deps
    const before = this.#used.get(id)
    if (before?.signal.aborted) await before.ended
    if (this.#used.has(id)) {
      throw new ConflictError(
        `volume ${name} is in use on this node. To do: mycelium volume unmount ${name}`,
      )
    }
    options.signal.throwIfAborted()
    const hold = new LeasedVolume<UsedVolume>({
      logger,
      closeMs: CLOSE_MS.use,
      acquire: (signal) => this.giveWay(id).then(() => acquire(signal)),
      open: async (lease, signal) => ({
        ...(await engine.attach(id, lease, { ...options, signal })),
        lease,
      }),
    })
    this.#used.set(id, hold)
    void hold.ended.then(() => this.#forget(this.#used, id))
    const abort = (): void => void hold.end(options.signal.reason)
    options.signal.addEventListener('abort', abort)
    try {
      const used = await hold.opened
      hold.signal.throwIfAborted()
      return { ...used, [Symbol.asyncDispose]: () => hold.end() }
    } finally {
      options.signal.removeEventListener('abort', abort)
    }
  }

  /** Runs a job on a volume. Rejects if another node holds the lease, or this node loses it. */
  async perform(id: string, errand: Errand, signal: AbortSignal): Promise<Answer<'errand'>> {
    signal.throwIfAborted()
    const used = this.#used.get(id)
    if (used) {
      if (used.lease === undefined) throw new StorageBusyError(`volume ${id}`)
      const { volume } = await unlessAborted(used.opened, signal)
      return await carryOut(volume, errand, AbortSignal.any([signal, used.signal]))
    }
    const tended = this.#tended.get(id) ?? this.#tend(id)
    const { hold } = tended
    tended.errands++
    try {
      const volume = await unlessAborted(hold.opened, signal)
      return await carryOut(volume, errand, AbortSignal.any([signal, hold.signal]))
    } finally {
      if (--tended.errands === 0) await hold.end()
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const holds = [...this.#used.values(), ...[...this.#tended.values()].map(({ hold }) => hold)]
    await Promise.all(holds.map((hold) => hold.end()))
  }

  #tend(id: string): Tended {
    const { engine, logger } = this.#deps
    const hold = new LeasedVolume({
      logger,
      closeMs: CLOSE_MS.tending,
      acquire: (signal) => engine.acquire(id, { ttlMs: TENDING_TTL_MS, wait: false, signal }),
      open: async (writer, signal) => {
        // Maintenance changes no data, so a user whose daemon is restarting can resume afterwards.
        const { continuity: resume } = await engine.status(id, { signal })
        return await engine.open(id, { writer }, { resume, signal })
      },
    })
    const tended = { hold, errands: 0 }
    this.#tended.set(id, tended)
    void hold.ended.then(() => this.#forget(this.#tended, id))
    return tended
  }

  #forget(holds: Map<string, unknown>, id: string): void {
    holds.delete(id)
    this.#waiting.delete(id)
  }
}

async function carryOut(
  volume: ReplicatedVolume,
  errand: Errand,
  signal: AbortSignal,
): Promise<Answer<'errand'>> {
  switch (errand.type) {
    case 'scrub':
      return { scrubbed: await volume.scrub({ signal }) }
    case 'move':
      await volume.moveTo(errand.nodes as readonly NodeId[], { signal })
      return {}
    case 'resize':
      if (errand.sizeBytes > volume.sizeBytes) await volume.resize(errand.sizeBytes, { signal })
      return {}
  }
}
