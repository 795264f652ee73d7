/** The calls that take a path beneath a directory's descriptor. */
import {
  type CallName,
  type Calls,
  DIRECTORY_RIGHTS,
  fail,
  FD_FLAG,
  FILE_RIGHTS,
  FILE_TYPE,
  RIGHT,
  rightsOf,
} from './abi.ts'
import type { CallContext } from './call-context.ts'
import { setTimes, writeStatus } from './file-status.ts'
import { existing, isDirectory, type Location } from './file-system.ts'
import { scatter } from './guest-memory.ts'
import { TARGET } from './state.ts'

const LOOKUP_FOLLOW = 1
const OPEN = { create: 1, directory: 2, exclusive: 4, truncate: 8, all: 15 } as const

/** A directory's descriptor, the address and length of a path, and the call's lookup flags. */
type PathArguments = readonly [fd: number, at: number, length: number, lookup?: number]

export function pathCalls(context: CallContext): Calls<Extract<CallName, `path_${string}`>> {
  const { files, memory, state } = context
  return {
    ...openCall(context),
    path_create_directory(...path) {
      files.create(
        { ...locate(context, path, RIGHT.createDirectory), hasSlash: false },
        FILE_TYPE.directory,
      )
    },
    path_remove_directory(...path) {
      files.remove(locate(context, path, RIGHT.removeDirectory), true)
    },
    path_unlink_file(...path) {
      files.remove(locate(context, path, RIGHT.unlink), false)
    },
    path_filestat_get(fd, lookup, at, length, resultAt) {
      const inode = existing(locate(context, [fd, at, length, lookup], RIGHT.pathStat))
      writeStatus(memory, resultAt, inode)
    },
    path_filestat_set_times(fd, lookup, at, length, accessedNs, modifiedNs, flags) {
      const inode = existing(locate(context, [fd, at, length, lookup], RIGHT.pathSetTimes))
      setTimes(inode, flags, { accessedNs, modifiedNs, nowNs: state.nowNs })
    },
    path_link(fd, lookup, at, length, ...newPath) {
      const inode = existing(locate(context, [fd, at, length, lookup], RIGHT.linkSource))
      files.link(locate(context, newPath, RIGHT.linkTarget), inode)
    },
    path_rename(fd, at, length, ...newPath) {
      const from = locate(context, [fd, at, length], RIGHT.renameSource)
      files.rename({ from, to: locate(context, newPath, RIGHT.renameTarget) })
    },
    path_symlink(targetAt, targetLength, ...path) {
      files.symlink(locate(context, path, RIGHT.symlink), memory.path(targetAt, targetLength))
    },
    path_readlink(fd, at, length, bufferAt, bufferLength, resultAt) {
      const { type, content } = existing(locate(context, [fd, at, length, 0], RIGHT.readlink))
      if (type !== FILE_TYPE.symlink) fail('inval')
      const result = memory.view(resultAt, 4)
      result.setUint32(0, scatter(content.bytes, [memory.bytes(bufferAt, bufferLength)]), true)
    },
  }
}

function openCall(context: CallContext): Calls<'path_open'> {
  const { descriptors, files, memory } = context
  return {
    path_open(fd, lookup, at, length, how, wanted, inherited, flags, resultAt) {
      const has = (flag: number): boolean => (how & flag) === flag
      if (how > OPEN.all || flags > FD_FLAG.all || has(OPEN.create | OPEN.directory)) fail('inval')
      const isExclusive = has(OPEN.create | OPEN.exclusive)
      const needed =
        RIGHT.open |
        (has(OPEN.create) ? RIGHT.createFile : 0) |
        (has(OPEN.truncate) ? RIGHT.pathSetSize : 0)
      const location = locate(context, [fd, at, length, isExclusive ? 0 : lookup], needed)
      const result = memory.view(resultAt, 4)
      descriptors.checkRoom()
      const isNew = isExclusive || (has(OPEN.create) && location.inode === undefined)
      const inode = isNew ? files.create(location, FILE_TYPE.file) : existing(location)
      if (inode.type === FILE_TYPE.symlink) fail('loop')
      if (isDirectory(inode)) {
        if (has(OPEN.create) || has(OPEN.truncate) || rightsOf(wanted) & RIGHT.write) fail('isdir')
      } else if (has(OPEN.directory)) fail('notdir')
      if (has(OPEN.truncate)) files.resize(inode, 0)
      const granted = descriptors.get(fd).inheritedRights
      const opened = descriptors.add({
        target: TARGET.inode,
        id: inode.id,
        flags,
        rights: rightsOf(wanted) & granted & (isDirectory(inode) ? DIRECTORY_RIGHTS : FILE_RIGHTS),
        inheritedRights: rightsOf(inherited) & granted,
      })
      result.setUint32(0, opened, true)
    },
  }
}

/** Resolves a path. Without lookup flags it names the entry itself, even with a final slash. */
function locate(
  context: CallContext,
  [fd, at, length, lookup]: PathArguments,
  rights: number,
): Location {
  const base = context.descriptors.directory(fd, rights)
  const path = context.memory.path(at, length)
  const follows = lookup !== undefined && ((lookup & LOOKUP_FOLLOW) !== 0 || path.endsWith('/'))
  return context.files.resolve(base, path, follows)
}
