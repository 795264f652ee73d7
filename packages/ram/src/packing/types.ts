/** The public interface of packing, which sends a standby only the bytes that it does not have. */
import type { BulkChannel, BulkSendOptions, Clock } from '@mycelium/interface'
import type { Region } from '../region-types.ts'

export interface PackerDeps {
  /** The channel to one standby. It must take messages of more than 1 MiB + 28 bytes. */
  readonly channel: Pick<BulkChannel, 'send'>
  /** The primary's region. */
  readonly region: Region
  readonly clock: Clock
}

/** Consecutive blocks of 4,096 bytes of a disk that is replicated with the region. */
export interface KnownBlocks {
  /** The number of the first one. */
  readonly first: number
  /** The result of `digestBlocks` for their content. */
  readonly digests: Uint8Array
}

export interface PackerSendOptions extends Pick<BulkSendOptions, 'onReleased' | 'mayWait'> {
  /** For a message of your own: where its runs of 4,096 bytes begin that may equal pages. */
  readonly blockOffsets?: readonly number[]
}

/**
 * Sends to one standby, with references in place of what that has already. Every message of the
 * primary to that standby must pass through it, and none may change until it has been sent.
 */
export interface Packer extends Disposable {
  /** If true, what remains of each message is compressed with zstd while that pays. */
  isCompressing: boolean
  /** The bytes that it has handed to the channel. */
  readonly sentBytes: number
  /** Packs and sends a message. Calls keep their order. Rejects like the channel's `send`. */
  send(message: Uint8Array, options?: PackerSendOptions): Promise<void>
  /**
   * Names blocks that the standby's disk has as of the last checkpoint. The pages of the next
   * checkpoint may refer to them.
   */
  setBlocks(blocks: readonly KnownBlocks[]): void
}

export interface UnpackerDeps {
  /**
   * The channel from which the messages come, and to which their buffers are returned.
   * @default none, so that they are freed
   */
  readonly channel?: BulkChannel
  /** The standby's region. */
  readonly region: Region
  /** Fills `target` from the standby's disk as of the last checkpoint. */
  readDisk(offset: number, target: Uint8Array): Promise<void>
  readonly diskBytes: number
}

/** Restores the messages of one {@link Packer}. */
export interface Unpacker extends Disposable {
  /**
   * Returns the original of the next message, which is `message` itself if that is not packed, or
   * `undefined` if it has none. Call it for each message, once the previous one is fully handled.
   * A packed `message` must not be used afterwards.
   *
   * Rejects with `ERR_RAM_FRAME` if the message is malformed, with `ERR_RAM_IMAGE` if the memory or
   * the disk differs from what the packer assumed, and with the errors of `readDisk`. The channel
   * must then end.
   */
  unpack(message: Uint8Array): Promise<Uint8Array | undefined>
}
