import { codeOf, ConflictError, NotReadyError } from '@mycelium/component'
import type { Clock, FencingLease, FencingLeases, NodeId } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import type { VolumeEngine } from '../../volume-engine.ts'
import { leaseNameOf } from '../../leases/volume-leases.ts'
import type { PeerResponse, PeerRpc, VolumeJob } from '../peer-rpc.ts'
import type { VolumeDefinition } from '../definitions/definition.ts'
import type { VolumeStore } from '../store.ts'
import { decodeRecord, type VolumeRecord } from '../../core/record.ts'
import type { AttachOptions } from '../volumes.ts'

/** The delay before a holder is asked again. */
export const AGAIN_MS = 500
/** How long to wait for a holder. It exceeds every lease TTL, so a holder that remains is alive. */
export const PATIENCE_MS = 70_000

/** The state of a volume's lease, with its record decoded. */
export interface LeaseState {
  /** The record, which is absent while the volume is being created or deleted. */
  readonly record: VolumeRecord | undefined
  readonly holder: NodeId | undefined
  readonly version: bigint
}

interface LeaseHolderClientDeps {
  readonly self: NodeId
  readonly clock: Clock
  readonly leases: FencingLeases
  readonly engine: VolumeEngine
  readonly rpc: PeerRpc
  readonly definitions: Pick<VolumeStore, 'change'>
}

/**
 * Sends requests to whichever node holds a volume's lease: a user, a node that does maintenance, or
 * a failed node.
 */
export class LeaseHolderClient {
  readonly #deps: LeaseHolderClientDeps

  constructor(deps: LeaseHolderClientDeps) {
    this.#deps = deps
  }

  async leaseState(id: string, signal: AbortSignal): Promise<LeaseState> {
    const { record, holder, version } = await this.#deps.leases.read(leaseNameOf(id), { signal })
    return { version, record: record.length === 0 ? undefined : decodeRecord(record), holder }
  }

  /**
   * Acquires the lease and asks its holder to yield. It queues for the lease meanwhile, so no
   * maintenance job gets in first.
   */
  async acquire(
    volume: VolumeDefinition,
    { wait = false, ttlMs }: AttachOptions,
    given: AbortSignal,
  ): Promise<FencingLease> {
    const over = new AbortController()
    const signal = AbortSignal.any([given, over.signal])
    const acquiring = this.#deps.engine.acquire(volume.id, {
      ...(ttlMs !== undefined && { ttlMs }),
      signal,
    })
    const askToYield = async (): Promise<void> => {
      for (
        const since = this.#deps.clock.now();
        !signal.aborted;
        await pause(AGAIN_MS, signal, this.#deps.clock)
      ) {
        await this.#askToYield(volume, since, signal).catch(
          (error: unknown) => wait || over.abort(error),
        )
      }
    }
    void askToYield()
    return await acquiring.finally(() => over.abort())
  }

  /** Removes a volume's record and its reachable replicas. */
  async remove(volume: VolumeDefinition, signal: AbortSignal): Promise<void> {
    for (const since = this.#deps.clock.now(); ; await pause(AGAIN_MS, signal, this.#deps.clock)) {
      await this.#askToYield(volume, since, signal)
      try {
        return await this.#deps.engine.remove(volume.id, { signal })
      } catch (error) {
        if (codeOf(error) === 'ERR_STORAGE_NOT_FOUND') return
        if (codeOf(error) !== 'ERR_LEASE_HELD') throw error
      }
    }
  }

  /** Runs a job on the lease holder, or here if there is none. It stores the result of a scrub. */
  async perform(
    volume: VolumeDefinition,
    job: VolumeJob,
    signal: AbortSignal,
  ): Promise<PeerResponse<'errand'>> {
    const { self, rpc, clock, definitions } = this.#deps
    const { holder = self } = await this.leaseState(volume.id, signal)
    const errand =
      job.type === 'move' && volume.snapshots?.length ? { ...job, scrubsSnapshots: true } : job
    const answer = await rpc.ask(holder, { type: 'errand', id: volume.id, errand }, signal)
    const scrub = answer.scrubbed && { at: Math.floor(clock.unixMs()), ...answer.scrubbed }
    if (scrub) await definitions.change(volume, (now) => ({ ...now, scrub }), { signal })
    return answer
  }

  /** Works like {@link perform}, but retries, so it survives a change of holder. */
  async performWithRetry(
    volume: VolumeDefinition,
    job: VolumeJob,
    signal: AbortSignal,
  ): Promise<PeerResponse<'errand'>> {
    const { clock } = this.#deps
    for (let since: number | undefined; ; await pause(AGAIN_MS, signal, this.#deps.clock)) {
      try {
        return await this.perform(volume, job, signal)
      } catch (error) {
        since ??= clock.now()
        const isFinal = signal.aborted || codeOf(error) === 'ERR_STORAGE_NOT_FOUND'
        if (isFinal || clock.now() - since > PATIENCE_MS) throw error
      }
    }
  }

  /**
   * Asks the holder to yield the lease. Rejects if the volume is in use or the wait is too long.
   */
  async #askToYield(
    { id, name }: VolumeDefinition,
    since: number,
    signal: AbortSignal,
  ): Promise<void> {
    const { self, rpc, clock } = this.#deps
    const { holder } = await this.leaseState(id, signal)
    if (holder === undefined) return
    const use = await rpc.ask(holder, { type: 'give-way', id }, signal).catch(() => undefined)
    if (use?.isUsed) {
      const [where, there] = holder === self ? ['this node', ''] : [holder, 'there, ']
      throw new ConflictError(`volume ${name} is in use on ${where}`, {
        remedy: `${there}mycelium volume unmount ${name}`,
      })
    }
    if (clock.now() - since < PATIENCE_MS) return
    throw new NotReadyError(`${holder} holds volume ${name}, and does not give it up`, {
      fix: 'see mycelium links, or stop that node',
    })
  }
}
