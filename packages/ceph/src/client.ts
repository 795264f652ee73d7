/** Runs the programs of Ceph and QEMU as one user of one cluster. */
import { type ChildProcess, spawn } from 'node:child_process'
import { addAbortListener } from 'node:events'
import { rm } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import type { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { openPrivateFolder, replaceFile } from '@mycelium/disk'
import { CONFIG_FILE, KEY_FILE } from './constants.ts'
import { AES256K_KEY, type CephCluster, checkCluster, configOf } from './core/cluster.ts'
import {
  CephCommandError,
  CephDeniedError,
  CephProgramError,
  CephUnreachableError,
} from './errors.ts'

/** The Debian and Ubuntu package of each program. */
const PACKAGES = {
  ceph: 'ceph-common',
  rados: 'ceph-common',
  rbd: 'ceph-common',
  'qemu-nbd': 'qemu-utils',
} as const
/** How much of a program's error output is kept, and how much of that a message shows. */
const KEPT_LENGTH_MAX = 8_192
const SHOWN_LENGTH_MAX = 300
/** The exit code of setpriv(1) if it does not find the program. */
const NOT_FOUND = 127
/**
 * These make glibc keep up to 16 MiB of freed memory in each arena. By default it returns the
 * buffers of large reads to the kernel, which must zero new pages for the next ones.
 */
const KEEP_BUFFERS = 'glibc.malloc.mmap_threshold=4194304:glibc.malloc.trim_threshold=16777216'

type Program = keyof typeof PACKAGES

export interface RunningProgram {
  readonly child: ChildProcess & { readonly stdout: Readable }
  /** Resolves when it has ended, with the cause unless it was successful. */
  readonly ended: Promise<Error | undefined>
}

export class CephClient {
  readonly folder: string
  #cluster: CephCluster

  /** @throws {RangeError} a field of `cluster` is malformed */
  constructor(folder: string, cluster: CephCluster) {
    checkCluster(cluster)
    this.folder = resolve(folder)
    this.#cluster = cluster
  }

  get cluster(): Omit<CephCluster, 'key'> {
    return this.#cluster
  }

  /** Writes the files that programs read when they start. The key is never an argument. */
  async configure(cluster: CephCluster = this.#cluster): Promise<void> {
    checkCluster(cluster)
    await openPrivateFolder(this.folder)
    await replaceFile(join(this.folder, KEY_FILE), Buffer.from(cluster.key))
    await replaceFile(join(this.folder, CONFIG_FILE), Buffer.from(configOf(cluster)))
    this.#cluster = cluster
  }

  async removeKey(): Promise<void> {
    await rm(join(this.folder, KEY_FILE), { force: true })
  }

  /** Starts a program that dies with this process, which holds the lease for it. */
  start(program: Program, args: readonly string[]): RunningProgram {
    const child = spawn('setpriv', ['--pdeathsig=KILL', '--', program, ...args], {
      cwd: this.folder,
      // Variables such as CEPH_ARGS would override the configuration.
      env: { PATH: process.env['PATH'], LC_ALL: 'C', GLIBC_TUNABLES: KEEP_BUFFERS },
      // Ctrl-C must reach only this process, which then closes its volumes in order.
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    let output = ''
    child.stderr.on('data', (part) => (output = (output + String(part)).slice(-KEPT_LENGTH_MAX)))
    const ended = new Promise<Error | undefined>((settle) => {
      child.on('error', (error) => settle(new CephCommandError(program, null, error.message)))
      child.on('close', (code) =>
        settle(code === 0 ? undefined : this.#failureOf(program, code, output)),
      )
    })
    return { child, ended }
  }

  /** Runs a command and returns its output. It waits for OSDs until `signal` aborts. */
  async run(
    program: Exclude<Program, 'qemu-nbd'>,
    args: readonly string[],
    signal: AbortSignal,
  ): Promise<string> {
    signal.throwIfAborted()
    const { user, pool } = this.#cluster
    const inPool = program === 'ceph' ? [] : ['--pool', pool]
    const { child, ended } = this.start(program, [
      '--conf',
      CONFIG_FILE,
      '--id',
      user,
      ...args,
      ...inPool,
    ])
    using _ = addAbortListener(signal, () => child.kill('SIGKILL'))
    const [output, failure] = await Promise.all([text(child.stdout), ended])
    signal.throwIfAborted()
    if (failure) throw failure
    return output
  }

  /** Runs a command that prints JSON. */
  async query<Result>(...[program, args, signal]: Parameters<CephClient['run']>): Promise<Result> {
    return JSON.parse(await this.run(program, [...args, '--format', 'json'], signal)) as Result
  }

  /** Rejects with `ERR_CEPH_PROGRAM` unless all programs are installed. It needs no cluster. */
  async checkPrograms(): Promise<void> {
    // With the driver, qemu-nbd gets as far as to miss the name of the pool.
    const withoutPool = ['--socket', join(this.folder, 'check'), '--image-opts', 'driver=rbd']
    for (const { child, ended } of [
      this.start('rbd', ['--version']),
      this.start('qemu-nbd', withoutPool),
    ]) {
      child.stdout.resume()
      const failure = await ended
      if (failure instanceof CephProgramError) throw failure
    }
  }

  #failureOf(program: Program, code: number | null, output: string): Error {
    const cluster = this.#cluster
    if (code === NOT_FOUND)
      return new CephProgramError({ what: program, debianPackage: PACKAGES[program] })
    if (output.includes("Unknown driver 'rbd'"))
      return new CephProgramError({
        what: "QEMU's driver for RBD",
        debianPackage: 'qemu-block-extra',
      })
    if (output.includes('failed to decode key') && AES256K_KEY.test(cluster.key))
      return new CephDeniedError(cluster, 'key-type')
    // A client with a wrong key may try other addresses until its time is up, so this comes first.
    if (/handle_auth_bad_method|failed to decode key/.test(output))
      return new CephDeniedError(cluster, 'key')
    if (/permission denied|access denied|not permitted/i.test(output))
      return new CephDeniedError(cluster, /connect/.test(output) ? 'key' : 'rights')
    if (
      /error connecting|couldn't connect|failed to fetch mon config|identify monitors/.test(output)
    )
      return new CephUnreachableError(cluster.monitors)
    const shown = output.replaceAll(cluster.key, '[secret]').trim().split('\n').at(-1) ?? ''
    return new CephCommandError(program, code, shown.slice(-SHOWN_LENGTH_MAX))
  }
}
