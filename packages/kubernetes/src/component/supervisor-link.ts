import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, open, readFile } from 'node:fs/promises'
import { connect, type Socket } from 'node:net'
import { join } from 'node:path'
import { writeStateFile } from '@mycelium/component'
import { pause, programDirectories } from '@mycelium/interface/system'
import { jsonOf, type Setup } from '../core/setup.ts'
import { type Order, type ProgramState, talk, supervisorPaths } from './supervisor-wire.ts'

const POLL_INTERVAL_MS = 100
const END_MS_MAX = 30_000

interface SupervisorInit {
  readonly folder: string
  readonly binaries: string | undefined
  /** This daemon's version. */
  readonly version: string
}

/**
 * The daemon's connection to the supervisor, which keeps running until its deadline if this closes.
 */
export class SupervisorLink implements Disposable {
  programs: readonly ProgramState[] = []
  readonly order: (order: Order) => void
  /** Aborts when the supervisor and all its programs have ended. */
  readonly gone: AbortSignal
  readonly #socket: Socket

  private constructor(socket: Socket) {
    const gone = new AbortController()
    socket.once('close', () => gone.abort(new Error('the programs of Kubernetes have ended')))
    this.gone = gone.signal
    this.#socket = socket
    this.order = talk<readonly ProgramState[], Order>(socket, (states) => (this.programs = states))
  }

  /** Connects to a running supervisor, or returns undefined if there is none. */
  static async find(folder: string): Promise<SupervisorLink | undefined> {
    const socket = connect({ path: supervisorPaths(folder).socket })
    return await once(socket, 'connect').then(
      () => new SupervisorLink(socket),
      () => undefined,
    )
  }

  /** Returns true if a supervisor runs that a daemon of another version has started. */
  static async isOld(folder: string, version: string): Promise<boolean> {
    using link = await SupervisorLink.find(folder)
    // Earlier releases wrote no such file.
    const release = await readFile(supervisorPaths(folder).release, 'utf8').catch(() => undefined)
    return link !== undefined && release !== version
  }

  /**
   * Starts a supervisor.
   * @param until - returns its first deadline, and is called just before the spawn
   */
  static async start(
    { folder, binaries, version }: SupervisorInit,
    { files, programs }: Setup,
    until: () => number,
    signal: AbortSignal,
  ): Promise<SupervisorLink> {
    const paths = supervisorPaths(folder)
    const all = { ...files, [paths.programs]: jsonOf(programs), [paths.release]: version }
    for (const [path, text] of Object.entries(all)) await writeStateFile(path, text)
    await mkdir(paths.logs, { recursive: true, mode: 0o700 })
    const logPath = join(paths.logs, 'warden.log')
    await using log = await open(logPath, 'w', 0o600)
    const role = ['internal', 'kubernetes-warden', '--folder', folder, '--until', `${until()}`]
    const child = spawn(process.execPath, [...process.execArgv, process.argv[1] ?? '', ...role], {
      cwd: '/',
      detached: true,
      stdio: ['ignore', log.fd, log.fd],
      // With INVOCATION_ID, K3s would assume that it is a systemd unit and use the unit's cgroups.
      env: {
        ...process.env,
        INVOCATION_ID: undefined,
        PATH: [binaries ?? [], programDirectories()].flat().join(':'),
      },
    })
    await once(child, 'spawn')
    child.unref()
    while (child.exitCode === null && child.signalCode === null && !signal.aborted) {
      const link = await SupervisorLink.find(folder)
      if (link) return link
      await pause(POLL_INTERVAL_MS, signal)
    }
    child.kill()
    signal.throwIfAborted()
    throw new Error(`the programs were not started: ${(await readFile(logPath, 'utf8')).trim()}`)
  }

  /** Resolves when the programs and all pods have ended. */
  async end(): Promise<void> {
    this.order({ isEnd: true })
    await pause(END_MS_MAX, this.gone)
    if (!this.gone.aborted)
      throw new Error('the supervisor of the Kubernetes programs did not exit')
  }

  [Symbol.dispose](): void {
    this.#socket.destroy()
  }
}
