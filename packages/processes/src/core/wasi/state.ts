/** Everything that the host knows of a program. A snapshot contains all of it. */
import type { StreamId } from '../program.ts'
import type { ByteBuffer } from './byte-buffer.ts'

/** A file, a directory or a symbolic link. */
export interface Inode {
  readonly id: number
  /** The WASI file type. */
  readonly type: number
  /** The number of directory entries that name it. */
  linkCount: number
  /** The number of descriptors that refer to it. */
  openCount: number
  /** The directory that contains a directory. The root is its own parent. */
  parentId: number
  accessedNs: bigint
  modifiedNs: bigint
  changedNs: bigint
  /** The data of a file, or the target of a link. */
  readonly content: ByteBuffer
  /** The entries of a directory, in the order of their cookies. */
  readonly entries: Map<string, { readonly id: number; readonly cookie: number }>
}

export interface Stream {
  readonly id: StreamId
  /** The unread input, which begins at `readOffset`. */
  readonly input: ByteBuffer
  /** The retained output, which ends at `writtenOffset`. */
  readonly output: ByteBuffer
  readOffset: number
  writtenOffset: number
  deliveredOffset: number
  /** True if the sender has finished or the program reads no more. Further input is discarded. */
  isInputEnded: boolean
  isOutputEnded: boolean
  isClosed: boolean
  isReset: boolean
}

/** What a descriptor can refer to. A `preopen` is the inode of the root directory. */
export const TARGET = { inode: 0, preopen: 1, stream: 2, listener: 3 } as const

export interface Descriptor {
  /** One of {@link TARGET}. */
  readonly target: number
  /** The number of its inode or stream. */
  readonly id: number
  flags: number
  rights: number
  inheritedRights: number
  position: number
}

export interface HostState {
  /** The program's Unix time. */
  nowNs: bigint
  /** The number of blocks that were taken from the random stream. */
  randomBlockCount: number
  /** The number of non-blocking calls that found nothing since the last event. */
  missCount: number
  /** The time at which a waiting poll began, from which its timeouts count. */
  pollStartNs: bigint | undefined
  /** The number of bytes that a waiting read or write has transferred already. */
  partialBytes: number
  /** The last number that was given to an inode or a cookie. */
  lastSerial: number
  entryCount: number
  /** The total size of all inodes' contents. */
  contentBytes: number
  isListening: boolean
  /** The connections that the program has not accepted yet. */
  readonly backlog: StreamId[]
  readonly inodes: Map<number, Inode>
  readonly streams: Map<StreamId, Stream>
  readonly descriptors: Map<number, Descriptor>
}

/** Returns the state before any file, stream or descriptor exists. */
export function emptyState(): HostState {
  return {
    nowNs: 0n,
    randomBlockCount: 0,
    missCount: 0,
    pollStartNs: undefined,
    partialBytes: 0,
    lastSerial: 0,
    entryCount: 0,
    contentBytes: 0,
    isListening: false,
    backlog: [],
    inodes: new Map(),
    streams: new Map(),
    descriptors: new Map(),
  }
}
