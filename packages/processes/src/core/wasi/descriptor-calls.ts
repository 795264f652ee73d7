/** The calls that describe, change and close descriptors of any kind. */
import { type Calls, fail, FD_FLAG, RIGHT, rightsOf } from './abi.ts'
import type { CallContext } from './call-context.ts'
import { setTimes, writeStatus } from './file-status.ts'
import { TARGET } from './state.ts'

const SLASH = 0x2f
/**
 * The listener's tag in `prestat`. WASI defines only 0, for directories. wasi-libc and Go skip
 * other tags, while an errno would end wasi-libc's scan before it finds the root directory.
 */
const LISTENER_TAG = 1

type Name =
  | `fd_${'close' | 'renumber' | 'sync' | 'datasync'}`
  | `fd_fdstat_${'get' | 'set_flags' | 'set_rights'}`
  | `fd_filestat_${'get' | 'set_times'}`
  | `fd_prestat_${'get' | 'dir_name'}`

export function descriptorCalls({ descriptors, memory, state }: CallContext): Calls<Name> {
  // Files are as durable as the rest of the state, so there is nothing to flush.
  const sync = (fd: number): void => {
    if (descriptors.inodeOf(descriptors.get(fd)) === undefined) fail('inval')
  }
  return {
    fd_close: (fd) => descriptors.close(fd),
    fd_renumber: (from, to) => descriptors.renumber({ from, to }),
    fd_sync: sync,
    fd_datasync: sync,
    fd_fdstat_get(fd, resultAt) {
      const descriptor = descriptors.get(fd)
      const result = memory.cleared(resultAt, 24)
      result.setUint8(0, descriptors.typeOf(descriptor))
      result.setUint16(2, descriptor.flags, true)
      result.setUint32(8, descriptor.rights, true)
      result.setUint32(16, descriptor.inheritedRights, true)
    },
    fd_fdstat_set_flags(fd, flags) {
      const descriptor = descriptors.get(fd, RIGHT.setFlags)
      descriptor.flags = flags <= FD_FLAG.all ? flags : fail('inval')
    },
    fd_fdstat_set_rights(fd, rights, inherited) {
      const descriptor = descriptors.get(fd, rightsOf(rights))
      if ((rightsOf(inherited) & ~descriptor.inheritedRights) !== 0) fail('notcapable')
      descriptor.rights = rightsOf(rights)
      descriptor.inheritedRights = rightsOf(inherited)
    },
    fd_filestat_get(fd, resultAt) {
      const descriptor = descriptors.get(fd, RIGHT.stat)
      const file = descriptors.inodeOf(descriptor) ?? { type: descriptors.typeOf(descriptor) }
      writeStatus(memory, resultAt, file)
    },
    fd_filestat_set_times(fd, accessedNs, modifiedNs, flags) {
      const inode = descriptors.inodeOf(descriptors.get(fd, RIGHT.setTimes)) ?? fail('badf')
      setTimes(inode, flags, { accessedNs, modifiedNs, nowNs: state.nowNs })
    },
    fd_prestat_get(fd, resultAt) {
      const { target } = descriptors.get(fd)
      if (target === TARGET.listener) memory.cleared(resultAt, 8).setUint8(0, LISTENER_TAG)
      else if (target === TARGET.preopen) memory.cleared(resultAt, 8).setUint32(4, 1, true)
      else fail('badf')
    },
    fd_prestat_dir_name(fd, at, length) {
      if (descriptors.get(fd).target !== TARGET.preopen) fail('badf')
      if (length === 0) fail('nametoolong')
      memory.view(at, length).setUint8(0, SLASH)
    },
  }
}
