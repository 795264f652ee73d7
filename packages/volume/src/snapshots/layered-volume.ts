import {
  type AbortOptions,
  type BlockVolume,
  type Bytes,
  checkBlockOptions,
  checkBlockRange,
  type FencingEpoch,
  VolumeClosedError,
  VolumeFencedError,
  VolumeFullError,
  VolumeIoError,
  VolumeReadOnlyError,
} from '@mycelium/interface'
import { ABORT_OPTIONS, checkReleasedOptions, checkType } from '@mycelium/interface/arguments'
import { errorOf } from '@mycelium/interface/errors'
import { Serial } from '@mycelium/interface/serial'
import {
  BLOCK_BYTES,
  CHUNK_BYTES,
  REGION_BYTES,
  SAVED_CHUNKS_MAX,
  SNAPSHOTS_MAX,
  TABLE_PAGE_BYTES,
} from '../constants.ts'
import { SnapshotExistsError, SnapshotNotFoundError } from '../errors.ts'
import { FileVolume } from '../file-volume.ts'
import type { ImageLoan } from '../image-loan.ts'
import { RangeQueue } from '../range-queue.ts'
import { volumeErrorOf } from '../volume-error.ts'
import { Bypass } from './bypass.ts'
import { isSnapshotName } from './catalog.ts'
import { ChunkSaver } from './chunk-saver.ts'
import { infoOf, LayerChain, type Link } from './layer-chain.ts'
import { rangesOf, savedChunks } from './read-layers.ts'
import { checkRollback, finishRollback, type RollbackDeps } from './roll-back.ts'
import { checkLayers, repairLayers } from './scrub-layers.ts'
import type { SnapshotFiles } from './snapshot-files.ts'
import { createSnapshotView, type WithLayers } from './snapshot-view.ts'
import type { SnapshotInfo, SnapshotVolume } from './types.ts'

export interface LayeredVolumeInit {
  readonly live: BlockVolume
  readonly files: SnapshotFiles
  /** Aborts when the writer has lost its lease. */
  readonly lost?: AbortSignal | undefined
  readonly onDropped?: ((snapshot: SnapshotInfo) => void) | undefined
  /** Returns the format of the next snapshot. */
  readonly snapshotFormat?: (() => 1 | 2) | undefined
}

type WriteOptions = AbortOptions & { readonly fua?: boolean; readonly unmap?: boolean }

/** Returns true if freeing space may help. It cannot after a failed flush, which is permanent. */
const needsSpace = (error: unknown): boolean =>
  error instanceof VolumeFullError &&
  (error.cause as NodeJS.ErrnoException | undefined)?.syscall !== 'fdatasync'

/** Adds snapshots to a volume, by saving each block before it is first overwritten. */
export class LayeredVolume implements SnapshotVolume {
  readonly id: string
  readonly blockBytes: number
  readonly writer?: FencingEpoch
  readonly #init: LayeredVolumeInit
  readonly #live: BlockVolume
  readonly #chain: LayerChain
  readonly #parts: RollbackDeps
  /** I/O shares this lock. A change of the chain, or a rollback, holds it alone. */
  readonly #gate = new RangeQueue()
  /** Keeps overlapping changes in call order, although some must save chunks first. */
  readonly #order = new RangeQueue()
  readonly #bypass = new Bypass()
  readonly #merging = new Serial()
  #closing: Promise<void> | undefined

  private constructor(init: LayeredVolumeInit) {
    const { live, files } = init
    this.id = live.id
    this.blockBytes = live.blockBytes
    if (live.writer !== undefined) this.writer = live.writer
    this.#init = init
    this.#live = live
    this.#chain = new LayerChain(files)
    this.#parts = { live, chain: this.#chain, saver: new ChunkSaver(live, this.#chain) }
  }

