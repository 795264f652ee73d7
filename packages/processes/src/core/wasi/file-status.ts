/** Reads and changes a file's attributes, for the calls that take a descriptor or a path. */
import { fail } from './abi.ts'
import type { GuestMemory } from './guest-memory.ts'
import type { Inode } from './state.ts'

const TIME_GIVEN = 1
const TIME_NOW = 2

/** Writes the `filestat` of an inode, or of a stream, which has only a type. */
export function writeStatus(
  memory: GuestMemory,
  at: number,
  file: Inode | Pick<Inode, 'type'>,
): void {
  const status = memory.cleared(at, 64)
  status.setUint8(16, file.type)
  if (!('id' in file)) return
  status.setBigUint64(0, 1n, true) // The file system is one device.
  status.setBigUint64(8, BigInt(file.id), true)
  status.setUint32(24, file.linkCount, true)
  status.setUint32(32, file.content.size, true)
  status.setBigUint64(40, file.accessedNs, true)
  status.setBigUint64(48, file.modifiedNs, true)
  status.setBigUint64(56, file.changedNs, true)
}

/** Sets an inode's times. The flags have two bits for the access and two for the modification. */
export function setTimes(
  inode: Inode,
  flags: number,
  times: Readonly<Record<'accessedNs' | 'modifiedNs' | 'nowNs', bigint>>,
): void {
  const choose = (bits: number, field: 'accessedNs' | 'modifiedNs'): bigint => {
    if (bits === TIME_GIVEN) return times[field]
    if (bits === TIME_NOW) return times.nowNs
    return bits === 0 ? inode[field] : fail('inval')
  }
  const accessedNs = choose(flags & 3, 'accessedNs')
  inode.modifiedNs = choose(flags >>> 2, 'modifiedNs')
  inode.accessedNs = accessedNs
  inode.changedNs = times.nowNs
}
