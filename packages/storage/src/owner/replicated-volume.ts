import assert from 'node:assert/strict'
import {
  type AbortOptions,
  type BlockVolume,
  type Bytes,
  checkBlockOptions,
  checkBlockRange,
  type FencingEpoch,
  type NodeId,
  VolumeClosedError,
  VolumeCorruptError,
  VolumeReadOnlyError,
} from '@mycelium/interface'
import {
  ABORT_OPTIONS,
  checkFields,
  checkReleasedOptions,
  checkType,
  type Shape,
  signalOnly,
} from '@mycelium/interface/arguments'
import {
  REPLICA_OPTIONS,
  type ReplicaOptions,
  type SnapshotDisk,
  VOLUME_SNAPSHOT,
  type VolumeSnapshot,
} from '../snapshots/types.ts'
import { blockKeyOf, decrypt, encrypt } from '../cipher.ts'
import { BLOCK_BYTES, PIECE_BYTES, ZEROES_BYTES } from '../constants.ts'
import { partsOf } from '../core/messages.ts'
import type { Outcome, ScrubResult } from '../core/owner/owner-state.ts'
import type { Operation } from '../core/owner/owner.ts'
import { checkNodes, checkSize, isInSync, type Renamed, type VolumeRecord } from '../core/record.ts'
import { StorageBusyError, StorageSnapshotError } from '../errors.ts'
import { checkSnapshotId } from '../snapshots/engine-snapshots.ts'
import type { SnapshotScrub } from '../snapshots/scrub-snapshots.ts'
import { writeBack } from '../snapshots/write-back.ts'

export interface MoveOptions extends AbortOptions {
  /**
   * A new node that has the very files of a present one, not a copy of them. It catches up as that
   * one would, without a comparison of the whole volume.
   */
  readonly renamed?: Renamed | undefined
  /**
   * Whether to scrub the snapshots first if an in-sync replica is to leave, which may have the only
   * intact copy of one. The request is recorded only afterwards.
   * @default false
   */
  readonly scrubsSnapshots?: boolean | undefined
}

/**
 * An open volume of a snapshot engine. An aborted change may still be applied, fully or partly,
 * but never after one that starts later. Disposing waits for pending operations, which may be
 * waiting for replicas: abort them, or stop the engine.
 */
export interface ReplicatedVolume extends BlockVolume {
  /** The value to pass as `resume` to the next owner. */
  readonly continuity: number
  /** Reads the in-sync replicas with their snapshots, and repairs what is damaged or differs. */
  scrub(options?: AbortOptions): Promise<ScrubResult>
  /**
   * Adds, replaces and removes replicas. Resolves when exactly these nodes have one, all in sync;
   * no other is dropped before that, and none that is in sync before a scrub of the volume's
   * blocks. The request is recorded, so an abort ends only the wait and the next owner continues
   * the move. Rejects with `ERR_STORAGE_BUSY` if a later call replaces it.
   */
  moveTo(nodes: readonly NodeId[], options?: MoveOptions): Promise<void>
  /**
   * Takes a snapshot on the replicas that are in sync, and resolves with those that have it. It
   * holds every write that has finished before the call, and none that starts after its end.
   * Rejects with `ERR_STORAGE_SNAPSHOT` if none could take it, or if one is of an older release.
   *
   * @param id - 1 to 36 letters, digits, `_` and `-`. Never use one twice, even after a failure:
   *   some replica may have taken the first attempt.
   */
  takeSnapshot(
    id: string,
    options?: AbortOptions,
  ): Promise<VolumeSnapshot & { readonly nodes: readonly NodeId[] }>
  /**
   * Writes a snapshot's content back and flushes it. It needs no key. The size stays, and no
   * earlier user can resume. After a failure the volume is partly rolled back: call it again.
   *
   * @param options - `undo` is a snapshot since which only this rollback has written. With it, only
   *   the chunks that changed between the two are compared.
   */
  rollBack(
    snapshot: VolumeSnapshot,
    options?: ReplicaOptions & { readonly undo?: string },
  ): Promise<void>
}

/** Executes the validated operations of an open volume, on blocks as they are stored. */
export interface VolumeDriver {
  readonly record: VolumeRecord
  run(operation: Operation, signal?: AbortSignal): Promise<Outcome>
}

export interface OwnedVolumeInit<Driver extends VolumeDriver> {
  readonly id: string
  readonly writer: FencingEpoch | undefined
  readonly driver: Driver
  readonly key: Uint8Array | undefined
  /** Opens a snapshot without decrypting it. */
  readonly readSnapshot: (snapshot: VolumeSnapshot, options?: ReplicaOptions) => SnapshotDisk
  readonly scrubSnapshots?: (options?: AbortOptions) => Promise<SnapshotScrub>
  /** Called once, when no operation is pending. */
  readonly close: () => Promise<void>
}

