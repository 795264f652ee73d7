/** The stored form of a waiting program. The README describes it. */
import { ByteBuffer } from '../core/wasi/byte-buffer.ts'
import type { Descriptor, HostState, Inode, Stream } from '../core/wasi/state.ts'
import { SnapshotReader, SnapshotWriter, type SparseBytes } from './snapshot-fields.ts'

/** The letters `MYPS`. */
const MAGIC: readonly number[] = [0x4d, 0x59, 0x50, 0x53]
const FORMAT = 1

export interface Snapshot<Memory> {
  /** The memory size that the program sees. */
  readonly pageCount: number
  readonly globals: Uint8Array
  /** The stack as Asyncify has unwound it, with its header. */
  readonly stack: Uint8Array
  readonly memory: Memory
  readonly host: HostState
}

export function encodeSnapshot(snapshot: Snapshot<Uint8Array>): Uint8Array<ArrayBuffer> {
  const { pageCount, globals, stack, memory, host } = snapshot
  const to = new SnapshotWriter()
  const table = <T>(
    items: ReadonlyMap<number, T>,
    write: (to: SnapshotWriter, item: T) => void,
  ): void =>
    to.list(
      [...items].sort(([one], [other]) => one - other),
      ([key, item]) => {
        to.numbers(key)
        write(to, item)
      },
    )
  to.numbers(...MAGIC, FORMAT, pageCount)
  for (const bytes of [globals, stack, memory]) to.bytes(bytes)
  to.numbers(host.nowNs, host.randomBlockCount, host.missCount, host.pollStartNs !== undefined)
  if (host.pollStartNs !== undefined) to.numbers(host.pollStartNs)
  to.numbers(host.partialBytes, host.lastSerial, host.entryCount, host.contentBytes)
  to.numbers(host.isListening)
  to.list(host.backlog, (id) => to.numbers(id))
  table(host.inodes, writeInode)
  table(host.streams, writeStream)
  table(host.descriptors, writeDescriptor)
  return to.finish()
}

/** @throws {Error} if the bytes are damaged or have another format */
export function decodeSnapshot(bytes: Uint8Array): Snapshot<SparseBytes> {
  const from = new SnapshotReader(bytes)
  const table = <T>(read: (from: SnapshotReader, key: number) => T): Map<number, T> =>
    new Map(
      from.list(() => {
        const key = from.number()
        return [key, read(from, key)]
      }),
    )
  if (MAGIC.some((letter) => from.number() !== letter)) throw new Error('this is not a snapshot')
  const format = from.number()
  if (format !== FORMAT) throw new Error(`the snapshot has the unknown format ${format}`)
  const snapshot = {
    pageCount: from.number(),
    globals: from.bytes(),
    stack: from.bytes(),
    memory: from.sparse(),
    host: {
      nowNs: from.bigint(),
      randomBlockCount: from.number(),
      missCount: from.number(),
      pollStartNs: from.boolean() ? from.bigint() : undefined,
      partialBytes: from.number(),
      lastSerial: from.number(),
      entryCount: from.number(),
      contentBytes: from.number(),
      isListening: from.boolean(),
      backlog: from.list(() => from.number()),
      inodes: table(readInode),
      streams: table(readStream),
      descriptors: table(readDescriptor),
    },
  }
  from.finish()
  return snapshot
}

function writeInode(to: SnapshotWriter, inode: Inode): void {
  to.numbers(inode.type, inode.linkCount, inode.openCount, inode.parentId)
  to.numbers(inode.accessedNs, inode.modifiedNs, inode.changedNs)
  to.bytes(inode.content.bytes)
  to.list([...inode.entries], ([name, { id, cookie }]) => {
    to.bytes(Buffer.from(name))
    to.numbers(id, cookie)
  })
}

function readInode(from: SnapshotReader, id: number): Inode {
  return {
    id,
    type: from.number(),
    linkCount: from.number(),
    openCount: from.number(),
    parentId: from.number(),
    accessedNs: from.bigint(),
    modifiedNs: from.bigint(),
    changedNs: from.bigint(),
    content: new ByteBuffer(from.bytes()),
    entries: new Map(
      from.list(() => [
        Buffer.from(from.bytes()).toString(),
        { id: from.number(), cookie: from.number() },
      ]),
    ),
  }
}

function writeStream(to: SnapshotWriter, stream: Stream): void {
  to.bytes(stream.input.bytes)
  to.bytes(stream.output.bytes)
  to.numbers(stream.readOffset, stream.writtenOffset, stream.deliveredOffset)
  to.numbers(stream.isInputEnded, stream.isOutputEnded, stream.isClosed, stream.isReset)
}

function readStream(from: SnapshotReader, id: number): Stream {
  return {
    id,
    input: new ByteBuffer(from.bytes()),
    output: new ByteBuffer(from.bytes()),
    readOffset: from.number(),
    writtenOffset: from.number(),
    deliveredOffset: from.number(),
    isInputEnded: from.boolean(),
    isOutputEnded: from.boolean(),
    isClosed: from.boolean(),
    isReset: from.boolean(),
  }
}

function writeDescriptor(to: SnapshotWriter, descriptor: Descriptor): void {
  const { target, id, flags, rights, inheritedRights, position } = descriptor
  to.numbers(target, id, flags, rights, inheritedRights, position)
}

function readDescriptor(from: SnapshotReader): Descriptor {
  return {
    target: from.number(),
    id: from.number(),
    flags: from.number(),
    rights: from.number(),
    inheritedRights: from.number(),
    position: from.number(),
  }
}