  /** Opens the snapshots, and finishes what a crash has interrupted. It owns `live` from now on. */
  static async open(init: LayeredVolumeInit): Promise<LayeredVolume> {
    const volume = new LayeredVolume(init)
    await volume.#recover().catch(async (error: unknown) => {
      await volume[Symbol.asyncDispose]()
      throw volumeErrorOf(volume.id, error)
    })
    return volume
  }

  async #recover(): Promise<void> {
    const chain = this.#chain
    const lost = await chain.load()
    for (const entry of lost) if (!entry.isRemoved) this.#init.onDropped?.(infoOf(entry))
    if (chain.rollback !== undefined) {
      const link = chain.links.find(({ number }) => number === chain.rollback)
      if (link === undefined || this.writer === undefined) throw this.#unfinished()
      await finishRollback(this.#parts, link).catch((cause: unknown) => {
        const error = errorOf(volumeErrorOf(this.id, cause))
        error.message += `, so its rollback to ${link.name} cannot finish`
        throw error
      })
    }
    if (this.writer === undefined) return
    await chain.sweep()
    // A full disk must not keep the volume from opening, and neither step is needed for its use.
    if (lost.length > 0) await chain.save().catch(() => {})
    this.#mergeRemoved().catch(() => {})
  }

  get sizeBytes(): number {
    return this.#live.sizeBytes
  }

  get snapshots(): readonly SnapshotInfo[] {
    return this.#chain.links.filter(({ isRemoved }) => !isRemoved).map(infoOf)
  }

  // ---- the live volume

  read(offset: number, target: Uint8Array, options?: AbortOptions): Promise<void> {
    if (this.#mayBypass) return this.#bypass.pass(this.#live.read(offset, target, options))
    return this.#run('shared', options, () => this.#live.read(offset, target, options))
  }

  extents(
    offset: number,
    length: number,
    options?: AbortOptions,
  ): ReturnType<BlockVolume['extents']> {
    return this.#run('shared', options, () => this.#live.extents(offset, length, options))
  }

  flush(options?: AbortOptions): Promise<void> {
    return this.#run('shared', options, () => this.#live.flush(options))
  }

  resize(sizeBytes: number, options?: AbortOptions): Promise<void> {
    return this.#run('shared', options, () => this.#live.resize(sizeBytes, options))
  }

  async write(offset: number, source: Bytes, options?: WriteOptions): Promise<void> {
    if (this.#mayBypass) return await this.#bypass.pass(this.#live.write(offset, source, options))
    checkType('source', source, 'bytes|iterable')
    const bytes = source instanceof Uint8Array ? source : Buffer.concat([...source])
    return await this.#change(offset, bytes.length, options, async () => {
      await this.#parts.saver.beforeWrite(offset, bytes.length)
      await this.#live.write(offset, bytes, options)
    })
  }

  writeZeroes(offset: number, length: number, options?: WriteOptions): Promise<void> {
    return this.#change(offset, length, options, async () => {
      await this.#parts.saver.beforeZeroing(offset, length)
      await this.#live.writeZeroes(offset, length, options)
    })
  }

  discard(offset: number, length: number, options?: AbortOptions): Promise<void> {
    return this.#change(offset, length, options, async () => {
      await this.#parts.saver.beforeZeroing(offset, length)
      await this.#live.discard(offset, length, options)
    })
  }

  async #change(
    offset: number,
    length: number,
    options: AbortOptions | undefined,
    work: () => Promise<void>,
  ): Promise<void> {
    checkType('offset', offset, 'number')
    checkType('length', length, 'number')
    const inTurn = (): Promise<void> => this.#changeWithRoom(offset, length, options, work)
    await this.#bypass.closedDuring(() => this.#order.run([offset, offset + length], true, inTurn))
  }

  get #mayBypass(): boolean {
    return this.#chain.links.length === 0 && this.#bypass.isOpen && this.#closing === undefined
  }

  /** Runs a change. While it fails for lack of space, snapshots are dropped, oldest first. */
  async #changeWithRoom(
    offset: number,
    length: number,
    options: AbortOptions | undefined,
    work: () => Promise<void>,
  ): Promise<void> {
    for (;;) {
      let oldest: Link | undefined
      try {
        return await this.#run('shared', options, async () => {
          this.#checkWriter()
          checkBlockRange(this, offset, length)
          oldest = this.#chain.links[0]
          await work()
        })
      } catch (error) {
        if (!needsSpace(error) || oldest === undefined) throw error
      }
      await this.#dropOldest(oldest)
    }
  }

  /** Drops that snapshot, unless another write has done so already. */
  async #dropOldest({ number }: Link): Promise<void> {
    await this.#run('alone', undefined, async () => {
      const [oldest] = this.#chain.links
      if (oldest?.number !== number) return
      await this.#chain.deleteOldest()
      if (!oldest.isRemoved) this.#init.onDropped?.(infoOf(oldest))
    })
  }

  async lend(): Promise<ImageLoan | undefined> {
    const { live, saver } = this.#parts
    const shared = <Result>(work: () => Promise<Result>) => this.#run('shared', undefined, work)
    const loan = live instanceof FileVolume ? await shared(() => live.lend()) : undefined
    return (
      loan && {
        ...loan,
        unsavedIn: async (region) => {
          const parts = await shared(() => saver.unsavedIn(region * REGION_BYTES, REGION_BYTES))
          return parts.map(({ chunk }) => chunk)
        },
        save: (chunk) => shared(() => saver.beforeWrite(chunk * CHUNK_BYTES, CHUNK_BYTES)),
        unsavedBlocksIn: (region) =>
          shared(() => saver.unsavedBlocksIn(region * REGION_BYTES, REGION_BYTES)),
        saveBlocks: (first, count) =>
          shared(() => saver.beforeWrite(first * BLOCK_BYTES, count * BLOCK_BYTES)),
        saveOld: (old) => shared(() => saver.beforeWrites(old)),
      }
    )
  }

  // ---- snapshots

  takeSnapshot(name: string): Promise<SnapshotInfo> {
    return this.#bypass.closedDuring(() => this.#take(name))
  }

  #take(name: string): Promise<SnapshotInfo> {
    return this.#run('alone', undefined, async () => {
      await this.#bypass.drained()
      this.#checkWriter()
      checkType('name', name, 'string')
      if (!isSnapshotName(name)) {
        const rule = '1 to 64 letters, digits, ".", "_" and "-"'
        throw new RangeError(`name must have ${rule}, got ${JSON.stringify(name)}`)
      }
      if (this.#chain.find(name)) throw new SnapshotExistsError(this.id, name)
      if (this.snapshots.length >= SNAPSHOTS_MAX)
        throw new RangeError(`snapshots must be at most ${SNAPSHOTS_MAX}: remove one first`)
      await this.#live.flush()
      const info = { name, time: Date.now(), sizeBytes: this.sizeBytes }
      await this.#chain.add(info, this.#init.snapshotFormat?.() !== 1)
      return info
    })
  }

  openSnapshot(name: string): BlockVolume {
    const link = this.#find(name)
    return createSnapshotView(this.#live, link, (options, work) =>
      this.#run('shared', options, () => work(this.#chain.layersFrom(this.#same(link).number))),
    )
  }

  async changesSince(
    from: string,
    given?: AbortOptions & { readonly to?: string },
  ): ReturnType<SnapshotVolume['changesSince']> {
    checkReleasedOptions('changesSince', given, { ...ABORT_OPTIONS, to: 'string?' })
    const { to, ...options } = given ?? {}
    const [first, last] = [this.#find(from), to === undefined ? undefined : this.#find(to)]
    if (last && last.number < first.number)
      throw new RangeError(`to must be no older than ${from}, got ${last.name}`)
    const chunks: number[] = []
    for (let page = 0; page * TABLE_PAGE_BYTES < first.sizeBytes; page++) {
      await this.#run('shared', options, async () => {
        const layers = this.#chain.layersFrom(this.#same(first).number, last?.number)
        chunks.push(...(await savedChunks(layers, page)))
      })
    }
    const grown = { offset: first.sizeBytes, length: (last ?? this).sizeBytes - first.sizeBytes }
    return [...rangesOf(chunks, first.sizeBytes), ...(grown.length > 0 ? [grown] : [])]
  }

  async checkSnapshot(name: string, from: number): ReturnType<SnapshotVolume['checkSnapshot']> {
    checkType('offset', from, 'number')
    const link = this.#find(name)
    const withLayers: WithLayers = (options, work) =>
      this.#run('shared', options, () => work(this.#chain.ownLayersOf(this.#same(link))))
    return await checkLayers(withLayers, { from, sizeBytes: link.sizeBytes })
  }

  repairSnapshot(name: string, offset: number, bytes: Uint8Array): Promise<void> {
    return this.#run('alone', undefined, async () => {
      this.#checkWriter()
      const link = this.#find(name)
      checkType('offset', offset, 'number')
      checkType('bytes', bytes, 'bytes')
      await repairLayers(this.#chain.ownLayersOf(link), { ...link, offset }, bytes)
    })
  }

  rollBack(name: string): Promise<void> {
    return this.#run('alone', undefined, async () => {
      this.#checkWriter()
      const link = this.#find(name)
      await checkRollback(this.#parts, link, await this.#init.files.freeBytes())
      await this.#chain.beginRollback(link.number)
      await finishRollback(this.#parts, link)
    })
  }

  async removeSnapshot(name: string): Promise<void> {
    await this.#run('alone', undefined, async () => {
      this.#checkWriter()
      const link = this.#find(name)
      // Removing the oldest needs no space, and so is the way out of a full disk.
      if (link === this.#chain.links[0]) await this.#chain.deleteOldest()
      else await this.#chain.markRemoved(link.number)
    })
    await this.#mergeRemoved()
  }

  /** Merges each removed layer into its predecessor. The volume stays in use meanwhile. */
  #mergeRemoved(): Promise<void> {
    return this.#merging.run(async () => {
      for (let link; (link = this.#chain.links.find(({ isRemoved }) => isRemoved));) {
        await this.#merge(link)
      }
    })
  }

  async #merge(link: Link): Promise<void> {
    const { number, layer } = link
    // A full disk may drop the predecessor at any time, and then the layer itself.
    const predecessor = () => this.#chain.links.findLast((one) => one.number < number)
    for (let page = 0; page * TABLE_PAGE_BYTES < (predecessor()?.sizeBytes ?? 0); page++) {
      const list = async () => (predecessor() ? await savedChunks([layer], page) : [])
      const chunks = await this.#run('shared', undefined, list)
      while (chunks.length > 0) {
        const batch = chunks.splice(0, SAVED_CHUNKS_MAX)
        await this.#run('shared', undefined, async () => {
          const target = predecessor()
          if (target) await this.#parts.saver.saveIn(target, layer.partsOf(batch))
        })
        // Freeing each batch keeps a merge from filling the disk. Its last readers must end first.
        await this.#run('alone', undefined, async () => {})
        await this.#run('shared', undefined, async () => {
          if (predecessor()) await layer.free(batch)
        })
      }
    }
    await this.#run('alone', undefined, async () => {
      if (predecessor()) await this.#chain.deleteMerged(link)
      else if (this.#chain.links[0]?.number === number) await this.#chain.deleteOldest()
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }

  /** Closes the volume. A merge that is still running continues at the next open. */
  async close(): Promise<void> {
    await (this.#closing ??= this.#gate.run([0, 1], true, async () => {
      await this.#chain.close().finally(() => this.#live[Symbol.asyncDispose]())
    }))
  }

  async #run<Result>(
    use: 'shared' | 'alone',
    options: AbortOptions | undefined,
    work: () => Promise<Result>,
  ): Promise<Result> {
    checkBlockOptions(options)
    if (this.#closing !== undefined) throw new VolumeClosedError(this.id)
    options?.signal?.throwIfAborted()
    return await this.#gate.run([0, 1], use === 'alone', async () => {
      if (this.#chain.rollback !== undefined) throw this.#unfinished()
      return await work().catch((error: unknown) => {
        options?.signal?.throwIfAborted()
        throw volumeErrorOf(this.id, error)
      })
    })
  }

  #unfinished(): Error {
    const remedy = 'open it for writing, with its snapshots, to finish it'
    return new VolumeIoError(this.id, `a rollback is unfinished: ${remedy}`)
  }

  #checkWriter(): void {
    const { lost } = this.#init
    if (this.writer === undefined) throw new VolumeReadOnlyError(this.id)
    if (lost?.aborted) throw new VolumeFencedError(this.id, { cause: lost.reason })
  }

  #find(name: string): Link {
    checkType('name', name, 'string')
    const link = this.#chain.find(name)
    if (link === undefined) throw new SnapshotNotFoundError(this.id, name)
    return link
  }

  /** Checks that a snapshot still exists, and has not been replaced by another of its name. */
  #same(link: Link): Link {
    if (this.#chain.find(link.name)?.number === link.number) return link
    throw new SnapshotNotFoundError(this.id, link.name)
  }
}
