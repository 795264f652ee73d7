/** A volume together with its lease and its NBD socket, as `Storage.open` returns it. */
import assert from 'node:assert/strict'
import {
  type AbortOptions,
  checkBlockRange,
  type Clock,
  type FencingEpoch,
  type FencingLease,
  type NodeId,
  type TypedEvents,
  VolumeClosedError,
  VolumeIoError,
} from '@mycelium/interface'
import { TypedTarget } from '@mycelium/interface/events'
import type { WaitReason } from '../core/owner/owner-state.ts'
import { type CopyRecord, isInSync } from '../core/record.ts'
import type { EmbeddedEngine } from '../embedded/embedded-engine.ts'
import { OwnerDriver } from '../owner/owner-driver.ts'
import { OwnedVolume, type ReplicatedVolume } from '../owner/replicated-volume.ts'
import type { VolumeAttachment } from '../volume-engine.ts'
import { giveUp } from '../leases/volume-leases.ts'

export interface StorageVolumeEvents {
  /** The replicas of these members are out of sync. It is repeated when the list changes. */
  degraded: { readonly members: readonly NodeId[] }
  /** All replicas are in sync again. */
  recovered: { readonly members: readonly NodeId[] }
  /** Writes are blocked for this reason. Without a reason, they have resumed. */
  waiting: { readonly reason: WaitReason | undefined }
  /** The block at this offset is damaged on every reachable replica. */
  damaged: { readonly offset: number }
}

/** A volume that this member alone may use, until it is closed or `lost` aborts. */
export interface StorageVolume extends ReplicatedVolume, TypedEvents<StorageVolumeEvents> {
  /** The NBD address for QEMU and similar tools, if the volume was opened with `nbd`. */
  readonly uri: string | undefined
  /** The replicas, each with its member and its state. */
  readonly replicas: readonly CopyRecord[]
  /**
   * Aborts when the lease ends, as when this member is cut off from the majority. Calls then reject
   * with `ERR_VOLUME_FENCED`, and unflushed writes may be lost. Open the volume again to go on.
   */
  readonly lost: AbortSignal
  read(offset: number, target: Uint8Array, options?: AbortOptions): Promise<void>
  /** Reads `length` bytes into a new buffer. */
  read(offset: number, length: number, options?: AbortOptions): Promise<Buffer>
  /**
   * Flushes, ends NBD connections, and lets another member open the volume at once. If the replicas
   * confirm no flush within 15 s, it closes nevertheless, and rejects with `ERR_VOLUME_IO`.
   */
  close(): Promise<void>
}

interface HeldVolumeDeps {
  readonly engine: EmbeddedEngine
  readonly clock: Clock
  readonly lease: FencingLease
  readonly volume: ReplicatedVolume
  readonly attachment: VolumeAttachment | undefined
  readonly onClosed: () => void
}

type Method<Name extends keyof ReplicatedVolume> = ReplicatedVolume[Name]

/** How long closing waits for the last flush. */
const FLUSH_MS = 15_000
/**
 * How long it then waits for pending operations, and for the replicas to clear their marks. That
 * only shortens the next opening, and cannot succeed if the other members are stopping too.
 */
const AFTER_FLUSH_MS = 3_000

export class HeldVolume extends TypedTarget<StorageVolumeEvents> implements StorageVolume {
  readonly id: string
  readonly blockBytes: number
  readonly writer: FencingEpoch
  readonly uri: string | undefined
  readonly lost: AbortSignal
  readonly #deps: HeldVolumeDeps
  readonly #driver: OwnerDriver
  readonly #ended = new AbortController()
  #closing: Promise<void> | undefined

