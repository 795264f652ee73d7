import type { NodeId } from '../base.ts'
import type { BulkChannel } from '../bulk-channel.ts'
import { MemoryChannel } from './memory-channel.ts'

export interface MemoryChannelPairInit {
  /**
   * The node id of the `opener` end.
   * @default 'opener'
   */
  readonly opener?: NodeId
  /**
   * The node id of the `acceptor` end.
   * @default 'acceptor'
   */
  readonly acceptor?: NodeId
  /** @default 'memory' */
  readonly purpose?: string
  /**
   * The buffer size, at least 16.
   * @default 1_048_576
   */
  readonly bufferBytesMax?: number
  /**
   * The maximum message size, from 1 to 15/16 of the buffer.
   * @default 1/16 of the buffer
   */
  readonly messageBytesMax?: number
  /**
   * The time source for events, in milliseconds.
   * @default performance.now
   */
  readonly now?: () => number
}

/** Both ends of an in-memory channel, and ways to inject faults. */
export interface MemoryChannelPair {
  readonly opener: BulkChannel
  readonly acceptor: BulkChannel
  /** Stops delivery. Both ends are `suspended` when it returns. */
  suspend(): void
  /** Resumes delivery. Both ends are `open` when it returns. */
  resume(): void
  /** Loses the session. Both ends have failed with `ERR_BULK_SESSION_LOST` when it returns. */
  lose(): void
}

const BUFFER_BYTES_DEFAULT = 2 ** 20

/**
 * Creates an in-memory {@link BulkChannel} that implements the whole contract. Messages arrive in
 * later microtasks, never during `send`.
 *
 * @throws {RangeError} if a size in `init` is out of range
 */
export function createMemoryChannelPair(init: MemoryChannelPairInit = {}): MemoryChannelPair {
  const bufferBytesMax = init.bufferBytesMax ?? BUFFER_BYTES_DEFAULT
  if (!Number.isSafeInteger(bufferBytesMax) || bufferBytesMax < 16) {
    throw new RangeError(`bufferBytesMax must be an integer of at least 16, got ${bufferBytesMax}`)
  }
  const reserveBytes = Math.floor(bufferBytesMax / 16)
  const messageBytesMax = init.messageBytesMax ?? reserveBytes
  const bulkBytes = bufferBytesMax - reserveBytes
  if (!(messageBytesMax >= 1 && messageBytesMax <= bulkBytes)) {
    throw new RangeError(`messageBytesMax must be 1..${bulkBytes}, got ${messageBytesMax}`)
  }
  const names = {
    opener: init.opener ?? ('opener' as NodeId),
    acceptor: init.acceptor ?? ('acceptor' as NodeId),
  }
  const shared = {
    purpose: init.purpose ?? 'memory',
    messageBytesMax,
    bufferBytesMax,
    now: init.now ?? ((): number => performance.now()),
  }
  const opener = new MemoryChannel({ ...shared, local: names.opener, remote: names.acceptor })
  const acceptor = new MemoryChannel({ ...shared, local: names.acceptor, remote: names.opener })
  opener.connect(acceptor)
  acceptor.connect(opener)
  const both = [opener, acceptor]
  return {
    opener,
    acceptor,
    suspend: () => both.forEach((end) => end.suspend()),
    resume: () => both.forEach((end) => end.resume()),
    lose: () => both.forEach((end) => end.lose()),
  }
}
