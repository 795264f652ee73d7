/**
 * Copies blobs between nodes. A request is a hash (32 bytes) and an offset (4 bytes, big-endian).
 * Its response is 1 and the piece at that offset, or 0 if the blob is unknown. Responses come in
 * the order of the requests, so all transfers from one node share a channel.
 */
import { open } from 'node:fs/promises'
import type {
  AbortOptions,
  BulkChannel,
  BulkChannelProvider,
  Clock,
  NodeId,
} from '@mycelium/interface'
import { errorOf, messageOf } from '@mycelium/interface/errors'
import { Alarm, unlessAborted, withTimeout } from '@mycelium/interface/system'
import { BLOBS_PREFIX } from '../constants.ts'
import { TaskBlobError, TaskFrameError, TaskQueueFullError, TasksClosedError } from '../errors.ts'
import type { BlobStore, HeldBlob } from './blob-store.ts'
import type { BlobName } from './manifest.ts'

const HASH_BYTES = 32
const REQUEST_BYTES = HASH_BYTES + 4
const [UNKNOWN, FOUND] = [0, 1]
const PIECE_BYTES = 2 ** 18
/** The pieces of a blob that are in flight: enough for 280 Mbit/s at a round trip of 120 ms. */
const WINDOW_PIECES = 16
/** How long a node may take for the next piece, and how long an idle channel stays open. */
const SILENCE_MS_MAX = 10_000

/** Answers the requests on a channel until it ends. Whoever knows a blob's hash may read it. */
export async function serveBlobs(store: BlobStore, channel: BulkChannel): Promise<void> {
  for await (const { bytes } of channel.receive()) {
    if (bytes.length !== REQUEST_BYTES) throw new TaskFrameError('it is no request for a blob')
    await channel.send(await responseTo(store, Buffer.from(bytes)))
  }
  await channel.close()
}

async function responseTo(store: BlobStore, request: Buffer): Promise<Uint8Array> {
  using blob = store.hold(request.toString('hex', 0, HASH_BYTES))
  if (blob === undefined) return Uint8Array.of(UNKNOWN)
  const [{ file, sizeBytes }, offset] = [blob, request.readUInt32BE(HASH_BYTES)]
  const response = Buffer.alloc(1 + Math.max(0, Math.min(PIECE_BYTES, sizeBytes - offset)), FOUND)
  await using handle = await open(file)
  const { bytesRead } = await handle.read(response, 1, response.length - 1, offset)
  return response.subarray(0, 1 + bytesRead)
}

export interface BlobFetcherDeps {
  readonly clock: Clock
  readonly channels: Pick<BulkChannelProvider, 'open'>
  readonly store: BlobStore
}

/** Fetches the blobs that this node's store lacks. */
export class BlobFetcher implements Disposable {
  readonly #deps: BlobFetcherDeps
  readonly #sources = new Map<NodeId, BlobSource>()
  /** The transfers under way, by hash. They never reject. */
  readonly #transfers = new Map<string, Promise<unknown>>()

  constructor(deps: BlobFetcherDeps) {
    this.#deps = deps
  }

