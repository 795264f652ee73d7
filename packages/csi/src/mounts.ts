/**
 * Volumes as folders of this machine. `mycelium volume mount` makes them, with processes that
 * outlive this one. Whatever may wait for a volume is done by another process too: this one may be
 * the daemon that has to answer.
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

/** After these the kubelet knows that nothing is mounted; after any other it unstages. */
const FINAL: Readonly<Record<string, Status>> = {
  ERR_NODE_CONFLICT: 'FAILED_PRECONDITION',
  ERR_STORAGE_NOT_FOUND: 'NOT_FOUND',
}
const PATH_BYTES_MAX = 4_096

export interface Staging {
  readonly name: string
  readonly path: string
  /** Of mount(8). */
  readonly flags: readonly string[]
}

export interface MountsInit {
  /** Private, for a note of each volume that is staged. */
  readonly folder: string
  /** The program `mycelium`, and what comes before its words. @default ['mycelium'] */
  readonly command?: readonly string[]
  /** Of its daemon. @default that of the system */
  readonly dataFolder?: string | undefined
}

interface Ran {
  readonly printed: string
  /** None: it has succeeded. */
  readonly complaint: string | undefined
  readonly exitCode: unknown
}

function run([program = '', ...args]: readonly string[]): Promise<Ran> {
  const PATH = `${process.env['PATH'] ?? '/usr/bin:/bin'}:/usr/sbin:/sbin`
  const env = { ...process.env, PATH, LC_ALL: 'C' }
  return new Promise((resolve) => {
    execFile(program, args, { env }, (error, printed, said) => {
      const complaint = error ? said.trim() || error.message : undefined
      resolve({ printed: printed.trim(), complaint, exitCode: error?.code })
    })
  })
}

async function must(...words: string[]): Promise<string> {
  const { printed, complaint } = await run(words)
  if (complaint !== undefined) throw new GrpcError('UNAVAILABLE', complaint)
  return printed
}

/** One column of findmnt(8), if something is mounted there. */
async function findMount(path: string, column: string): Promise<string | undefined> {
  const { printed, complaint, exitCode } = await run(['findmnt', '-nfvo', column, '-M', path])
  if (complaint === undefined || exitCode === 1) return printed || undefined
  throw new GrpcError('UNAVAILABLE', complaint)
}

/** The device that is mounted there. */
export const deviceAt = (path: string): Promise<string | undefined> => findMount(path, 'SOURCE')

const isReadOnlyAt = async (path: string): Promise<boolean | undefined> =>
  (await findMount(path, 'VFS-OPTIONS'))?.split(',').includes('ro')

export const sizeOf = async (device: string): Promise<number> =>
  Number(await must('blockdev', '--getsize64', device))

/** A mount has failed for good if another machine has had the volume meanwhile. */
const isWorking = (device: string): Promise<boolean> =>
  must('sync', device).then(
    () => true,
    (error: Error) =>
      error.message.endsWith('Input/output error') ? false : Promise.reject(error),
  )

/** One call at a time for each volume. */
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
    // Without a note nothing is ever unmounted: a person may have mounted it.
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

  /** With all that is published of it. @param force - what cannot be written now is lost */
  async release(name: string, { force }: { readonly force: boolean }): Promise<void> {
    await this.#volume('unmount', name, ...(force ? ['--force'] : []))
    await removeFile(this.#noteOf(name))
  }

  /** The kubelet stages once, however often the mount ends afterwards. */
  async publish(staging: Staging, target: string, isReadOnly: boolean): Promise<void> {
    await this.stage(staging)
    const wasReadOnly = await isReadOnlyAt(target)
    if (wasReadOnly !== undefined) {
      // A volume that is staged read-only is published so, whatever was asked.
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
    await rmdir(target).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOENT') throw error
    })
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
    const { printed, complaint } = await run([...command, 'volume', ...words, ...at, '-o', 'json'])
    if (complaint === undefined) return
    const [, code = ''] = /"code": ?"(\w+)"/.exec(printed) ?? []
    // The pod on that machine must go first, and then its kubelet does it.
    const message = complaint.replace(/^mycelium: /, '').replace(/ To do: there, .*/, '')
    throw new GrpcError(FINAL[code] ?? 'UNAVAILABLE', message)
  }
}