  readonly write: Method<'write'> = async (...given) => await this.#open.write(...given)
  readonly flush: Method<'flush'> = async (...given) => await this.#open.flush(...given)
  readonly discard: Method<'discard'> = async (...given) => await this.#open.discard(...given)
  readonly extents: Method<'extents'> = async (...given) => await this.#open.extents(...given)
  readonly resize: Method<'resize'> = async (...given) => await this.#open.resize(...given)
  readonly scrub: Method<'scrub'> = async (...given) => await this.#open.scrub(...given)
  readonly moveTo: Method<'moveTo'> = async (...given) => await this.#open.moveTo(...given)
  readonly rollBack: Method<'rollBack'> = async (...given) => await this.#open.rollBack(...given)
  readonly writeZeroes: Method<'writeZeroes'> = async (...given) =>
    await this.#open.writeZeroes(...given)
  readonly takeSnapshot: Method<'takeSnapshot'> = async (...given) =>
    await this.#open.takeSnapshot(...given)

  constructor(deps: HeldVolumeDeps) {
    super()
    const { volume, lease, attachment } = deps
    assert(volume instanceof OwnedVolume && volume.driver instanceof OwnerDriver)
    this.#deps = deps
    this.#driver = volume.driver
    this.id = volume.id
    this.blockBytes = volume.blockBytes
    this.writer = lease.epoch
    this.uri = attachment?.uri
    this.lost = lease.lost
    this.#forwardEvents()
  }

  get sizeBytes(): number {
    return this.#driver.record.sizeBytes
  }

  get continuity(): number {
    return this.#driver.record.continuity
  }

  get replicas(): readonly CopyRecord[] {
    return structuredClone(this.#driver.record.copies)
  }

  read(offset: number, target: Uint8Array, options?: AbortOptions): Promise<void>
  read(offset: number, length: number, options?: AbortOptions): Promise<Buffer>
  async read(
    offset: number,
    wanted: Uint8Array | number,
    options?: AbortOptions,
  ): Promise<unknown> {
    if (typeof wanted !== 'number') return await this.#open.read(offset, wanted, options)
    checkBlockRange(this, offset, wanted)
    const bytes = Buffer.alloc(wanted)
    await this.#open.read(offset, bytes, options)
    return bytes
  }

  async close(): Promise<void> {
    await (this.#closing ??= this.#close())
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }

  get #open(): ReplicatedVolume {
    if (this.#closing !== undefined) throw new VolumeClosedError(this.id)
    return this.#deps.volume
  }

  async #close(): Promise<void> {
    const { clock, lease, volume, attachment, onClosed } = this.#deps
    const endAfter = (ms: number): (() => void) =>
      clock.schedule(clock.now() + ms, () =>
        this.#driver.end(new VolumeIoError(this.id, 'too few replicas respond to its closing')),
      )
    try {
      if (this.lost.aborted) this.#driver.endIfFenced()
      else await volume.flush().finally(endAfter(FLUSH_MS))
    } finally {
      const disposing = (attachment ?? volume)[Symbol.asyncDispose]()
      await Promise.resolve(disposing).finally(endAfter(AFTER_FLUSH_MS))
      this.#ended.abort()
      await giveUp(lease)
      onClosed()
    }
  }

  #forwardEvents(): void {
    const { engine } = this.#deps
    const until = { signal: this.#ended.signal }
    const behindIn = (copies: readonly CopyRecord[]): NodeId[] =>
      copies.filter((copy) => !isInSync(copy)).map(({ node }) => node)
    let behind = behindIn(this.replicas)
    const onRecord = (copies: readonly CopyRecord[]): void => {
      const before = behind
      behind = behindIn(copies)
      if (behind.join() === before.join()) return
      if (behind.length > 0) this.emit('degraded', { members: behind })
      else this.emit('recovered', { members: before })
    }
    const isOwn = ({ id }: { readonly id: string }): boolean => id === this.id
    engine.addEventListener(
      'record',
      ({ detail }) => isOwn(detail) && onRecord(detail.record.copies),
      until,
    )
    engine.addEventListener(
      'waiting',
      ({ detail }) => isOwn(detail) && this.emit('waiting', { reason: detail.reason }),
      until,
    )
    engine.addEventListener(
      'damaged',
      ({ detail }) => isOwn(detail) && this.emit('damaged', { offset: detail.offset }),
      until,
    )
  }
}
