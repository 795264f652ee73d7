import type { BulkChannel } from '@mycelium/interface'
import { freeBuffer } from '@mycelium/interface/bytes'
import { FILL_CHUNKS_MAX } from './constants.ts'
import type { EpochName } from './core/epoch.ts'
import type { PrimaryEffect } from './core/primary-steps.ts'
import type { EpochWriter, OutgoingEpoch } from './epoch-writer.ts'
import { FillSender } from './fill-sender.ts'
import type { PageSource } from './page-source.ts'

/** Smaller chunks are left to the garbage collector. */
const FREED_BYTES_MIN = 256 * 1_024

/**
 * Sends the fills and checkpoints of one source. Calls reject if the channel or the source fails.
 */
export class PageSender {
  readonly #source: PageSource
  readonly #writer: EpochWriter
  readonly #fills = new FillSender()
  /** How many use each chunk: the channels, and its checkpoint until that is over. */
  readonly #readers = new WeakMap<Uint8Array, number>()
  #sentBytes = 0

  constructor(source: PageSource, writer: EpochWriter) {
    this.#source = source
    this.#writer = writer
  }

  /** The total bytes handed to all channels. */
  get sentBytes(): number {
    return this.#sentBytes
  }

  /** Sends some or all of `pages`, while `isWanted` returns true. */
  async fill(
    channel: BulkChannel,
    pages: Uint8Array,
    isWanted: () => boolean,
  ): Promise<{ readonly left: Uint8Array; readonly bytes: number }> {
    let left = pages
    let bytes = 0
    for (let count = 0; count < FILL_CHUNKS_MAX; count++) {
      const encoding = await this.#source.encodeShadow(left)
      left = encoding.left
      const { chunk } = encoding
      if (chunk === undefined || !isWanted()) break
      const message = await this.#writer.fill(chunk)
      bytes += message.byteLength
      this.#sentBytes += message.byteLength
      await this.#fills.send(channel, message)
    }
    return { left, bytes }
  }

  async epoch(
    channel: BulkChannel,
    outgoing: OutgoingEpoch,
    { base, pages }: Extract<PrimaryEffect, { type: 'send-epoch' }>,
  ): Promise<void> {
    let chunkCount = outgoing.chunks.length
    if (pages === undefined) await this.#sendChunks(channel, outgoing.chunks)
    else chunkCount = await this.#sendComplete(channel, outgoing.version.name, pages)
    const footer = this.#writer.footer(outgoing, chunkCount, base)
    await this.send(channel, [...this.#writer.hashes(outgoing), footer])
  }

  async send(channel: BulkChannel, messages: readonly Uint8Array[]): Promise<void> {
    for (const message of messages) {
      this.#sentBytes += message.byteLength
      // The message is never modified again, so the channel need not copy it.
      await channel.send(message, { onReleased: () => {} })
    }
  }

  /** Frees the chunks of a checkpoint that is over, once no channel reads them any more. */
  release({ chunks }: OutgoingEpoch): void {
    for (const chunk of chunks) this.#drop(chunk)
  }

  async #sendChunks(channel: BulkChannel, chunks: readonly Uint8Array[]): Promise<void> {
    for (const chunk of chunks) {
      this.#sentBytes += chunk.byteLength
      this.#readers.set(chunk, (this.#readers.get(chunk) ?? 1) + 1)
      // More messages follow at once, so they can share a system call.
      await channel.send(chunk, { onReleased: () => this.#drop(chunk), mayWait: true })
    }
  }

  #drop(chunk: Uint8Array): void {
    const readers = (this.#readers.get(chunk) ?? 1) - 1
    this.#readers.set(chunk, readers)
    if (readers === 0 && chunk.byteLength >= FREED_BYTES_MIN) freeBuffer(chunk)
  }

  /** Sends full pages. They stay pinned while the checkpoint is in flight. */
  async #sendComplete(channel: BulkChannel, name: EpochName, pages: Uint8Array): Promise<number> {
    let { chunk, left } = await this.#source.encodeShadow(pages)
    let index = 0
    for (; chunk !== undefined; index++) {
      await this.send(channel, [await this.#writer.chunk(chunk, index, name)])
      ;({ chunk, left } = await this.#source.encodeShadow(left))
    }
    return index
  }
}
