/** Drives one QEMU process: starts it, pauses and resumes its guest, and saves and loads state. */
import { type FileHandle, open } from 'node:fs/promises'
import { fstatSync, readSync } from 'node:fs'
import type { Duplex } from 'node:stream'
import type { AbortOptions } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { TypedTarget } from '@mycelium/interface/events'
import { ConsoleLines } from '../core/qemu/console-lines.ts'
import { addTag, splitByTag } from '../core/network/frame-tags.ts'
import { cutHead, STATE_BYTES_MAX } from '../core/qemu/migration-stream.ts'
import { buildQemuArguments, secondCardDescriptor } from '../core/qemu/qemu-command.ts'
import { DESCRIPTOR, DESCRIPTOR_COUNT, INCOMING_URI } from '../core/qemu/qemu-descriptors.ts'
import { appendOutput, failureIn } from '../core/qemu/qemu-output.ts'
import {
  MachineStateError,
  QemuClosedError,
  QemuPausedError,
  QemuStartError,
  QmpLostError,
} from '../errors.ts'
import { connectQmp, type QmpClient } from './qmp-client.ts'
import { migrationEnd, MigrationSocket } from './migration.ts'
import { openNamelessFile } from './nameless-file.ts'
import { NetworkCard } from './network-card.ts'
import type { QemuDeps, QemuEvents, QemuInit, SavedState } from './qemu-types.ts'
import { RunCommands } from './run-commands.ts'
import { Screen, type WhenCommitted } from './screen.ts'
import type { QemuDescriptor, QemuExit, QemuProcess } from './spawner.ts'

/** The migration bandwidth, 100 GB/s. The default of 128 MiB/s would slow down saving the head. */
const BANDWIDTH_BYTES_PER_S = 100_000_000_000

/**
 * One QEMU process. Methods reject with `ERR_ENDOPHYTE_CLOSED` before `start` and after `stop`,
 * with `ERR_ENDOPHYTE_QMP_LOST` if QEMU ends meanwhile, and with `ERR_ENDOPHYTE_QMP` if it refuses.
 * At most one of `stopAndSaveState`, `cont`, `saveHead` and `load` may be under way at a time.
 */
export class Qemu extends TypedTarget<QemuEvents> implements AsyncDisposable {
  readonly #exit = Promise.withResolvers<QemuExit>()
  /** Settles when QEMU is gone. Never rejects; never settles if it was never started. */
  readonly exited: Promise<QemuExit> = this.#exit.promise
  readonly #deps: QemuDeps
  readonly #init: QemuInit
  readonly #arguments: readonly string[]
  #phase: 'new' | 'starting' | 'up' | 'gone' = 'new'
  #process: QemuProcess | undefined
  #qmp: QmpClient | undefined
  #commands: RunCommands | undefined
  #state: FileHandle | undefined
  #outgoing: MigrationSocket | undefined
  #card: NetworkCard | undefined
  #second: { readonly card: NetworkCard; readonly vlan: number } | undefined
  #screen: Screen | undefined
  #vcpuThreads: readonly number[] = []
  #output = ''
  /** Whether the next STOP or RESUME event results from this driver's own command. */
  #expects: { stop: boolean; resume: boolean } = { stop: false, resume: false }
  #paused: 'no' | 'by-us' | 'by-other' = 'by-us'
  /** True once the guest has powered off. Its state can still be saved. */
  #isOff = false
  #stoppedAt = -Infinity
  #loaded = false
  #outputEnded: Promise<unknown> = Promise.resolve()
  /** Resolves when spawning has succeeded or failed. Never rejects. */
  #spawned: Promise<void> = Promise.resolve()

  /** @throws {RangeError} `init.machine` is out of bounds */
  constructor(deps: QemuDeps, init: QemuInit) {
    super()
    this.#deps = deps
    this.#init = Object.freeze({ ...init })
    this.#arguments = buildQemuArguments(init.machine, init.role)
  }

