/**
 * Stages and publishes volumes as directories of this machine. `mycelium volume mount` makes the
 * mounts, with processes that outlive this one. Anything that can block on a volume also runs in a
 * child process, because this process may be the daemon that serves the volume.
 */
import { execFile } from 'node:child_process'
import { mkdir, readdir, rmdir } from 'node:fs/promises'
import { join } from 'node:path'
import {
  openPrivateFolder,
  readPrivateFile,
  removeFile,
  replaceFile,
  TEMPORARY_SUFFIX,
} from '@mycelium/disk'
import { GrpcError, type Status } from '@mycelium/grpc'
import { ignoring, toDo } from '@mycelium/interface/errors'
import { programDirectories } from '@mycelium/interface/system'

/** The errors that tell the kubelet that nothing is mounted. After any other, it unstages. */
const FINAL: Readonly<Record<string, Status>> = {
  ERR_NODE_CONFLICT: 'FAILED_PRECONDITION',
  ERR_STORAGE_NOT_FOUND: 'NOT_FOUND',
}
const PATH_BYTES_MAX = 4_096

export interface Staging {
  readonly name: string
  readonly path: string
  /** The options for mount(8). */
  readonly flags: readonly string[]
}

export interface MountsInit {
  /** A private directory that holds one record file for each staged volume. */
  readonly folder: string
  /**
   * The `mycelium` program and any arguments before the subcommand.
   * @default ['mycelium']
   */
  readonly command?: readonly string[]
  /**
   * The daemon's data directory.
   * @default the system's data directory
   */
  readonly dataFolder?: string | undefined
}

interface Ran {
  readonly printed: string
  /** The error output, or undefined if the program succeeded. */
  readonly errorText: string | undefined
  readonly exitCode: unknown
}

function run([program = '', ...args]: readonly string[]): Promise<Ran> {
  const PATH = programDirectories().join(':')
  const env = { ...process.env, PATH, LC_ALL: 'C' }
  return new Promise((resolve) => {
    execFile(program, args, { env }, (error, printed, said) => {
      const errorText = error ? said.trim() || error.message : undefined
      resolve({ printed: printed.trim(), errorText, exitCode: error?.code })
    })
  })
}

async function must(...words: string[]): Promise<string> {
  const { printed, errorText } = await run(words)
  if (errorText !== undefined) throw new GrpcError('UNAVAILABLE', errorText)
  return printed
}

/** Returns one column of findmnt(8), or undefined if nothing is mounted at `path`. */
async function findMount(path: string, column: string): Promise<string | undefined> {
  const { printed, errorText, exitCode } = await run(['findmnt', '-nfvo', column, '-M', path])
  if (errorText === undefined || exitCode === 1) return printed || undefined
  throw new GrpcError('UNAVAILABLE', errorText)
}

/** Returns the device that is mounted at `path`. */
export const deviceAt = (path: string): Promise<string | undefined> => findMount(path, 'SOURCE')

const isReadOnlyAt = async (path: string): Promise<boolean | undefined> =>
  (await findMount(path, 'VFS-OPTIONS'))?.split(',').includes('ro')

export const sizeOf = async (device: string): Promise<number> =>
  Number(await must('blockdev', '--getsize64', device))

/** Checks a mount, which fails permanently once another machine has taken the volume. */
const isWorking = (device: string): Promise<boolean> =>
  must('sync', device).then(
    () => true,
    (error: Error) =>
      error.message.endsWith('Input/output error') ? false : Promise.reject(error),
  )

/** The mounts of this machine. Callers must make one call at a time for each volume. */
export class Mounts {
  readonly #init: MountsInit

  constructor(init: MountsInit) {
    this.#init = init
  }

  async list(): Promise<string[]> {
    const names = await readdir(await openPrivateFolder(this.#init.folder))
    return names.filter((name) => !name.endsWith(TEMPORARY_SUFFIX))
  }

  async stage({ name, path, flags }: Staging): Promise<void> {
    const before = await this.#stagedAt(name)
    if (before !== undefined) {
      const device = await deviceAt(before)
      if (device !== undefined && before !== path)
        throw new GrpcError('FAILED_PRECONDITION', `volume ${name} is staged at ${before}`)
      if (device !== undefined && (await isWorking(device))) return
      await this.release(name, { force: false })
    }
    // Only recorded mounts are ever unmounted, because a person may have made the others.
    await replaceFile(this.#noteOf(name), Buffer.from(path))
    await this.#volume('mount', name, path).catch(async (error: GrpcError) => {
      if (error.status !== 'UNAVAILABLE') await removeFile(this.#noteOf(name))
      throw error
    })
    if (flags.length === 0) return
    await must('mount', '-o', ['remount', ...flags].join(), path).catch(async (error: unknown) => {
      await this.release(name, { force: false })
      throw error
    })
  }

  async unstage(name: string, path: string): Promise<void> {
    if ((await this.#stagedAt(name)) === path) await this.release(name, { force: false })
  }

  /**
   * Unmounts a volume and all its published bind mounts.
   * @param force - drops data that cannot be written now
   */
  async release(name: string, { force }: { readonly force: boolean }): Promise<void> {
    await this.#volume('unmount', name, ...(force ? ['--force'] : []))
    await removeFile(this.#noteOf(name))
  }

  /** Stages again if needed, because the kubelet stages only once even if the mount fails later. */
  async publish(staging: Staging, target: string, isReadOnly: boolean): Promise<void> {
    await this.stage(staging)
    const wasReadOnly = await isReadOnlyAt(target)
    if (wasReadOnly !== undefined) {
      // A volume that is staged read-only is published read-only, whatever was requested.
      if (wasReadOnly === (isReadOnly || (await isReadOnlyAt(staging.path)))) return
      const how = wasReadOnly ? 'read-only' : 'writable'
      throw new GrpcError('ALREADY_EXISTS', `${target} is published ${how}`)
    }
    await mkdir(target, { recursive: true, mode: 0o750 })
    await must(
      'mount',
      '--bind',
      ...(isReadOnly ? ['-o', 'ro,nosuid,nodev'] : []),
      staging.path,
      target,
    )
  }

  async unpublish(target: string): Promise<void> {
    if ((await deviceAt(target)) !== undefined) await must('umount', target)
    await rmdir(target).catch(ignoring('ENOENT'))
  }

  #noteOf(name: string): string {
    return join(this.#init.folder, name)
  }

  async #stagedAt(name: string): Promise<string | undefined> {
    const note = await readPrivateFile(this.#noteOf(name), PATH_BYTES_MAX)
    return note && Buffer.from(note).toString()
  }

  async #volume(...words: string[]): Promise<void> {
    const { command = ['mycelium'], dataFolder } = this.#init
    const at = dataFolder === undefined ? [] : ['--data-dir', dataFolder]
    const { printed, errorText } = await run([...command, 'volume', ...words, ...at, '-o', 'json'])
    if (errorText === undefined) return
    const [, code = ''] = /"code": ?"(\w+)"/.exec(printed) ?? []
    // Drop the advice to unmount: the other machine's kubelet does that once its pod is gone.
    const [message = ''] = errorText.replace(/^mycelium: /, '').split(` ${toDo('', 'there, ')}`)
    throw new GrpcError(FINAL[code] ?? 'UNAVAILABLE', message)
  }
}
