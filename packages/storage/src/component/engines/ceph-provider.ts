/** The connection to the component that provides the engine `ceph`, which is in a higher layer. */
import { NotReadyError } from '@mycelium/component'
import type { Clock, KeyValueState, NodeId } from '@mycelium/interface'
import { advise } from '@mycelium/interface/errors'
import { pause } from '@mycelium/interface/system'
import { RETRY_MS } from '../../constants.ts'
import { StorageNoEngineError } from '../../errors.ts'
import type { SnapshotEngine } from '../../embedded/embedded-engine.ts'
import { CEPH_KEY } from '../paths.ts'

/** How long a request waits for the provider, which starts after the volumes do. */
const START_MS_MAX = 30_000

/** The state of external storage, or of one volume in it. */
export interface StorageCondition {
  readonly state: 'healthy' | 'degraded' | 'waiting' | 'unavailable'
  readonly message: string
  readonly remedy?: string | undefined
}

/** The condition before a starting node has checked the cluster. */
export const CEPH_UNCHECKED: StorageCondition = {
  state: 'degraded',
  message: 'Ceph has not been checked yet',
}

/** What the volumes of a node need of Ceph. */
export interface CephProvider {
  /** The reachable nodes that have the key and the programs, and reach the cluster. */
  readonly nodes: readonly NodeId[]
  /** Returns the engine. Rejects with the remedy if this node lacks the key or a program. */
  engine(signal: AbortSignal): Promise<SnapshotEngine>
  /** Returns the result of the last check of the cluster, and of a volume's image. */
  conditionOf(id?: string): StorageCondition
  /** Checks the cluster and the volume's image, unless there are results for both. */
  check(id: string | undefined, signal: AbortSignal): Promise<void>
}

/** What the provider's component gets with `VOLUMES_SERVICE`. */
export interface CephRegistry {
  /** Sets the provider, or withdraws it. */
  readonly provideCeph: (provider: CephProvider | undefined) => void
}

interface CephAccessDeps {
  readonly clock: Clock
  readonly state: KeyValueState
}

/** Reaches the provider, and answers in its place while there is none. */
export class CephAccess implements CephProvider {
  readonly #deps: CephAccessDeps
  provider: CephProvider | undefined
  /** True if the last read found no cluster. Until then, the provider may only be starting. */
  #hasNoCluster = false

  constructor(deps: CephAccessDeps) {
    this.#deps = deps
  }

  get nodes(): readonly NodeId[] {
    return this.provider?.nodes ?? []
  }

  async engine(signal: AbortSignal): Promise<SnapshotEngine> {
    const provider = await this.#find(signal)
    if (provider === undefined) throw new StorageNoEngineError()
    return await provider.engine(signal)
  }

  conditionOf(id?: string): StorageCondition {
    if (this.provider) return this.provider.conditionOf(id)
    if (!this.#hasNoCluster) return CEPH_UNCHECKED
    const said = advise('no Ceph cluster is connected', 'see mycelium ceph show')
    return { state: 'unavailable', ...said }
  }

  async check(id: string | undefined, signal: AbortSignal): Promise<void> {
    await (await this.#find(signal))?.check(id, signal)
  }

  /** Rejects unless this node can write to the cluster, so that a command does not hang. */
  async requireWritable(signal: AbortSignal): Promise<void> {
    await this.engine(signal)
    await this.check(undefined, signal)
    const { state, message } = this.conditionOf()
    if (state === 'waiting' || state === 'unavailable') throw new NotReadyError(message)
  }

  /** Returns undefined only if the network has no cluster. */
  async #find(signal: AbortSignal): Promise<CephProvider | undefined> {
    const { clock, state } = this.#deps
    for (const since = clock.now(); !this.provider; await pause(RETRY_MS, signal, clock)) {
      this.#hasNoCluster = (await state.get(CEPH_KEY, { signal })) === undefined
      if (this.#hasNoCluster) return undefined
      if (clock.now() - since > START_MS_MAX)
        throw new NotReadyError('Ceph has not started on this node', { fix: 'see mycelium status' })
    }
    return this.provider
  }
}