  /** @throws {QemuClosedError} `ERR_ENDOPHYTE_CLOSED`: not started, or stopped */
  get pid(): number {
    if (!this.#process) throw this.#closed()
    return this.#process.pid
  }

  /** The QMP client for other commands. A `stop` or `cont` sent through it counts as external. */
  get qmp(): QmpClient {
    if (!this.#qmp || this.#phase !== 'up') throw this.#closed()
    return this.#qmp
  }

  get #runCommands(): RunCommands {
    if (!this.#commands || this.#phase !== 'up') throw this.#closed()
    return this.#commands
  }

  /** Thread ids of the vCPUs: for throttling, and to see whether the guest runs. */
  get vcpuThreads(): readonly number[] {
    return this.#vcpuThreads
  }

  /** True if the guest was paused externally, or has shut down. */
  get pausedByOther(): boolean {
    return this.#paused === 'by-other'
  }

  /**
   * Starts the process, with the guest paused or waiting for a state. Call it once.
   *
   * Rejects with `ERR_ENDOPHYTE_QEMU_START`, or with the system's error if a file cannot be opened.
   */
  async start(options: AbortOptions = {}): Promise<void> {
    if (this.#phase !== 'new') throw this.#closed()
    this.#phase = 'starting'
    try {
      options.signal?.throwIfAborted()
      const spawning = this.#spawn(options)
      this.#spawned = spawning.catch(() => {})
      await spawning
      await this.#prepare(options)
      this.#phase = 'up'
    } catch (error) {
      await this.stop()
      if (options.signal?.aborted) throw options.signal.reason
      if (!this.#process) throw error
      const reason = messageOf(error)
      throw new QemuStartError({ reason, output: failureIn(this.#output) }, { cause: error })
    }
  }

  /**
   * Pauses the guest if it runs, and saves its device state, in one write to QEMU.
   *
   * Both promises reject with `ERR_ENDOPHYTE_PAUSED` if it was paused externally or has shut down.
   */
  stopAndSaveState(): SavedState {
    const commands = this.#runCommands
    if (this.#paused === 'by-other' && !this.#isOff) {
      const refused = Promise.reject<never>(new QemuPausedError())
      refused.catch(() => {})
      return { stopped: refused, state: refused }
    }
    this.#expects.stop = this.#paused === 'no'
    const { stopped: stop, saved: save } = commands.stopAndSave(this.#paused === 'no')
    const stopped = stop.then(() => {
      this.#expects.stop = false
    })
    // Draining overlaps with saving, so it adds no time. Its turns read the second card too.
    const drained = stop.then(() => this.#card?.drained())
    const state = Promise.all([save, drained]).then(() => this.#readState())
    // The caller may await one before the other fails.
    stopped.catch(() => {})
    state.catch(() => {})
    return { stopped, state }
  }

  /**
   * Resumes the guest.
   *
   * Rejects with `ERR_ENDOPHYTE_PAUSED` if it was paused externally or has shut down.
   */
  async cont(): Promise<void> {
    const commands = this.#runCommands
    if (this.#paused === 'by-other') throw new QemuPausedError()
    this.#expects.resume = this.#paused !== 'no'
    try {
      // Send the time before any program in the guest can read a stale clock.
      this.#card?.wasPaused(performance.now() - this.#stoppedAt)
      await commands.continue()
    } catch (cause) {
      // The guest may have shut down. QEMU reports that before it refuses the command.
      if (this.pausedByOther) throw new QemuPausedError({ cause })
      throw cause
    } finally {
      this.#expects.resume = false
    }
  }

  /**
   * Saves the head for `joinStream`: the configuration, and memory outside guest RAM. This pauses a
   * running guest for about a millisecond, and makes QEMU check that the machine can migrate.
   * Repeat it after a hot-plug.
   *
   * Rejects with `ERR_ENDOPHYTE_MACHINE_STATE` or `ERR_ENDOPHYTE_STREAM`.
   */
  async saveHead(options: AbortOptions = {}): Promise<Uint8Array> {
    const { qmp } = this
    const ran = this.#paused === 'no'
    // A running guest could draw so much that its video memory is sent many times.
    if (this.#init.machine.firmware) await this.stopAndSaveState().state
    else this.#expects.stop = ran
    const outgoing = this.#outgoing
    if (!outgoing) throw this.#closed()
    const migration = await outgoing.receive(qmp, options).finally(() => {
      this.#expects.stop = false
    })
    const state = await this.stopAndSaveState().state
    if (ran) await this.cont()
    return cutHead(migration, state)
  }

  /**
   * Loads a stream from `joinStream`, once, in the roles `wait` and `try`. Guest RAM must already
   * be complete. The guest is paused afterwards.
   *
   * Rejects with `ERR_ENDOPHYTE_MACHINE_STATE` if the stream does not fit. QEMU is then unusable.
   */
  async load(stream: Uint8Array): Promise<void> {
    const { qmp } = this
    const incoming = this.#process?.sockets[DESCRIPTOR.incoming]
    if (this.#init.role === 'run' || this.#loaded || !incoming) {
      throw new MachineStateError({ doing: 'load', reason: 'this QEMU does not wait for a state' })
    }
    this.#loaded = true
    const ended = migrationEnd(qmp)
    incoming.end(stream)
    try {
      await qmp.execute('migrate-incoming', { uri: INCOMING_URI })
      const status = await ended
      const { status: runState } = await qmp.execute('query-status')
      if (status !== 'completed' || runState !== 'paused') {
        throw new MachineStateError({ doing: 'load', reason: `${status}, ${runState}` })
      }
    } catch (cause) {
      // QEMU prints the reason, and usually exits by itself.
      await this.stop()
      await this.#outputEnded
      const output = failureIn(this.#output)
      // QEMU was killed, which says nothing about the stream.
      if (output === '' && cause instanceof QmpLostError) throw cause
      const reason = output || messageOf(cause)
      throw new MachineStateError({ doing: 'load', reason }, { cause })
    }
    const { networkCard, firmware } = this.#init.machine
    if (networkCard && !firmware) this.#card?.wasLoaded(networkCard.mac)
  }

  /**
   * Delivers whole, length-prefixed frames to the guest's network card, or drops them if the queue
   * is full. The caller must not change the array afterwards.
   */
  deliver(frames: Uint8Array): void {
    if (!this.#second) return this.#card?.deliver(frames)
    const { untagged, others } = splitByTag(frames, this.#second.vlan)
    for (const run of others) this.#card?.deliver(run)
    if (untagged.length > 0) this.#second.card.deliver(untagged)
  }

  /**
   * Connects to the VNC server of a machine with firmware, which needs no password. Input waits
   * while this driver has paused the guest. Rejects with a `RangeError` at the ninth connection.
   *
   * @param whenCommitted - holds the server's output. By default it passes at once.
   */
  async openScreen(whenCommitted?: WhenCommitted): Promise<Duplex> {
    const { qmp } = this
    const { user, role } = this.#init
    const isPaused = (): boolean => this.#expects.stop || this.#paused === 'by-us'
    this.#screen ??= new Screen({ qmp, user, isLoaded: role !== 'run', isPaused })
    return await this.#screen.open(whenCommitted)
  }

  /** Types on the guest's console. Returns false if the guest is not reading, so stop typing. */
  type(text: string): boolean {
    const console = this.#process?.sockets[DESCRIPTOR.console]
    if (!console || this.#phase !== 'up') throw this.#closed()
    return console.write(text)
  }

  /** Kills QEMU at once, since it holds no lasting data. Resolves when it is gone. Idempotent. */
  async stop(): Promise<void> {
    // A process cannot be killed until it has been spawned.
    await this.#spawned
    if (!this.#process) {
      this.#phase = 'gone'
      this.#outgoing?.[Symbol.dispose]()
      await this.#state?.close()
      return
    }
    this.#process.kill()
    await this.exited
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  async #spawn(options: AbortOptions): Promise<void> {
    const { binary, kernelPath, initrdPath, memoryFd, user } = this.#init
    await using kernel = await open(kernelPath, 'r')
    await using initrd = await open(initrdPath, 'r')
    this.#state = await openNamelessFile()
    const outgoing = new MigrationSocket()
    this.#outgoing = outgoing
    const descriptors = Array<QemuDescriptor>(DESCRIPTOR_COUNT).fill('socket')
    descriptors[0] = 'ignore'
    descriptors[DESCRIPTOR.memory] = memoryFd
    descriptors[DESCRIPTOR.state] = this.#state.fd
    descriptors[DESCRIPTOR.kernel] = kernel.fd
    descriptors[DESCRIPTOR.initrd] = initrd.fd
    descriptors[DESCRIPTOR.outgoing] = outgoing.fd
    if (!this.#init.machine.networkCard) descriptors[DESCRIPTOR.network] = 'ignore'
    if (!this.#init.serveDisk) descriptors[DESCRIPTOR.disk] = this.#init.diskSocketFd ?? 'ignore'
    await using disks = new AsyncDisposableStack()
    for (const disk of this.#init.machine.localDisks ?? []) {
      const file = disks.use(await ('path' in disk ? open(disk.path, 'r') : openNamelessFile()))
      if ('content' in disk) await file.writeFile(disk.content)
      descriptors.push(file.fd)
    }
    if (this.#init.machine.networkCard?.second) descriptors.push('socket')
    const process = await this.#deps.spawner.spawn(binary, this.#arguments, descriptors, {
      ...options,
      ...(user && { user }),
    })
    this.#process = process
    outgoing.handedOn()
    for (const socket of process.sockets) socket?.on('error', () => {}) // `exited` reports the end
    this.#outputEnded = Promise.all([1, 2].map((index) => this.#collect(process.sockets[index])))
    this.#listenToConsole(process.sockets[DESCRIPTOR.console])
    this.#plugIn(process)
    const disk = process.sockets[DESCRIPTOR.disk]
    if (disk) this.#plugInDisk(disk, process)
    void process.exited.then((exit) => this.#gone(exit))
  }

  #plugInDisk(socket: Duplex, { kill }: QemuProcess): void {
    this.#init.serveDisk?.(socket)
    // Without the connection every request would fail, and the guest would see a broken disk.
    socket.once('close', kill)
  }

  async #prepare(options: AbortOptions): Promise<void> {
    const socket = this.#process?.sockets[DESCRIPTOR.qmp]
    if (!socket) throw new TypeError('spawner gave no socket for QMP')
    try {
      const qmp = await connectQmp({ socket, isTerse: true }, options)
      this.#qmp = qmp
      this.#listenToEvents(qmp)
      await qmp.execute('migrate-set-capabilities', {
        capabilities: ['events', 'x-ignore-shared'].map((capability) => ({
          capability,
          state: true,
        })),
      })
      await qmp.execute('migrate-set-parameters', { 'max-bandwidth': BANDWIDTH_BYTES_PER_S })
      const cpus = await qmp.execute('query-cpus-fast')
      this.#vcpuThreads = cpus.map((cpu) => cpu['thread-id'])
      this.#commands = new RunCommands(qmp, this.#deps.pauseSocket?.())
    } catch (error) {
      await this.stop()
      await this.#outputEnded
      throw error
    }
  }

  /** STOP and RESUME come before the replies to the commands that cause them. */
  #listenToEvents(qmp: QmpClient): void {
    qmp.addEventListener('STOP', () => {
      const ours = this.#expects.stop
      this.#stoppedAt = performance.now()
      this.#expects.stop = false
      const wasPaused = this.#paused === 'by-other'
      // A guest that shut down just before this pause cannot be resumed.
      this.#paused = ours && !wasPaused ? 'by-us' : 'by-other'
      if (!ours && !wasPaused) this.emit('paused', {})
    })
    qmp.addEventListener('RESUME', () => {
      const ours = this.#expects.resume
      this.#expects.resume = false
      this.#paused = 'no'
      if (!ours) this.emit('resumed', {})
    })
    qmp.addEventListener('SHUTDOWN', ({ detail: { guest, reason } }) => {
      this.#paused = 'by-other' // so the STOP that follows emits no event
      this.#isOff = true
      this.emit('shutdown', { guest, reason })
    })
    qmp.addEventListener('RESET', ({ detail: { guest, reason } }) => {
      this.emit('reset', { guest, reason })
    })
  }

  #listenToConsole(socket: Duplex | undefined): void {
    const lines = new ConsoleLines()
    socket?.on('data', (bytes: Uint8Array) => {
      for (const line of lines.push(bytes)) this.emit('console', { line })
    })
  }

  #plugIn({ sockets }: QemuProcess): void {
    const { machine } = this.#init
    const { second, model, answer } = machine.networkCard ?? {}
    const onFrames = (frames: Uint8Array): void => this.emit('frames', { frames })
    const events = { model, onBroken: (error: Error) => this.emit('unplugged', { error }) }
    const [socket, other] = [sockets[DESCRIPTOR.network], sockets[secondCardDescriptor(machine)]]
    if (socket) this.#card = new NetworkCard(socket, { ...events, answer, onFrames })
    if (!second || !other) return
    const { vlan } = second
    const tagging = (frames: Uint8Array): void => onFrames(addTag(frames, vlan))
    this.#second = { card: new NetworkCard(other, { ...events, onFrames: tagging }), vlan }
  }

  async #collect(socket: Duplex | undefined): Promise<void> {
    await new Promise<void>((resolve) => {
      socket?.on('data', (bytes: Uint8Array) => {
        this.#output = appendOutput(this.#output, Buffer.from(bytes).toString())
      })
      socket?.once('close', resolve)
    })
  }

  /** Reads synchronously: 33 KB from memory take 0.05 ms, less than the thread pool's overhead. */
  #readState(): Uint8Array {
    const fd = this.#state?.fd
    if (fd === undefined) throw this.#closed()
    const { size } = fstatSync(fd)
    if (size > STATE_BYTES_MAX) {
      throw new MachineStateError({ doing: 'save', reason: `${size} bytes of device state` })
    }
    const state = new Uint8Array(size)
    const length = readSync(fd, state, 0, size, 0)
    if (length !== size) {
      throw new MachineStateError({ doing: 'save', reason: `${length} of ${size} bytes read` })
    }
    return state
  }

  async #gone(exit: QemuExit): Promise<void> {
    this.#phase = 'gone'
    this.#screen?.[Symbol.dispose]()
    await this.#qmp?.close()
    this.#outgoing?.[Symbol.dispose]()
    await this.#state?.close()
    // A socket that is not read would never reach its end and close.
    for (const socket of this.#process?.sockets ?? []) socket?.resume().end()
    this.emit('exited', exit)
    this.#exit.resolve(exit)
  }

  #closed(): QemuClosedError {
    return new QemuClosedError(this.#phase === 'gone' ? 'QEMU is gone' : 'QEMU is not started')
  }
}
