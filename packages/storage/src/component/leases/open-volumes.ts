import { addAbortListener } from 'node:events'
import { ConflictError } from '@mycelium/component'
import type { Logger, NodeId } from '@mycelium/interface'
import { unlessAborted } from '@mycelium/interface/system'
import type { WaitReason } from '../../core/owner/owner-state.ts'
import type { Renamed } from '../../core/record.ts'
import type { NodeEngine } from '../engines/node-engine.ts'
import { StorageBusyError, StorageSnapshotError } from '../../errors.ts'
import type { ReplicatedVolume } from '../../owner/replicated-volume.ts'
import type { PeerResponse, VolumeJob } from '../peer-rpc.ts'
import type { VolumeDefinition } from '../definitions/definition.ts'
import { LeasedVolume, type LeasedVolumeInit } from './leased-volume.ts'
import { flushMounts } from '../flush-mounts.ts'

/** The lease TTL for maintenance, which is how long a user waits if the maintaining node fails. */
export const MAINTENANCE_TTL_MS = 4_000
/** The time allowed for closing. Maintenance has nothing to flush, and a user may be waiting. */
const CLOSE_MS = { maintenance: 200, use: 5_000 }

interface OpenVolumesDeps {
  readonly logger: Logger
  readonly engine: NodeEngine
  /** Returns the nodes to which the native data path gets no connection. */
  readonly indirectNodes?: () => readonly string[]
}

export interface InUse extends AsyncDisposable {
  readonly volume: ReplicatedVolume
}

interface Maintained {
  readonly leased: LeasedVolume<ReplicatedVolume>
  jobCount: number
}

/** The volumes that this node has open, either for a user or while maintenance jobs run. */
export class OpenVolumes implements AsyncDisposable {
  readonly #deps: OpenVolumesDeps
  readonly #used = new Map<string, LeasedVolume<InUse>>()
  readonly #maintained = new Map<string, Maintained>()
  readonly #waiting = new Map<string, WaitReason | undefined>()
  readonly #copied = new Map<string, PeerResponse<'use'>['copied']>()

  constructor(deps: OpenVolumesDeps) {
    this.#deps = deps
    deps.engine.addEventListener('waiting', ({ detail: { id, reason } }) => {
      if (this.has(id)) this.#waiting.set(id, reason)
    })
    deps.engine.addEventListener('copying', ({ detail: { id, node, percent } }) => {
      if (this.has(id)) this.#copied.set(id, { ...this.#copied.get(id), [node]: percent })
    })
  }

  has(id: string): boolean {
    return this.#used.has(id) || this.#maintained.has(id)
  }

  useOf(id: string): PeerResponse<'use'> {
    const leased = this.#used.get(id)
    const [waitsFor, copied] = [this.#waiting.get(id), this.#copied.get(id)]
    const isUsed = leased?.lease !== undefined && !leased.signal.aborted
    const path = this.#deps.engine.dataPath
    const dataPath = path.kind === 'native' ? path.kind : `${path.kind}: ${path.reason}`
    const indirect = [...(this.#deps.indirectNodes?.() ?? [])]
    const isOpening = isUsed && !leased.isOpen
    return {
      isUsed,
      dataPath,
      knowsSnapshots: true,
      ...(isOpening && { isOpening }),
      ...(waitsFor && { waitsFor }),
      ...(copied && { copied }),
      ...(isUsed && indirect.length > 0 && { indirect }),
    }
  }

  async giveWay(id: string): Promise<void> {
    await this.#maintained.get(id)?.leased.end(new Error('a user wants the volume'))
  }

  /** Opens a volume for its one user on this node. Disposing of the result releases the lease. */
  async use<Opened extends InUse>(
    { id, name }: VolumeDefinition,
    { acquire, open }: Pick<LeasedVolumeInit<Opened>, 'acquire' | 'open'>,
    signal: AbortSignal,
  ): Promise<Opened> {
    const before = this.#used.get(id)
    if (before?.signal.aborted) await before.ended
    if (this.#used.has(id)) {
      throw new ConflictError(`volume ${name} is in use on this node`, {
        remedy: `mycelium volume unmount ${name}`,
      })
    }
    signal.throwIfAborted()
    const leased = new LeasedVolume<Opened>({
      logger: this.#deps.logger,
      closeMs: CLOSE_MS.use,
      acquire: (until) => this.giveWay(id).then(() => acquire(until)),
      open,
    })
    this.#used.set(id, leased)
    void leased.ended.then(() => this.#forget(this.#used, id))
    using _ = addAbortListener(signal, () => void leased.end(signal.reason))
    const used = await leased.opened
    leased.signal.throwIfAborted()
    return { ...used, [Symbol.asyncDispose]: () => leased.end() }
  }

  /** Runs a job on a volume. Rejects if another node holds the lease, or this node loses it. */
  async perform(id: string, job: VolumeJob, signal: AbortSignal): Promise<PeerResponse<'errand'>> {
    signal.throwIfAborted()
    const used = this.#used.get(id)
    if (used) {
      if (used.lease === undefined) throw new StorageBusyError(`volume ${id}`)
      const { volume } = await unlessAborted(used.opened, signal)
      if (job.type === 'snapshot') await flushMounts(signal)
      return await execute(volume, job, AbortSignal.any([signal, used.signal]))
    }
    const maintained = this.#maintained.get(id) ?? this.#openForMaintenance(id)
    const { leased } = maintained
    maintained.jobCount++
    try {
      const volume = await unlessAborted(leased.opened, signal)
      return await execute(volume, job, AbortSignal.any([signal, leased.signal]))
    } finally {
      if (--maintained.jobCount === 0) await leased.end()
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const leasedVolumes = [
      ...this.#used.values(),
      ...[...this.#maintained.values()].map(({ leased }) => leased),
    ]
    await Promise.all(leasedVolumes.map((leased) => leased.end()))
  }

  #openForMaintenance(id: string): Maintained {
    const { engine, logger } = this.#deps
    const leased = new LeasedVolume({
      logger,
      closeMs: CLOSE_MS.maintenance,
      acquire: (signal) => engine.acquire(id, { ttlMs: MAINTENANCE_TTL_MS, wait: false, signal }),
      open: (writer, signal) => engine.open(id, { writer }, { isMaintenance: true, signal }),
    })
    const maintained = { leased, jobCount: 0 }
    this.#maintained.set(id, maintained)
    void leased.ended.then(() => this.#forget(this.#maintained, id))
    return maintained
  }

  #forget(leasedVolumes: Map<string, unknown>, id: string): void {
    leasedVolumes.delete(id)
    this.#waiting.delete(id)
    this.#copied.delete(id)
  }
}

async function execute(
  volume: ReplicatedVolume,
  job: VolumeJob,
  signal: AbortSignal,
): Promise<PeerResponse<'errand'>> {
  switch (job.type) {
    case 'scrub':
      return { scrubbed: await volume.scrub({ signal }) }
    case 'snapshot':
      try {
        return { taken: await volume.takeSnapshot(job.id, { signal }) }
      } catch (error) {
        if (error instanceof StorageSnapshotError) return { notTaken: error.message }
        throw error
      }
    case 'move':
      await volume.moveTo(job.nodes as readonly NodeId[], {
        renamed: job.renamed as Renamed | undefined,
        scrubsSnapshots: job.scrubsSnapshots,
        signal,
      })
      return {}
    case 'resize':
      if (job.sizeBytes > volume.sizeBytes) await volume.resize(job.sizeBytes, { signal })
      return {}
  }
}
