/**
 * Mounts and unmounts volumes. The command does this, because under its systemd unit the daemon has
 * no privileges and its mounts would be invisible to others. The layers, from the bottom: the
 * daemon's socket, the relay, a device or file, and a file system. The file of a loop device uses
 * the relay only while the daemon's socket fails.
 */
import { constants, existsSync } from 'node:fs'
import { access, mkdir, readdir, rm, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import {
  codeOf,
  ConflictError,
  NotReadyError,
  type Paths,
  type ResultOf,
  UsageError,
} from '@mycelium/component'
import { lockFolder, openPrivateFolder } from '@mycelium/disk'
import { findProgram } from '@mycelium/interface/system'
import { prebuildPath } from '../../prebuilds.ts'
import { execute, type VOLUME_COMMANDS } from '../commands.ts'
import { renderSize } from '../sizes.ts'
import { FILE_SYSTEM_BYTES_MIN, type Preparation, prepareFileSystem } from './file-system.ts'
import { connectionOf, freeNbdDevice, mounts, relayArguments, relaysOf } from './kernel.ts'
import { filesIn, filesOfRoot, isRoot, type MountFiles, mountFolderOf } from './mount-files.ts'
import { leaveRunning, requireProgram, run } from './programs.ts'
import { ownWords } from './successor.ts'
import { endRelay, takeDown } from './take-down.ts'
import { withWaitNotes } from './wait-notes.ts'

interface Named {
  readonly name: string
  readonly paths: Paths
  readonly signal: AbortSignal
}

interface MountInit extends Named {
  readonly as: 'socket' | 'device' | { readonly folder: string }
  readonly wait: boolean
  /** The command line that starts the installed program. */
  readonly installed: readonly string[] | undefined
  /** Tells the user what the mount waits for. */
  readonly note: (line: string) => void
}

type Way = 'socket' | 'nbd' | 'loop' | 'fuse2fs'
type Attached = ResultOf<(typeof VOLUME_COMMANDS)['volume.attach']>

export interface Mounted {
  /** The directory, the device, or the URI of the socket. */
  readonly at: string
  readonly way: Way
  readonly fileSystem?: Preparation
}

export async function mount(init: MountInit): Promise<Mounted> {
  const { name, as, wait, paths, signal } = init
  const way = await chooseWay(as)
  await using files = await lockFiles(init)
  if (files.wereThere) {
    throw new ConflictError(`volume ${name} is mounted here, or an old mount was not cleaned up`, {
      remedy: `mycelium volume unmount ${name}`,
    })
  }
  let attached: Attached | undefined
  try {
    const checkBlank = typeof as === 'object'
    if (checkBlank) await checkEmpty(as.folder)
    const show = (until: AbortSignal) => execute('volume.show', { name }, { paths, signal: until })
    attached = await withWaitNotes({ ...init, show }, () =>
      execute('volume.attach', { name, wait, checkBlank }, { paths, signal }),
    )
    await startRelay(init, files, attached)
    if (as === 'socket') return { way, at: `nbd+unix:///${name}?socket=${encodeURI(files.socket)}` }
    const disk = await makeDisk(init, files, { ...attached, way })
    if (as === 'device') return { way, at: disk }
    return await mountFolder(init, files, { ...attached, ...as, disk, way })
  } catch (error) {
    await takeDown(files)
    if (attached) await detach(init)
    await rm(files.folder, { recursive: true })
    throw error
  }
}

/**
 * Unmounts a volume.
 * @returns `isWhole` false if the mount had failed and writes may be missing
 */
export async function unmount(
  init: Named & { readonly force: boolean },
): Promise<{ wasMounted: boolean; isWhole: boolean }> {
  await using files = await lockFiles(init)
  if (!isRoot() && relaysOf(filesOfRoot(files)).length > 0)
    throw new ConflictError(`root has mounted volume ${init.name}`, {
      remedy: 'unmount it with sudo',
    })
  if (init.force) endRelay(files)
  const isWorking = (): boolean => !init.force && !existsSync(files.failed)
  const hadRelay = relaysOf(files).length > 0
  if (hadRelay && isWorking()) await checkWritable(init)
  await takeDown(files)
  const isWhole = !files.wereThere || (hadRelay && isWorking())
  await rm(files.folder, { recursive: true })
  return { wasMounted: (await detach(init)) || files.wereThere, isWhole }
}

/** Rejects if writes are blocked, because `umount` would then hang uninterruptibly. */
async function checkWritable({ name, paths, signal }: Named): Promise<void> {
  const trouble = await execute('volume.show', { name }, { paths, signal }).then(
    ({ state, message }) => (state === 'waiting' || state === 'unavailable' ? message : undefined),
    (error: Error) => error.message,
  )
  if (trouble !== undefined)
    throw new NotReadyError(`${trouble}; or drop the pending writes with --force`)
}

async function detach({ name, paths }: Named): Promise<boolean> {
  try {
    return (await execute('volume.detach', { name }, { paths })).wasAttached
  } catch (error) {
    if (['ERR_NODE_NOT_RUNNING', 'ERR_NODE_SHUT_DOWN'].includes(codeOf(error))) return false
    throw error
  }
}

async function lockFiles({
  name,
  paths,
}: Named): Promise<MountFiles & AsyncDisposable & { wereThere: boolean }> {
  const files = filesIn(await openPrivateFolder(await mountFolderOf(paths, name)))
  const unlock = await lockFolder(files.folder, 'mycelium-mount')
  if (unlock === undefined)
    throw new ConflictError(`another command is mounting or unmounting volume ${name}`)
  return { ...files, wereThere: existsSync(files.log), [Symbol.asyncDispose]: unlock }
}

const mayUse = (path: string): Promise<boolean> =>
  access(path, constants.R_OK | constants.W_OK).then(
    () => true,
    () => false,
  )

async function chooseWay(as: MountInit['as']): Promise<Way> {
  if (as === 'socket') return as
  if (isRoot() && findProgram('nbd-client')) {
    // This kernel has no nbd module.
    if (!freeNbdDevice()) await run('modprobe', ['nbd']).catch(() => {})
    if (freeNbdDevice()) return 'nbd'
  }
  const fix = `${isRoot() ? 'give this machine or container the device' : 'use sudo'}, or --socket`
  const hasLoop = isRoot() && (await mayUse('/dev/loop-control'))
  if (as === 'device' && !hasLoop)
    throw new NotReadyError('a block device needs root and /dev/loop-control', { fix })
  if (!(await mayUse('/dev/fuse'))) throw new NotReadyError('/dev/fuse cannot be used', { fix })
  const way = hasLoop ? 'loop' : 'fuse2fs'
  if (needsNbdfuse(way)) requireProgram('nbdfuse')
  requireProgram(hasLoop ? 'losetup' : 'fuse2fs')
  if (!isRoot()) requireProgram('fusermount3')
  return way
}

/** Our own FUSE server needs root, and is not built for every architecture. */
const needsNbdfuse = (way: Way): boolean =>
  way !== 'loop' || !existsSync(prebuildPath('mycelium-fuse'))

async function checkEmpty(folder: string): Promise<void> {
  if (!existsSync(folder)) return
  const names = await readdir(folder).catch(() => undefined)
  if (names?.length !== 0)
    throw new UsageError(`${folder} must be an empty directory, or not exist yet`)
}

/**
 * Creates a directory and its parents. Node's recursive `mkdir` never returns on a file system that
 * refuses with `ENOENT`, such as /proc.
 */
async function makeFolder(folder: string): Promise<void> {
  if (!existsSync(dirname(folder))) await makeFolder(dirname(folder))
  await mkdir(folder).catch((error: unknown) => {
    if (codeOf(error) !== 'EEXIST') throw error
  })
}

async function startRelay(
  { name, paths, signal, installed }: MountInit,
  files: MountFiles,
  { socket, continuity, sizeBytes }: Attached,
): Promise<void> {
  if (!(await mayUse(socket)))
    throw new NotReadyError('only root and the user of the daemon reach its volumes', {
      fix: 'use sudo',
    })
  const folders = ['--data-dir', paths.dataFolder, '--config-dir', paths.configFolder]
  const successor = installed && [...installed, 'volume', 'relay-program', ...folders]
  const relay = { ...files, daemon: paths.socket, name, resume: continuity, bytes: sizeBytes }
  const words = [...ownWords(), ...relayArguments({ ...relay, successor })]
  await leaveRunning(words, { ...files, signal, isReady: () => existsSync(files.socket) })
}

/**
 * Exposes the volume as a disk.
 * @returns the path of a device, or of a file for `fuse2fs`
 */
async function makeDisk(
  { name, signal }: Named,
  files: MountFiles,
  { way, socket }: Attached & { way: Way },
): Promise<string> {
  const device = way === 'nbd' ? freeNbdDevice() : undefined
  if (device !== undefined) {
    await run('nbd-client', ['-unix', files.socket, `/dev/${device}`, '-name', name])
    await writeFile(files.device, connectionOf(device))
    return `/dev/${device}`
  }
  await mkdir(files.fuse)
  const words = needsNbdfuse(way)
    ? [requireProgram('nbdfuse'), files.disk, '--unix', files.socket]
    : [prebuildPath('mycelium-fuse'), files.fuse, files.socket, socket]
  await leaveRunning(words, { ...files, signal, isReady: () => existsSync(files.disk) })
  if (way === 'fuse2fs') return files.disk
  // Without direct I/O, a loop device passes on one request at a time, and data is cached twice.
  return await run('losetup', ['--find', '--show', '--direct-io=on', files.disk])
}

async function mountFolder(
  { name, signal }: Named,
  files: MountFiles,
  { disk, folder, way, ...volume }: Attached & { disk: string; folder: string; way: Way },
): Promise<Mounted> {
  if (volume.isBlank === true && volume.sizeBytes < FILE_SYSTEM_BYTES_MIN) {
    throw new UsageError(
      `a file system needs ${renderSize(FILE_SYSTEM_BYTES_MIN)}: ` +
        `mycelium volume resize ${name} --size SIZE`,
    )
  }
  await makeFolder(folder).catch((cause: unknown) => {
    throw new UsageError(`the directory ${folder} cannot be created: ${codeOf(cause)}`, { cause })
  })
  const fileSystem = await prepareFileSystem(disk, volume)
  signal.throwIfAborted()
  const isReady = (): boolean => mounts().some(({ source }) => source === disk)
  const mounting =
    way === 'fuse2fs'
      ? leaveRunning([requireProgram(way), disk, folder, '-f', '-o', 'fakeroot'], {
          ...files,
          signal,
          isReady,
        })
      : run('mount', ['-o', 'nosuid,nodev', disk, folder])
  await mounting.catch((cause: unknown) => {
    if (fileSystem !== 'foreign') throw cause
    throw new NotReadyError(`volume ${name} has data, but no file system that mounts here`, {
      cause,
      fix: `look at it with mycelium volume mount ${name} --device`,
    })
  })
  return { at: folder, way, fileSystem }
}
