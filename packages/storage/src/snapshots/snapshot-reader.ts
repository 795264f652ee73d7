import {
  type AbortOptions,
  checkBlockOptions,
  checkBlockRange,
  VolumeClosedError,
  VolumeCorruptError,
  VolumeReadOnlyError,
} from '@mycelium/interface'
import { checkType } from '@mycelium/interface/arguments'
import { pause } from '@mycelium/interface/system'
import { SnapshotNotFoundError } from '@mycelium/volume'
import { CHUNK_BYTES } from '../chunks.ts'
import { decrypt } from '../cipher.ts'
import { BLOCK_BYTES, CHANGES_BYTES, PIECE_BYTES, RETRY_MS } from '../constants.ts'
import {
  type Extent,
  type Fault,
  faultOf,
  partsOf,
  type Range,
  type Reply,
  type SnapshotRequest,
} from '../core/messages.ts'
import { StorageSnapshotError } from '../errors.ts'
import type { Patience, ReplicaClient } from './replica-client.ts'
import type { SnapshotDisk, VolumeSnapshot } from './types.ts'

/** How often each replica is asked, so that a read outlasts a connection that is replaced. */
const ROUNDS_MAX = 4

export interface SnapshotReaderInit extends Patience {
  readonly volume: string
  readonly snapshot: VolumeSnapshot
  /** The replicas, in the order in which they are asked. The reader closes them. */
  readonly replicas: readonly ReplicaClient[]
  /** The XTS key. Without it, reads return the blocks as they are stored. */
  readonly blockKey: Uint8Array | undefined
  readonly onClosed: () => void
}

type RangeRequest = Extract<SnapshotRequest, Range>

/** Reads a snapshot straight from the replicas, so it does not matter who holds the lease. */
export class SnapshotReader implements SnapshotDisk {
  readonly id: string
  readonly sizeBytes: number
  readonly blockBytes: number = BLOCK_BYTES
  readonly #init: SnapshotReaderInit
  readonly #closed = new AbortController()
  /** The replica that has last answered comes first. */
  #replicas: readonly ReplicaClient[]

  constructor(init: SnapshotReaderInit) {
    this.id = `${init.volume}@${init.snapshot.id}`
    this.sizeBytes = init.snapshot.sizeBytes
    this.#init = init
    this.#replicas = init.replicas
  }

  async read(offset: number, target: Uint8Array, options?: AbortOptions): Promise<void> {
    const { snapshot, blockKey } = this.#init
    checkType('target', target, 'bytes')
    checkBlockRange(this, offset, target.length)
    for (const part of partsOf({ offset, length: target.length }, PIECE_BYTES)) {
      const request = { type: 'snapshot-read', snapshot: snapshot.id, ...part } as const
      const reply = await this.#ask(request, options)
      if (reply.type !== 'data' || reply.bytes.length !== part.length)
        throw this.#errorOf(reply, part)
      target.set(reply.bytes, part.offset - offset)
    }
    if (blockKey) decrypt(blockKey, offset, target)
  }

  async extents(
    offset: number,
    length: number,
    options?: AbortOptions,
  ): Promise<readonly Extent[]> {
    checkBlockRange(this, offset, length)
    const snapshot = this.#init.snapshot.id
    const reply = await this.#ask({ type: 'snapshot-extents', snapshot, offset, length }, options)
    if (reply.type !== 'layout') throw this.#errorOf(reply, { offset, length })
    return reply.extents
  }

  async changesSince(since: string, options?: AbortOptions): Promise<readonly Range[] | undefined> {
    checkType('id', since, 'string')
    const snapshot = this.#init.snapshot.id
    const ranges: { readonly offset: number; length: number }[] = []
    for (const part of partsOf({ offset: 0, length: this.sizeBytes }, CHANGES_BYTES)) {
      const reply = await this.#ask({ type: 'snapshot-changes', snapshot, since, ...part }, options)
      if (reply.type !== 'data') return undefined
      for (let chunk = 0; chunk * CHUNK_BYTES < part.length; chunk++) {
        if (((reply.bytes[chunk >> 3] ?? 0xff) & (1 << (chunk & 7))) === 0) continue
        const [last, offset] = [ranges.at(-1), part.offset + chunk * CHUNK_BYTES]
        const length = Math.min(CHUNK_BYTES, this.sizeBytes - offset)
        if (last && last.offset + last.length === offset) last.length += length
        else ranges.push({ offset, length })
      }
    }
    return ranges
  }

  readonly #refuse = (): Promise<never> => Promise.reject(new VolumeReadOnlyError(this.id))
  readonly write: SnapshotDisk['write'] = this.#refuse
  readonly writeZeroes: SnapshotDisk['writeZeroes'] = this.#refuse
  readonly discard: SnapshotDisk['discard'] = this.#refuse
  readonly resize: SnapshotDisk['resize'] = this.#refuse

  async flush(options?: AbortOptions): Promise<void> {
    this.#signalOf(options).throwIfAborted()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }

  async close(): Promise<void> {
    this.#closed.abort(new VolumeClosedError(this.id))
    for (const replica of this.#replicas) replica.close()
    this.#init.onClosed()
  }

  #signalOf(options: AbortOptions | undefined): AbortSignal {
    checkBlockOptions(options)
    const closed = this.#closed.signal
    return options?.signal ? AbortSignal.any([closed, options.signal]) : closed
  }

  /** Returns the first reply that is no fault, or else the fault that leaves the most hope. */
  async #ask(request: RangeRequest, options: AbortOptions | undefined): Promise<Reply> {
    const signal = this.#signalOf(options)
    for (let round = 1; ; round++) {
      const faults = new Set<Fault>()
      for (const replica of this.#replicas) {
        const reply = await replica.ask(request, this.#init, signal)
        if (reply.type === 'fault') faults.add(reply.fault)
        else {
          this.#replicas = [replica, ...this.#replicas.filter((other) => other !== replica)]
          return reply
        }
      }
      if (!faults.has('broken')) return faultOf(faults.has('damaged') ? 'damaged' : 'missing')
      if (round === ROUNDS_MAX) return faultOf('broken')
      await pause(round * RETRY_MS, signal, this.#init.clock)
    }
  }

  #errorOf(reply: Reply, { offset }: Range): Error {
    const { volume, snapshot } = this.#init
    const fault = reply.type === 'fault' ? reply.fault : 'broken'
    if (fault === 'missing') return new SnapshotNotFoundError(volume, snapshot.id)
    if (fault === 'damaged') return new VolumeCorruptError(this.id, offset)
    return new StorageSnapshotError(volume, `no replica that responds has the snapshot ${this.id}`)
  }
}
