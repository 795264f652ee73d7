import { checkType, warnOnce } from '@mycelium/interface/arguments'
import type { EncodedChunk } from './addon.ts'
import { compress } from './compression.ts'
import { ATTACHMENT_BYTES_MAX, HASHES_PER_MESSAGE, HEAD_BYTES } from './constants.ts'
import { type Attachment, type EpochName, NO_ATTACHMENT, type Version } from './core/epoch.ts'
import type { EpochAttachment } from './primary-types.ts'
import { type Address, encodeMessage, type Hasher, type OfferMode, writeHead } from './wire.ts'

/** The checkpoint that is being sent. */
export interface OutgoingEpoch {
  readonly version: Version
  readonly dirtyPages: number
  /** The encoded messages with the delta against the previous checkpoint. */
  readonly chunks: readonly Uint8Array[]
  /** The attachment for joining standbys. */
  readonly full: Attachment
  readonly difference: Attachment
  /** The page hashes of the memory when it was sealed. */
  readonly hashes?: Uint8Array
}

export interface EpochWriterConfig {
  readonly fencing: bigint
  /** The hash of the region's name. */
  readonly region: bigint
  readonly hash: Hasher
}

/** Encodes the messages that a primary sends. */
export class EpochWriter {
  readonly #config: EpochWriterConfig
  /** If true, chunks are compressed with zstd where that makes them smaller. */
  isZstd = false

  constructor(config: EpochWriterConfig) {
    this.#config = config
  }

  #address(name?: EpochName): Address {
    const { fencing, region } = this.#config
    return { fencing, counter: name?.counter ?? 0, region }
  }

  offer(mode: OfferMode, regionBytes: number): Uint8Array {
    const address = this.#address()
    return encodeMessage({ type: 'offer', ...address, mode, regionBytes }, this.#config.hash)
  }

  barrier(): Uint8Array {
    return encodeMessage({ type: 'barrier', ...this.#address() }, this.#config.hash)
  }

  fill(chunk: EncodedChunk): Promise<Uint8Array> {
    return this.#finish(chunk, 'fill', 0, this.#address())
  }

  chunks(chunks: readonly EncodedChunk[], name: EpochName): Promise<Uint8Array[]> {
    return Promise.all(chunks.map((chunk, index) => this.chunk(chunk, index, name)))
  }

  chunk(chunk: EncodedChunk, index: number, name: EpochName): Promise<Uint8Array> {
    return this.#finish(chunk, 'chunk', index, this.#address(name))
  }

  /** Compresses a chunk if that is enabled and helps, and writes its header. */
  async #finish(
    { bytes, checksum }: EncodedChunk,
    type: 'chunk' | 'fill',
    index: number,
    address: Address,
  ): Promise<Uint8Array> {
    const packed = this.isZstd ? await compress(bytes.subarray(HEAD_BYTES), HEAD_BYTES) : undefined
    const unpackedBytes = packed === undefined ? 0 : bytes.byteLength - HEAD_BYTES
    const message = packed ?? bytes
    writeHead(message, type, address, index, checksum, this.#config.hash, unpackedBytes)
    return message
  }

  hashes({ hashes, version }: OutgoingEpoch): Uint8Array[] {
    if (hashes === undefined) return []
    const address = this.#address(version.name)
    const messages: Uint8Array[] = []
    for (let page = 0; page * 8 < hashes.byteLength; page += HASHES_PER_MESSAGE) {
      const part = hashes.subarray(page * 8, (page + HASHES_PER_MESSAGE) * 8)
      messages.push(
        encodeMessage(
          { type: 'hashes', ...address, firstPage: page, hashes: part },
          this.#config.hash,
        ),
      )
    }
    return messages
  }

  /** @param base - the version that a delta applies to, or `undefined` for full pages */
  footer(outgoing: OutgoingEpoch, chunkCount: number, base: Version | undefined): Uint8Array {
    const { version, full, difference } = outgoing
    return encodeMessage(
      {
        type: 'footer',
        ...this.#address(version.name),
        root: version.root,
        chunkCount,
        attachment: base === undefined ? full : difference,
        ...(base && { base }),
      },
      this.#config.hash,
    )
  }
}

/** Returns the bytes of a checkpoint that are sent to an in-sync standby. */
export function differenceBytes({ chunks, difference }: OutgoingEpoch): number {
  return chunks.reduce((sum, { byteLength }) => sum + byteLength, difference.bytes.byteLength)
}

/** Returns both forms of an attachment. Without a delta, in-sync standbys get the full form too. */
export function attachmentsOf(
  attachment: EpochAttachment | undefined,
): Pick<OutgoingEpoch, 'full' | 'difference'> {
  if (attachment && attachment.full === undefined) {
    warnOnce('MYCELIUM_MISUSE', 'attachment must be { full, difference }, got no full')
  }
  const full = attachmentOf('full', attachment?.full)
  const difference = attachment?.difference
  return {
    full,
    difference: difference === undefined ? full : attachmentOf('difference', difference),
  }
}

function attachmentOf(kind: 'full' | 'difference', bytes: Uint8Array | undefined): Attachment {
  if (bytes === undefined) return NO_ATTACHMENT
  checkType(`attachment.${kind}`, bytes, 'bytes')
  if (bytes.byteLength > ATTACHMENT_BYTES_MAX) {
    throw new RangeError(
      `attachment must be at most ${ATTACHMENT_BYTES_MAX} bytes, got ${bytes.byteLength}`,
    )
  }
  return { kind, bytes }
}