const MOVE_OPTIONS: Shape<MoveOptions> = {
  ...ABORT_OPTIONS,
  renamed: 'object?',
  scrubsSnapshots: 'boolean?',
}

type WriteOptions = AbortOptions & { readonly fua?: boolean }
type Ask = (operation: Operation) => Promise<Outcome>

/** Validates arguments, encrypts, and splits operations to fit in messages. */
export class OwnedVolume<Driver extends VolumeDriver> implements ReplicatedVolume {
  readonly id: string
  readonly blockBytes: number = BLOCK_BYTES
  readonly writer?: FencingEpoch
  readonly #init: OwnedVolumeInit<Driver>
  readonly #underWay = new Set<Promise<unknown>>()
  readonly #blockKey: Uint8Array | undefined
  #closing: Promise<void> | undefined
  #movesCount = 0

  constructor(init: OwnedVolumeInit<Driver>) {
    this.id = init.id
    if (init.writer !== undefined) this.writer = init.writer
    this.#init = init
    this.#blockKey = init.key && blockKeyOf(init.id, init.driver.record, init.key)
  }

  /** Returns the XTS key, if the volume is encrypted. Throws if it was opened without its key. */
  requireBlockKey(): Uint8Array | undefined {
    return this.#blockKey ?? blockKeyOf(this.id, this.#init.driver.record, undefined)
  }

  get sizeBytes(): number {
    return this.#init.driver.record.sizeBytes
  }

  get driver(): Driver {
    return this.#init.driver
  }

  get uid(): string {
    return this.#init.driver.record.uid
  }

  get continuity(): number {
    return this.#init.driver.record.continuity
  }