  /**
   * Holds a blob for `owner`, after it has been fetched and checked if need be. Rejects with
   * `ERR_TASKS_BLOB`, or with `ERR_TASKS_QUEUE_FULL` if the store has no room.
   */
  async fetch(
    blob: BlobName,
    options: AbortOptions & { readonly from: NodeId; readonly owner: string },
  ): Promise<HeldBlob> {
    const { store } = this.#deps
    const { hash } = blob
    while (this.#transfers.has(hash))
      await unlessAborted(Promise.resolve(this.#transfers.get(hash)), options.signal)
    const held = store.hold(hash) ?? (await this.#transfer(blob, options))
    if (held.hash === hash && held.sizeBytes === blob.sizeBytes) {
      store.share(hash, options.owner)
      return held
    }
    held[Symbol.dispose]()
    throw new TaskBlobError({ hash, why: `${options.from} has sent other bytes` })
  }

  [Symbol.dispose](): void {
    for (const source of this.#sources.values()) source.end(new TasksClosedError('service'))
  }

  async #transfer(
    blob: BlobName,
    { from, owner, signal }: Parameters<BlobFetcher['fetch']>[1],
  ): Promise<HeldBlob> {
    const stored = this.#deps.store.put(owner, this.#piecesOf(blob, from, signal))
    const ended = Promise.withResolvers<void>()
    this.#transfers.set(blob.hash, ended.promise)
    try {
      return await stored
    } catch (cause) {
      signal?.throwIfAborted()
      if (cause instanceof TaskQueueFullError) throw cause
      throw new TaskBlobError({ hash: blob.hash, why: `${from}: ${messageOf(cause)}` }, { cause })
    } finally {
      this.#transfers.delete(blob.hash)
      ended.resolve()
    }
  }

  async *#piecesOf(
    { hash, sizeBytes }: BlobName,
    from: NodeId,
    signal: AbortSignal | undefined,
  ): AsyncGenerator<Uint8Array> {
    const asked: Promise<Uint8Array>[] = []
    for (let offset = 0, next = 0; offset < sizeBytes; offset += PIECE_BYTES) {
      for (; next < sizeBytes && asked.length < WINDOW_PIECES; next += PIECE_BYTES)
        asked.push(this.#sourceOf(from).ask(hash, next))
      const response = await unlessAborted(Promise.resolve(asked.shift()), signal)
      if (response?.[0] !== FOUND) throw new Error('it does not have it')
      if (response.length !== 1 + Math.min(PIECE_BYTES, sizeBytes - offset))
        throw new Error('it has another size there')
      yield response.subarray(1)
    }
  }

  #sourceOf(node: NodeId): BlobSource {
    const connect = (): BlobSource =>
      new BlobSource(this.#deps, node, () => this.#sources.delete(node))
    return this.#sources.getOrInsertComputed(node, connect)
  }
}

/** The channel to one node. It ends when that has been silent, whether or not it was asked. */
class BlobSource {
  readonly #clock: Clock
  readonly #onEnd: () => void
  readonly #ended = new AbortController()
  readonly #pending: PromiseWithResolvers<Uint8Array>[] = []
  /** The channel, once it has accepted all earlier requests. */
  #sent: Promise<BulkChannel>
  readonly #silence: Alarm

  constructor({ clock, channels }: BlobFetcherDeps, node: NodeId, onEnd: () => void) {
    this.#clock = clock
    this.#onEnd = onEnd
    this.#silence = new Alarm(
      () => this.end(new Error(`no response in ${SILENCE_MS_MAX} ms`)),
      clock,
    )
    this.#sent = withTimeout({ clock, ms: SILENCE_MS_MAX, signal: this.#ended.signal }, (signal) =>
      channels.open(node, `${BLOBS_PREFIX}1`, { signal }),
    )
    this.#sent.then((channel) => this.#read(channel)).catch((error: unknown) => this.end(error))
  }

  /** Resolves with the response. The caller need not wait for it. */
  ask(hash: string, offset: number): Promise<Uint8Array> {
    const response = Promise.withResolvers<Uint8Array>()
    const request = Buffer.alloc(REQUEST_BYTES, hash, 'hex')
    request.writeUInt32BE(offset, HASH_BYTES)
    if (this.#pending.push(response) === 1) this.#restartTimer()
    this.#sent = this.#sent.then((channel) => channel.send(request).then(() => channel))
    this.#sent.catch((error: unknown) => this.end(error))
    response.promise.catch(() => {}) // A transfer reports only the first failure of its window.
    return response.promise
  }

  end(reason: unknown): void {
    if (this.#ended.signal.aborted) return
    this.#ended.abort(reason)
    this.#silence[Symbol.dispose]()
    this.#onEnd()
    for (const response of this.#pending.splice(0)) response.reject(reason)
  }

  async #read(channel: BulkChannel): Promise<void> {
    const { signal } = this.#ended
    try {
      for await (const { bytes } of channel.receive({ signal })) {
        const response = this.#pending.shift()
        if (response === undefined) channel.abort(new TaskFrameError('nothing was requested'))
        response?.resolve(bytes)
        this.#restartTimer()
      }
      throw new Error('it has closed the channel')
    } catch (error) {
      channel.abort(errorOf(error))
      throw error
    }
  }

  #restartTimer(): void {
    this.#silence.set(this.#clock.now() + SILENCE_MS_MAX)
  }
}
