/** The calls on the content of open files and directories. */
import { type Calls, fail, FD_FLAG, RIGHT } from './abi.ts'
import type { CallContext } from './call-context.ts'
import type { FileSystem } from './file-system.ts'
import { scatter, sizeOf } from './guest-memory.ts'
import type { Inode } from './state.ts'

const WHENCE_CURRENT = 1
const ADVICE_MAX = 5
const DIRENT_BYTES = 24

type TransferName = `fd_${'read' | 'write' | 'pread' | 'pwrite'}`
type Name = `fd_${'seek' | 'tell' | 'advise' | 'allocate' | 'filestat_set_size' | 'readdir'}`

export function fileCalls(context: CallContext): Calls<Name | TransferName> {
  const { descriptors, files, memory } = context
  const seek = (fd: number, delta: bigint, whence: number, resultAt: number): void => {
    const descriptor = descriptors.get(fd)
    const onlyTells =
      delta === 0n && whence === WHENCE_CURRENT && (descriptor.rights & RIGHT.tell) !== 0
    const { content } = descriptors.file(fd, onlyTells ? 0 : RIGHT.seek)
    const base = [0, descriptor.position, content.size][whence] ?? fail('inval')
    const result = memory.view(resultAt, 8)
    descriptor.position = offsetOf(BigInt(base) + BigInt.asIntN(64, delta))
    result.setBigUint64(0, BigInt(descriptor.position), true)
  }
  return {
    ...transferCalls(context),
    fd_seek: seek,
    fd_tell: (fd, resultAt) => seek(fd, 0n, WHENCE_CURRENT, resultAt),
    fd_advise(fd, _offset, _length, advice) {
      descriptors.file(fd, RIGHT.advise)
      if (advice > ADVICE_MAX) fail('inval')
    },
    fd_allocate(fd, offset, length) {
      const inode = descriptors.file(fd, RIGHT.allocate)
      files.resize(inode, Math.max(inode.content.size, offsetOf(offset + length)))
    },
    fd_filestat_set_size(fd, size) {
      files.resize(descriptors.file(fd, RIGHT.setSize), offsetOf(size))
    },
    fd_readdir(fd, at, length, cookie, resultAt) {
      const directory = descriptors.directory(fd, RIGHT.readdir)
      const [buffer, result] = [memory.bytes(at, length), memory.view(resultAt, 4)]
      let size = 0
      for (const entry of entriesAfter(files, directory, Number(cookie))) {
        // The last entry is cut off. A full buffer tells the program that there may be more.
        size += scatter(entry, [buffer.subarray(size)])
        if (size === length) break
      }
      result.setUint32(0, size, true)
    },
  }
}

function transferCalls({ descriptors, files, memory }: CallContext): Calls<TransferName> {
  const read = (inode: Inode, offset: number, vectors: Uint8Array[], result: DataView): number => {
    const size = scatter(inode.content.bytes.subarray(offset), vectors)
    result.setUint32(0, size, true)
    return offset + size
  }
  const write = (inode: Inode, offset: number, vectors: Uint8Array[], result: DataView): number => {
    const size = sizeOf(vectors)
    let end = offset
    if (size > 0) {
      files.resize(inode, Math.max(inode.content.size, offset + size))
      for (const vector of vectors) {
        inode.content.bytes.set(vector, end)
        end += vector.length
      }
    }
    result.setUint32(0, size, true)
    return end
  }
  return {
    fd_read(fd, at, count, resultAt) {
      const [inode, descriptor] = [descriptors.file(fd, RIGHT.read), descriptors.get(fd)]
      const vectors = memory.vectors(at, count)
      descriptor.position = read(inode, descriptor.position, vectors, memory.view(resultAt, 4))
    },
    fd_write(fd, at, count, resultAt) {
      const [inode, descriptor] = [descriptors.file(fd, RIGHT.write), descriptors.get(fd)]
      const offset = descriptor.flags & FD_FLAG.append ? inode.content.size : descriptor.position
      const vectors = memory.vectors(at, count)
      descriptor.position = write(inode, offset, vectors, memory.view(resultAt, 4))
    },
    fd_pread(fd, at, count, offset, resultAt) {
      const inode = descriptors.file(fd, RIGHT.read | RIGHT.seek)
      read(inode, offsetOf(offset), memory.vectors(at, count), memory.view(resultAt, 4))
    },
    fd_pwrite(fd, at, count, offset, resultAt) {
      const inode = descriptors.file(fd, RIGHT.write | RIGHT.seek)
      write(inode, offsetOf(offset), memory.vectors(at, count), memory.view(resultAt, 4))
    },
  }
}

function offsetOf(value: bigint): number {
  return value >= 0n && value <= Number.MAX_SAFE_INTEGER ? Number(value) : fail('inval')
}

/** Yields each `dirent` with its name. An entry keeps its cookie when others are removed. */
function* entriesAfter(files: FileSystem, directory: Inode, after: number): Generator<Uint8Array> {
  if (directory.linkCount === 0) return
  if (after < 1) yield encodeEntry('.', directory, 1)
  if (after < 2) yield encodeEntry('..', files.inode(directory.parentId), 2)
  for (const [name, { id, cookie }] of directory.entries) {
    if (after < cookie) yield encodeEntry(name, files.inode(id), cookie)
  }
}

function encodeEntry(name: string, inode: Inode, cookie: number): Uint8Array {
  const text = new TextEncoder().encode(name)
  const bytes = new Uint8Array(DIRENT_BYTES + text.length)
  const entry = new DataView(bytes.buffer)
  entry.setBigUint64(0, BigInt(cookie), true)
  entry.setBigUint64(8, BigInt(inode.id), true)
  entry.setUint32(16, text.length, true)
  entry.setUint8(20, inode.type)
  bytes.set(text, DIRENT_BYTES)
  return bytes
}
