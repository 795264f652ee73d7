import { mkdir, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { primaryFolder } from '@mycelium/spores/component'
import {
  carryOut,
  type CommandName,
  type CommandOptions,
  type CommandResult,
  type FullStatus,
} from '../node-client.ts'
import { CliProcess } from './cli-process.ts'
import { DrillFailedError } from './until.ts'
import type { Place } from './wire.ts'

/** How many audit log entries are read. */
const AUDIT_ENTRIES = 1_000

/** The drill's own config directory keeps the real node's configuration out. */
const CONFIG_FOLDER = 'no-config'

/** Gives settings to all daemons that later start in the drill's directory `folder`. */
export async function configureNodes(folder: string, settings: object): Promise<void> {
  await mkdir(join(folder, CONFIG_FOLDER), { recursive: true })
  await writeFile(join(folder, CONFIG_FOLDER, 'config.yaml'), JSON.stringify(settings))
}

export interface DrillNodeInit {
  /** The name used in messages. */
  readonly name: string
  readonly place: Place
  /** The drill's directory. */
  readonly folder: string
  /** @default the directory with its name in `folder` */
  readonly dataFolder?: string | undefined
  readonly signal: AbortSignal
  /** Additional arguments for its daemon. */
  readonly args?: readonly string[]
  /** A directory to put first in its $PATH. */
  readonly programFolder?: string | undefined
}

/** One machine of a drill: its state on disk, and its daemon while that runs. */
export class DrillNode implements AsyncDisposable {
  readonly name: string
  readonly #init: DrillNodeInit
  readonly #dataFolder: string
  #daemon: CliProcess | undefined
  /** The multiaddr to listen on. It stays the same across restarts. */
  #listen: string
  /** A wrapper for the command lines of {@link type}. */
  #commandPrefix: readonly string[] = []
  /** The node id, once the node has an identity. */
  id = ''

  constructor(init: DrillNodeInit) {
    this.name = init.name
    this.#init = init
    this.#dataFolder = init.dataFolder ?? join(init.folder, init.name)
    this.#listen = init.place.listen
  }

  /** The path of the daemon's socket. */
  get socket(): string {
    return join(this.#dataFolder, 'mycelium.sock')
  }

  /** The daemon's process id, while it runs. */
  get pid(): number | undefined {
    return this.#daemon?.pid
  }

  /** The ids of all processes of the machine. */
  get pids(): readonly number[] {
    return this.#init.place.pids?.() ?? []
  }

  /** The end of the running daemon's log. */
  get logLines(): readonly string[] {
    return this.#daemon?.errorLines ?? []
  }

  get address(): string {
    return this.#init.place.address
  }

  /** The wrapper command that runs a program on this machine. */
  get prefix(): readonly string[] {
    return this.#init.place.prefix
  }

  async found(network: string): Promise<void> {
    this.#take(await this.type(['init', '--name', network, '-o', 'json']))
  }

  async join(token: string): Promise<void> {
    this.#take(await this.type(['join', '--token-file', '-', '-o', 'json'], token))
  }

  /** Tries to join with an invalid token, and resolves if that is refused. */
  async mustNotJoin(token: string): Promise<void> {
    try {
      await this.join(token)
    } catch (error) {
      this.#init.signal.throwIfAborted()
      if (error instanceof DrillFailedError) return
      throw error
    }
    throw new DrillFailedError(`${this.name} was let in`)
  }

  /** Reads the node id, which needs neither a daemon nor a membership. */
  async identify(): Promise<void> {
    this.#take(await this.type(['identity', 'show', '-o', 'json']))
  }

  /** Starts the daemon, and does not wait for it. */
  up(...peers: readonly string[]): void {
    const { args: own = [] } = this.#init
    const args = [
      'up',
      '--listen',
      this.#listen,
      ...own,
      ...peers.flatMap((peer) => ['--peer', peer]),
    ]
    this.#daemon = this.#start(args)
  }

  /** Kills only the daemon, without any cleanup. */
  async killDaemon(): Promise<void> {
    this.#daemon?.kill()
    await this.#daemon?.exited
    this.#daemon = undefined
  }

  /** Stops the daemon gracefully. */
  async stopDaemon(): Promise<void> {
    await this.#daemon?.stop()
    this.#daemon = undefined
  }

  /** Pauses or resumes the daemon. */
  freeze(isFrozen: boolean): void {
    this.#daemon?.freeze(isFrozen)
  }

  /** Kills every process of the machine. The kernel survives, and closes their connections. */
  async failMachine(): Promise<void> {
    this.#signalAll('SIGKILL')
    await this.#daemon?.exited
    this.#daemon = undefined
  }

  /**
   * Simulates a power failure: no FIN, RST or lease release leaves the machine. Its processes are
   * paused first. Otherwise one could see another die and write to a witness directory, which needs
   * no link.
   */
  async pullPlug(): Promise<void> {
    this.freezeMachine(true)
    try {
      await this.setConnected(false)
    } finally {
      await this.failMachine()
    }
  }

  /** Connects the machine again after {@link pullPlug}, and starts its daemon. */
  async restorePower(): Promise<void> {
    await this.setConnected(true)
    this.up()
  }

  /** Pauses or resumes every process of the machine. */
  freezeMachine(isFrozen: boolean): void {
    this.#signalAll(isFrozen ? 'SIGSTOP' : 'SIGCONT')
  }

  #signalAll(signal: NodeJS.Signals): void {
    const { place } = this.#init
    if (!place.signalAll) throw new TypeError(`${this.name} has no network namespace of its own`)
    place.signalAll(signal)
  }

  /** Silently partitions the machine from all others, or reconnects it. */
  async setConnected(isConnected: boolean): Promise<void> {
    await this.#init.place.setConnected?.(isConnected)
  }

  /** Limits the rate at which it receives, or lifts that limit. */
  async limitInput(megabits: number | undefined): Promise<void> {
    await this.#init.place.limitInput?.(megabits)
  }

  /** Makes its link lose this share of the frames in each direction. */
  async setLoss(percent: number): Promise<void> {
    await this.#init.place.setLoss?.(percent)
  }

  /** Drops all of its outgoing packets, or lets them through again. */
  async setHeard(isHeard: boolean): Promise<void> {
    await this.#init.place.setHeard?.(isHeard)
  }

  /** Drops its packets to one other machine, or lets them through again. */
  async setReaching({ address }: Pick<DrillNode, 'address'>, isReaching: boolean): Promise<void> {
    await this.#init.place.setReaching?.(address, isReaching)
  }

  /** Removes its part of the shared state, as if its disk had been replaced. */
  async loseState(): Promise<void> {
    await rm(primaryFolder(this.#dataFolder), { recursive: true })
  }

  /** Kills the machine and removes its data directory, as after a fire. */
  async loseEverything(): Promise<void> {
    await this.failMachine()
    await rm(this.#dataFolder, { recursive: true, maxRetries: 10 })
  }

  /** Removes its volume replicas, as if their disk had been replaced. */
  async loseCopies(): Promise<void> {
    await removeAtOnce(join(this.#dataFolder, 'components', 'volumes', 'copies'))
  }

  /** Removes the disks of its VMs. */
  async loseVmDisks(): Promise<void> {
    await removeAtOnce(join(this.#dataFolder, 'disks'))
  }

  async command<Name extends CommandName>(
    name: Name,
    input: CommandOptions<Name>,
  ): Promise<CommandResult<Name>> {
    const { signal } = this.#init
    try {
      return await carryOut(name, input, { paths: { socket: this.socket }, signal })
    } catch (error) {
      signal.throwIfAborted()
      throw new DrillFailedError(`${this.name}: ${(error as Error).message}`, { cause: error })
    }
  }

  /** Makes later command lines use this directory as their cache, and not the user's. */
  useCache(folder: string): void {
    this.#commandPrefix = ['env', `XDG_CACHE_HOME=${folder}`]
  }

  /** Starts a `mycelium` command line on this machine, and does not wait for it. */
  begin(args: readonly string[], input?: string): CliProcess {
    return this.#start(args, input, this.#commandPrefix)
  }

  /** Runs a `mycelium` command line on this machine, and returns its output. */
  async type(args: readonly string[], input?: string, timeoutMs?: number): Promise<string> {
    const process = this.begin(args, input)
    const { signal } = this.#init
    const limit = timeoutMs === undefined ? signal : AbortSignal.timeout(timeoutMs)
    try {
      return await process.result(AbortSignal.any([signal, limit]))
    } catch (error) {
      signal.throwIfAborted()
      const why = limit.aborted ? `it did not end: ${process.complaint}` : (error as Error).message
      throw new DrillFailedError(`${this.name}: ${args[0]}: ${why}`, { cause: error })
    }
  }

  /** The newest entries of its audit log, oldest first. */
  async audit(): Promise<CommandResult<'audit.show'>['entries']> {
    if (this.#daemon) return (await this.command('audit.show', { last: AUDIT_ENTRIES })).entries
    const output = await this.type(['audit', 'show', '--last', `${AUDIT_ENTRIES}`, '-o', 'json'])
    return (JSON.parse(output) as CommandResult<'audit.show'>).entries
  }

  /** Returns the node's status, or undefined if it does not respond. Rejects if it has exited. */
  async look(): Promise<FullStatus | undefined> {
    const daemon = this.#daemon
    if (!daemon) return undefined
    const ended = await Promise.race([daemon.exited, Promise.resolve(undefined)])
    if (ended !== undefined) {
      throw new DrillFailedError(`${this.name} ended with ${ended}: ${daemon.complaint}`)
    }
    try {
      const status = await this.command('status', {})
      const [address] = status.listening
      if (address !== undefined) this.#listen = address.replace(/\/p2p\/.*$/, '')
      return status
    } catch (error) {
      if (error instanceof DrillFailedError) return undefined
      throw error
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#daemon?.stop()
  }

  #start(args: readonly string[], input?: string, prefix: readonly string[] = []): CliProcess {
    const { place, folder, programFolder } = this.#init
    const places = ['--data-dir', this.#dataFolder, '--config-dir', join(folder, CONFIG_FOLDER)]
    return new CliProcess({
      prefix: [...place.prefix, ...prefix],
      args: [...places, ...args],
      ...(programFolder !== undefined && { programFolder }),
      ...(input !== undefined && { input }),
    })
  }

  #take(output: string): void {
    const { node } = JSON.parse(output) as { readonly node: string }
    this.id = node
  }
}

/** Removes a directory in one step, because a running daemon may refill it during a deletion. */
async function removeAtOnce(folder: string): Promise<void> {
  const aside = `${folder}.removed`
  await rename(folder, aside)
  await rm(aside, { recursive: true, maxRetries: 10 })
}