  read(offset: number, target: Uint8Array, options?: AbortOptions): Promise<void> {
    const fill = async (ask: Ask, from: number, length: number, step: number): Promise<void> => {
      for (const part of partsOf({ offset: from, length }, step)) {
        const outcome = await ask({ type: 'read', ...part })
        if (outcome.type === 'data') target.set(outcome.bytes, part.offset - offset)
        else if (part.length > BLOCK_BYTES) await fill(ask, part.offset, part.length, BLOCK_BYTES)
        else throw new VolumeCorruptError(this.id, part.offset)
      }
    }
    return this.#run(options, async (ask) => {
      checkType('target', target, 'bytes')
      checkBlockRange(this, offset, target.length)
      const key = this.requireBlockKey()
      await fill(ask, offset, target.length, PIECE_BYTES)
      if (key) decrypt(key, offset, target)
    })
  }

  write(offset: number, source: Bytes, options?: WriteOptions): Promise<void> {
    return this.#change(options, async (ask) => {
      checkType('source', source, 'bytes|iterable')
      const all = source instanceof Uint8Array ? source : Buffer.concat([...source])
      checkBlockRange(this, offset, all.length)
      const key = this.requireBlockKey()
      for (const part of partsOf({ offset, length: all.length }, PIECE_BYTES)) {
        const from = part.offset - offset
        // Copy the data, so every replica gets the same bytes even if they are resent after the
        // call.
        const bytes = new Uint8Array(all.subarray(from, from + part.length))
        if (key) encrypt(key, part.offset, bytes)
        await ask({ type: 'write', ...part, bytes })
      }
    })
  }

  flush(options?: AbortOptions): Promise<void> {
    return this.#run(options, async (ask) => {
      if (this.writer !== undefined) await ask({ type: 'flush' })
    })
  }

  writeZeroes(
    offset: number,
    length: number,
    options?: WriteOptions & { readonly unmap?: boolean },
  ): Promise<void> {
    return this.#change(options, async (ask) => {
      checkBlockRange(this, offset, length)
      this.requireBlockKey()
      for (const part of partsOf({ offset, length }, ZEROES_BYTES)) {
        await ask({ type: 'zero', ...part, mayUnmap: options?.unmap ?? true })
      }
    })
  }

  /** Discards by writing zeroes, because undefined content would differ between replicas. */
  discard(offset: number, length: number, options?: AbortOptions): Promise<void> {
    return this.writeZeroes(offset, length, options)
  }

  extents(
    offset: number,
    length: number,
    options?: AbortOptions,
  ): ReturnType<BlockVolume['extents']> {
    return this.#run(options, async (ask) => {
      checkBlockRange(this, offset, length)
      const outcome = await ask({ type: 'extents', offset, length })
      assert(outcome.type === 'layout')
      return outcome.extents
    })
  }

  resize(sizeBytes: number, options?: AbortOptions): Promise<void> {
    return this.#change(options, async (ask) => {
      checkType('sizeBytes', sizeBytes, 'number')
      checkSize(sizeBytes, this.sizeBytes)
      await ask({ type: 'grow', sizeBytes })
    })
  }

  async scrub(options?: AbortOptions): Promise<ScrubResult> {
    checkReleasedOptions('volume.scrub', options, ABORT_OPTIONS)
    const abortable = signalOnly(options)
    const outcome = await this.#init.driver.run({ type: 'scrub' }, options?.signal)
    assert(outcome.type === 'scrubbed')
    const ofSnapshots = await this.#init.scrubSnapshots?.(abortable)
    const repairedBytes = outcome.repairedBytes + (ofSnapshots?.repairedBytes ?? 0)
    return { ...ofSnapshots, repairedBytes, lostBytes: outcome.lostBytes }
  }

  async moveTo(nodes: readonly NodeId[], options?: MoveOptions): Promise<void> {
    checkType('nodes', nodes, 'strings')
    checkReleasedOptions('volume.moveTo', options, MOVE_OPTIONS)
    const { driver } = this.#init
    if (this.writer === undefined) throw new VolumeReadOnlyError(this.id)
    checkNodes(nodes, driver.record.copiesMin)
    const move = { type: 'move', nodes: [...nodes], renamed: options?.renamed } as const
    const count = ++this.#movesCount
    const dropsSource = driver.record.copies.some(
      (copy) => isInSync(copy) && !copy.isLeaving && !nodes.includes(copy.node),
    )
    if (options?.scrubsSnapshots && dropsSource)
      await this.#init.scrubSnapshots?.(signalOnly(options))
    const outcome = count === this.#movesCount ? await driver.run(move, options?.signal) : undefined
    if (outcome?.type !== 'done') throw new StorageBusyError(`volume ${this.id}, by another move,`)
  }

  takeSnapshot(id: string, options?: AbortOptions): ReturnType<ReplicatedVolume['takeSnapshot']> {
    return this.#run(options, async (ask) => {
      checkSnapshotId(id)
      const outcome = await ask({ type: 'snapshot', snapshot: id })
      if (outcome.type === 'taken' && outcome.nodes.length > 0)
        return { id, sizeBytes: outcome.sizeBytes, nodes: outcome.nodes }
      throw new StorageSnapshotError(
        this.id,
        outcome.type === 'unsupported'
          ? `${outcome.node} has a replica, and is too old for snapshots: update it`
          : 'no replica could take the snapshot: their disks may be full',
      )
    })
  }

  async rollBack(...[target, options]: Parameters<ReplicatedVolume['rollBack']>): Promise<void> {
    checkFields('snapshot', target, VOLUME_SNAPSHOT)
    checkReleasedOptions('volume.rollBack', options, { ...REPLICA_OPTIONS, undo: 'string?' })
    const abortable = signalOnly(options)
    await this.#change(abortable, async (ask) => {
      await using snapshot = this.#init.readSnapshot(target, options)
      const end = Math.min(target.sizeBytes, this.sizeBytes)
      const changes =
        options?.undo === undefined
          ? undefined
          : await snapshot.changesSince(options.undo, abortable)
      const grown = { offset: end, length: this.sizeBytes - end }
      await ask({ type: 'end-continuity' })
      const ranges = [...(changes ?? [{ offset: 0, length: end }]), grown]
      await writeBack({ snapshot, ask, options: abortable }, ranges)
      await ask({ type: 'flush' })
    })
  }

  async close(): Promise<void> {
    await (this.#closing ??= Promise.allSettled(this.#underWay).then(this.#init.close))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }

  #change(options: WriteOptions | undefined, work: (ask: Ask) => Promise<void>): Promise<void> {
    return this.#run(options, async (ask) => {
      if (this.writer === undefined) throw new VolumeReadOnlyError(this.id)
      await work(ask)
      if (options?.fua === true) await ask({ type: 'flush' })
    })
  }

  async #run<Result>(
    options: AbortOptions | undefined,
    work: (ask: Ask) => Promise<Result>,
  ): Promise<Result> {
    checkBlockOptions(options)
    if (this.#closing !== undefined) throw new VolumeClosedError(this.id)
    options?.signal?.throwIfAborted()
    const working = work((operation) => this.#init.driver.run(operation, options?.signal))
    this.#underWay.add(working)
    try {
      return await working
    } finally {
      this.#underWay.delete(working)
    }
  }
}
