import type { AbortOptions, Clock, NodeId } from '@mycelium/interface'
import { checkFields, checkReleasedOptions, checkType } from '@mycelium/interface/arguments'
import { withTimeout } from '@mycelium/interface/system'
import {
  REPLICA_OPTIONS,
  type ReplicaOptions,
  type ReplicaSnapshots,
  VOLUME_SNAPSHOT,
  type VolumeSnapshot,
} from './types.ts'
import { blockKeyOf } from '../cipher.ts'
import { isFault, type Reply, type SnapshotRequest } from '../core/messages.ts'
import type { VolumeRecord } from '../core/record.ts'
import { askOnce, copyName, type DataPath } from '../data-path.ts'
import { StorageSnapshotError } from '../errors.ts'
import { WORD } from '../wire.ts'
import { ReplicaClient } from './replica-client.ts'
import { scrubSnapshots, type SnapshotScrub } from './scrub-snapshots.ts'
import { SnapshotReader } from './snapshot-reader.ts'

/** How long a replica may take for a read, in units of `slowMs`. Comparing tables takes longest. */
const READ_PATIENCE = 4

interface EngineSnapshotsDeps {
  readonly clock: Clock
  readonly self: NodeId
  readonly slowMs: number
  /** What the engine closes when it stops. */
  readonly opened: Set<AsyncDisposable>
  readonly connect: DataPath['connect']
  /** Runs `work` with the volume's record, as a call that ends when the engine stops. */
  withRecord<Result>(
    id: string,
    options: AbortOptions | undefined,
    work: (record: VolumeRecord, signal: AbortSignal) => Promise<Result>,
  ): Promise<Result>
}

/** @throws {RangeError} */
export function checkSnapshotId(id: string): void {
  checkType('snapshot', id, 'string')
  if (id !== '' && WORD.test(id)) return
  throw new RangeError(`snapshot must be 1 to 36 letters, digits, _ and -, got ${id}`)
}

/** Reaches the snapshots of replicas without an owner. */
export class EngineSnapshots implements ReplicaSnapshots<SnapshotReader> {
  readonly #deps: EngineSnapshotsDeps

  constructor(deps: EngineSnapshotsDeps) {
    this.#deps = deps
  }

  async list(id: string, options?: ReplicaOptions): ReturnType<ReplicaSnapshots['list']> {
    checkReleasedOptions('snapshots.list', options, REPLICA_OPTIONS)
    const { clock, slowMs: ms } = this.#deps
    return await this.#deps.withRecord(id, options, async (record, signal) => {
      const asking = this.#nodesOf(record, options).map(async (node) => {
        const reply = await withTimeout({ clock, ms, signal }, (until) =>
          this.#ask(node, copyName(id, record), { type: 'snapshot-list' }, until),
        ).catch(() => signal.throwIfAborted())
        return reply?.type === 'listed' ? [[node, reply.snapshots] as const] : []
      })
      return new Map((await Promise.all(asking)).flat())
    })
  }

  async open(
    ...[id, snapshot, options]: Parameters<ReplicaSnapshots['open']>
  ): Promise<SnapshotReader> {
    checkFields('snapshot', snapshot, VOLUME_SNAPSHOT)
    checkReleasedOptions('snapshots.open', options, { ...REPLICA_OPTIONS, key: 'bytes?' })
    return await this.#deps.withRecord(id, options, async (record) =>
      this.read({ id, record }, snapshot, options, blockKeyOf(id, record, options?.key)),
    )
  }

  async remove(id: string, snapshot: string, options?: ReplicaOptions): Promise<void> {
    checkReleasedOptions('snapshots.remove', options, REPLICA_OPTIONS)
    return await this.#deps.withRecord(id, options, async (record, signal) => {
      checkSnapshotId(snapshot)
      const request = { type: 'snapshot-remove', snapshot } as const
      const asking = this.#nodesOf(record, options).map(async (node) => {
        const reply = await this.#ask(node, copyName(id, record), request, signal).catch(() =>
          signal.throwIfAborted(),
        )
        return reply && (reply.type === 'done' || isFault(reply, 'missing')) ? [] : [node]
      })
      const failed = (await Promise.all(asking)).flat().join(' and ')
      if (failed === '') return
      throw new StorageSnapshotError(id, `the snapshot ${id}@${snapshot} may remain on ${failed}`)
    })
  }

  /** Opens a snapshot. Without `blockKey`, it returns the blocks as they are stored. */
  read(
    { id, record }: { readonly id: string; readonly record: VolumeRecord },
    snapshot: VolumeSnapshot,
    options: ReplicaOptions | undefined,
    blockKey?: Uint8Array,
  ): SnapshotReader {
    const { clock, slowMs, opened, connect } = this.#deps
    checkSnapshotId(snapshot.id)
    // New replicas get no old snapshots, so these nodes are all that can ever have it.
    const replicas = this.#nodesOf(record, options).map(
      (node) => new ReplicaClient((listener) => connect(node, copyName(id, record), listener)),
    )
    const reader: SnapshotReader = new SnapshotReader({
      ...{ clock, volume: id, snapshot, replicas, blockKey },
      timeoutMs: READ_PATIENCE * slowMs,
      onClosed: () => opened.delete(reader),
    })
    opened.add(reader)
    return reader
  }

  /** Checks and repairs the snapshots of all replicas. One that is behind still has its own. */
  async scrub(
    { id, record }: { readonly id: string; readonly record: VolumeRecord },
    { signal = new AbortController().signal }: AbortOptions = {},
  ): Promise<SnapshotScrub> {
    const { clock, slowMs, connect } = this.#deps
    const patience = { clock, timeoutMs: READ_PATIENCE * slowMs }
    const replicas = record.copies.map(
      ({ node }) => new ReplicaClient((one) => connect(node, copyName(id, record), one)),
    )
    try {
      return await scrubSnapshots(
        replicas.map((replica) => (request) => replica.ask(request, patience, signal)),
      )
    } finally {
      for (const replica of replicas) replica.close()
    }
  }

  #nodesOf({ copies }: VolumeRecord, options: ReplicaOptions | undefined): readonly NodeId[] {
    const isOwn = (node: NodeId): number => Number(node === this.#deps.self)
    const nodes = copies.map(({ node }) => node)
    return options?.on ?? nodes.sort((one, other) => isOwn(other) - isOwn(one))
  }

  #ask(node: NodeId, name: string, request: SnapshotRequest, signal: AbortSignal): Promise<Reply> {
    return askOnce((listener) => this.#deps.connect(node, name, listener), request, signal)
  }
}
