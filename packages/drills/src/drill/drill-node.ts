import { rm } from 'node:fs/promises'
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
import { BrokenPromiseError } from './until.ts'
import type { Place } from './wire.ts'

/** Entries of an audit log that are looked at. */
const AUDIT_ENTRIES = 1_000

export interface DrillNodeInit {
  /** For people. */
  readonly name: string
  readonly place: Place
  /** Where the drill keeps everything. */
  readonly folder: string
  readonly signal: AbortSignal
  /** Of its daemon, beside those that all have. */
  readonly args?: readonly string[]
  /** Of programs that it finds before all others. */
  readonly programFolder?: string | undefined
}

/** One machine of a drill: its state on disk, and its daemon while that runs. */
export class DrillNode implements AsyncDisposable {
  readonly name: string
  readonly #init: DrillNodeInit
  readonly #dataFolder: string
  #daemon: CliProcess | undefined
  /** Multiaddr: a machine that comes back has the address that it had. */
  #listen: string
  /** Known once it has an identity. */
  id = ''

  constructor(init: DrillNodeInit) {
    this.name = init.name
    this.#init = init
    this.#dataFolder = join(init.folder, init.name)
    this.#listen = init.place.listen
  }

  /** Of its daemon. */
  get socket(): string {
    return join(this.#dataFolder, 'mycelium.sock')
  }

  /** Of its daemon, while that runs. */
  get pid(): number | undefined {
    return this.#daemon?.pid
  }

  get address(): string {
    return this.#init.place.address
  }

  async found(network: string): Promise<void> {
    this.#take(await this.type(['init', '--name', network, '-o', 'json']))
  }

  async join(token: string): Promise<void> {
    this.#take(await this.type(['join', '--token-file', '-', '-o', 'json'], token))
  }

  /** Comes with a token that must not let it in. Resolves when it was turned away. */
  async mustNotJoin(token: string): Promise<void> {
    try {
      await this.join(token)
    } catch (error) {
      this.#init.signal.throwIfAborted()
      if (error instanceof BrokenPromiseError) return
      throw error
    }
    throw new BrokenPromiseError(`${this.name} was let in`)
  }

  /** Tells who it is, also where no daemon runs and no network took it in. */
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

  /** Kills the daemon alone, which puts nothing in order. */
  async killDaemon(): Promise<void> {
    this.#daemon?.kill()
    await this.#daemon?.exited
    this.#daemon = undefined
  }

  /** In good order. */
  async stopDaemon(): Promise<void> {
    await this.#daemon?.stop()
    this.#daemon = undefined
  }

  /** Stops the daemon where it stands, or lets it go on: it knows nothing of the time between. */
  freeze(isFrozen: boolean): void {
    this.#daemon?.freeze(isFrozen)
  }

  /** Kills every process of the machine. Its kernel lives on, and ends their connections. */
  async failMachine(): Promise<void> {
    this.#signalAll('SIGKILL')
    await this.#daemon?.exited
    this.#daemon = undefined
  }

  /**
   * Simulates a power failure: no FIN, RST or lease release leaves the machine. Its processes are
   * stopped first, because a witness directory needs no link, and one of them could write there
   * when it sees another die.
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

  /** Stops all that runs there where it stands, or lets it go on. */
  freezeMachine(isFrozen: boolean): void {
    this.#signalAll(isFrozen ? 'SIGSTOP' : 'SIGCONT')
  }

  #signalAll(signal: NodeJS.Signals): void {
    const { place } = this.#init
    if (!place.signalAll) throw new TypeError(`${this.name} is no machine of its own`)
    place.signalAll(signal)
  }

  /** Cuts the machine off from all others, without a word to anybody, or connects it again. */
  async setConnected(isConnected: boolean): Promise<void> {
    await this.#init.place.setConnected?.(isConnected)
  }

  /** Keeps what it sends from all others, or lets it out again. */
  async setHeard(isHeard: boolean): Promise<void> {
    await this.#init.place.setHeard?.(isHeard)
  }

  /** Keeps what it sends from one other, or lets it through again. */
  async setReaching({ address }: Pick<DrillNode, 'address'>, isReaching: boolean): Promise<void> {
    await this.#init.place.setReaching?.(address, isReaching)
  }

  /** Removes its part of the shared state, as if its disk had been replaced. */
  async loseState(): Promise<void> {
    await rm(primaryFolder(this.#dataFolder), { recursive: true })
  }

  /** Removes its copies of volumes, as if their disk had been replaced. */
  async loseCopies(): Promise<void> {
    await rm(join(this.#dataFolder, 'components', 'volumes', 'copies'), { recursive: true })
  }

  /** Removes the disks of its VMs. */
  async loseVmDisks(): Promise<void> {
    await rm(join(this.#dataFolder, 'disks'), { recursive: true, maxRetries: 10 })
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
      throw new BrokenPromiseError(`${this.name}: ${(error as Error).message}`, { cause: error })
    }
  }

  /** A command line, as a person types it there. @returns what it prints */
  async type(args: readonly string[], input?: string): Promise<string> {
    const process = this.#start(args, input)
    try {
      return await process.result(this.#init.signal)
    } catch (error) {
      this.#init.signal.throwIfAborted()
      const [name] = args
      throw new BrokenPromiseError(`${this.name}: ${name}: ${(error as Error).message}`, {
        cause: error,
      })
    }
  }

  /** The newest entries of its audit log, oldest first. */
  async audit(): Promise<CommandResult<'audit.show'>['entries']> {
    if (this.#daemon) return (await this.command('audit.show', { last: AUDIT_ENTRIES })).entries
    const output = await this.type(['audit', 'show', '--last', `${AUDIT_ENTRIES}`, '-o', 'json'])
    return (JSON.parse(output) as CommandResult<'audit.show'>).entries
  }

  /** Undefined while the daemon does not answer. Rejects if it has ended. */
  async look(): Promise<FullStatus | undefined> {
    const daemon = this.#daemon
    if (!daemon) return undefined
    const ended = await Promise.race([daemon.exited, Promise.resolve(undefined)])
    if (ended !== undefined) {
      throw new BrokenPromiseError(`${this.name} ended with ${ended}: ${daemon.complaint}`)
    }
    try {
      const status = await this.command('status', {})
      const [address] = status.listening
      if (address !== undefined) this.#listen = address.replace(/\/p2p\/.*$/, '')
      return status
    } catch (error) {
      if (error instanceof BrokenPromiseError) return undefined
      throw error
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#daemon?.stop()
  }

  #start(args: readonly string[], input?: string): CliProcess {
    const { place, folder, programFolder } = this.#init
    // Files of this machine's own node must not configure ours: that folder is never there.
    const places = ['--data-dir', this.#dataFolder, '--config-dir', join(folder, 'no-config')]
    return new CliProcess({
      prefix: place.prefix,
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
