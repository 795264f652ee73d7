import type { Duplex } from 'node:stream'
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { NodeId, UnixMs } from '@mycelium/interface'
import { errorOf, messageOf } from '@mycelium/interface/errors'
import { TypedTarget } from '@mycelium/interface/events'
import { pause, unlessAborted } from '@mycelium/interface/system'
import type { HeldLease } from '@mycelium/lease'
import { POWER_BUTTON_MS, UPDATE_RETRY_MS } from '../constants.ts'
import { FirstTraffic } from '../core/network/first-traffic.ts'
import {
  encodeVmRecord,
  LAST_LINES_MAX,
  lastLinesOf,
  sameMembers,
  type VmRecord,
} from '../core/vm-record.ts'
import { DiskError, GuestEndedError, NotMovedError, VmLeaseLostError } from '../errors.ts'
import { releaseLease } from '../lease/release-lease.ts'
import type { MachineFactory } from '../machine/machine-factory.ts'
import type { ActiveMemory } from '../host-types.ts'
import type { Heirs, MachineEvents, UnreplicatedMachine } from '../machine/machine.ts'
import { StatusLines } from '../status-lines.ts'
import { watchFaults } from '../watch-faults.ts'
import { type Turn, TurnWaiter } from './await-turn.ts'
import { DiskProxy } from './disk-proxy.ts'
import { EarlyBoot } from './early-boot.ts'
import type { HeldOutput } from './early-guest.ts'
import { LeaseGate, pauseLeadMsOf } from './lease-gate.ts'
import type {
  AttachedDisk,
  BootingConfig,
  BootingEvents,
  BootingHost,
  BootingHostDeps,
  DiskRequest,
} from './types.ts'
import { listen } from '../listen.ts'

/** The delay before a guest that a disk error has halted retries the request. */
const RETRY_MS = 1_000
const RUNS = 'runs it'
const LATE = 'its lease is late, because no majority of the voters has renewed it'

/** Implements {@link BootingHost}: failover by rebooting the guest from a shared disk. */
export class BootingVmHost extends TypedTarget<BootingEvents> implements BootingHost {
  readonly #deps: BootingHostDeps
  readonly #config: BootingConfig
  readonly #machines: MachineFactory
  readonly #earlyBoot: EarlyBoot
  readonly #waiter: TurnWaiter
  readonly #traffic: FirstTraffic
  readonly #ending = new AbortController()
  readonly #end = Promise.withResolvers<Error | undefined>()
  readonly #lines = new StatusLines((text) => this.emit('status', { text }))
  /** Resolves when `run` has ended and released everything. Never rejects. */
  #ran: Promise<unknown> | undefined
  #lease: HeldLease | undefined
  #takenOverAt: UnixMs | undefined
  #gate: LeaseGate | undefined
  /** The status line that holds while the lease is in time. */
  #status = ''
  #machine: UnreplicatedMachine | undefined
  #memory: ActiveMemory | undefined
  /** True while the guest is paused for using more memory than it may. */
  #isOverLimit = false
  #heirs: Heirs | undefined
  #standbys: readonly NodeId[] = []
  #lastLines: readonly string[] = []
  /** The final fields of the lease record, set on an orderly shutdown or handover. */
  #finalRecord: Partial<VmRecord> | undefined
  /** Set while the guest shuts down for a handover. It is aborted once the guest is off. */
  #handingOver: AbortController | undefined
  #recorded: Promise<void> = Promise.resolve()

  constructor(deps: BootingHostDeps, config: BootingConfig, machines: MachineFactory) {
    super()
    this.#deps = deps
    this.#config = config
    this.#machines = machines
    const tell = (event: BootingEvents['early-boot']): void => void this.emit('early-boot', event)
    this.#earlyBoot = new EarlyBoot({ ...deps, machines, tell }, config.ttlMs)
    const watchHost = this.#earlyBoot.following(deps.watchHost)
    this.#waiter = new TurnWaiter({ ...deps, watchHost }, config)
    this.#traffic = new FirstTraffic(config.ownPorts)
  }

  async run(): Promise<Error | undefined> {
    if (this.#ran !== undefined) throw new TypeError('a host is started once')
    const running = this.#run()
    this.#ran = running.catch(() => {})
    return await running
  }

  setStandbys(nodes: readonly NodeId[]): void {
    this.#waiter.meet(nodes)
    if (sameMembers(nodes, this.#standbys)) return
    this.#standbys = nodes.toSorted()
    this.#record()
  }

  reportStall(ms: number): void {
    this.#waiter.stalled(ms)
  }

  setHeirs(heirs: Heirs): void {
    this.#heirs = heirs
    this.#machine?.setHeirs(heirs)
  }

  memory(): ActiveMemory | undefined {
    return this.#memory
  }

  openScreen(): Promise<Duplex> | undefined {
    return this.#machine?.openScreen?.(this.#gate?.whenOpen)
  }

  pressPowerButton(): void {
    this.#machine?.pressPowerButton().catch(() => {}) // not running yet, or ended
  }

  async shutDown(): Promise<void> {
    if (this.#lease === undefined) await this.stop()
    else await this.#leave({ state: 'stopped' }, 'the guest was stopped')
  }

  async handOver(to: NodeId): Promise<void> {
    if (this.#lease === undefined || this.#finalRecord || !this.#standbys.includes(to)) {
      throw new NotMovedError(`${to} is not a standby of ${this.#config.vm}`)
    }
    if (this.#handingOver) throw new NotMovedError('the guest shuts down for another move')
    this.#handingOver = new AbortController()
    const { clock } = this.#deps
    const signal = AbortSignal.any([this.#handingOver.signal, this.#ending.signal])
    const until = clock.now() + (this.#config.shutdownMs ?? 0)
    while (!signal.aborted && clock.now() < until) {
      this.pressPowerButton()
      await pause(POWER_BUTTON_MS, signal, clock)
    }
    // A guest that has ignored the button must not lose its power for a target that is gone.
    if (!signal.aborted && !this.#standbys.includes(to)) {
      this.#handingOver = undefined
      throw new NotMovedError(`${to} is no longer a standby of ${this.#config.vm}`)
    }
    await this.#leave({ successor: to }, `the guest boots on ${to}`)
  }

  async stop(): Promise<void> {
    this.#finish(undefined)
    await this.#ran
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  async #run(): Promise<Error | undefined> {
    const { signal } = this.#ending
    await using parts = new AsyncDisposableStack()
    parts.use(this.#machines)
    parts.use(this.#earlyBoot)
    try {
      this.#machines.pinFiles()
      const turn = await this.#waiter.awaitTurn(signal)
      if (turn === undefined) return new GuestEndedError('the guest has shut down')
      parts.defer(() => releaseLease(turn.lease, this.#deps.clock))
      await this.#boot(turn, parts)
    } catch (error) {
      if (!signal.aborted) {
        this.#finish(errorOf(error))
        throw error
      }
    }
    return await this.#end.promise
  }

  async #boot({ lease, away, takenOverAt }: Turn, parts: AsyncDisposableStack) {
    const { clock, port } = this.#deps
    const { signal } = this.#ending
    const { ttlMs } = this.#config
    const { epoch: fencing } = lease
    this.#earlyBoot.granted()
    this.#lease = lease
    this.#takenOverAt = takenOverAt
    if (lease.lost.aborted) this.#loseLease()
    lease.lost.addEventListener('abort', () => this.#loseLease(), { signal })
    this.emit('lease', { epoch: fencing, at: clock.now() })
    const changed = (isInTime: boolean): void => this.#showLease(isInTime)
    const gate = new LeaseGate({ lease, clock, signal, changed }, ttlMs)
    this.#gate = gate
    this.#say('waits for its disk')
    const activated = port?.activate({ fencing }, { signal })
    activated?.catch(() => {}) // awaited below
    await using unplugged = new AsyncDisposableStack()
    const disk = unplugged.use(await this.#attach(gate, away ? { away } : {}))
    const early = await this.#earlyBoot.take(disk)
    const proxy = early?.proxy ?? parts.use(new DiskProxy(this.#machines.firmware))
    unplugged.move()
    const kept = this.#keepAttached(disk, proxy, gate)
    parts.defer(() => kept)
    parts.use(early)
    // The guard would kill a QEMU whose first deadline has passed.
    await gate.untilOpen()
    const exported = { socketFd: proxy.fd, exportName: disk.exportName }
    const machine =
      early?.machine ?? parts.use(this.#machines.createUnreplicated(exported, pauseLeadMsOf(ttlMs)))
    this.#machine = machine
    if (this.#heirs) machine.setHeirs(this.#heirs)
    machine.bind(lease)
    await Promise.all([early?.started ?? machine.start(), activated])
    signal.throwIfAborted()
    this.#listenTo(machine, lease, gate, early?.takeOutput())
    const { balloon } = machine
    if (balloon) await this.#deps.beforeBoot?.(balloon, signal)
    port?.open()
    early?.proxy.stopWithholding()
    // For a guest that runs already, this only checks that it still does.
    await machine.cont()
    this.#memory = balloon && {
      balloon,
      inSync: () => [],
      vcpuMs: () => machine.vcpuMs?.() ?? 0,
      limit: ({ isPaused }) => this.#setOverLimit(machine, isPaused),
    }
    port?.receive((frames) => {
      this.#examine('in', frames)
      machine.deliver(frames)
    })
    const { pid, accelerator, vcpuThreads } = machine
    this.emit('machine', { pid, accelerator, vcpuThreads })
    this.#say(RUNS)
    this.#record()
  }

  /** Attaches the disk. An attempt that an overdue lease has spoilt is repeated after a renewal. */
  async #attach(gate: LeaseGate, request: Omit<DiskRequest, 'signal'>): Promise<AttachedDisk> {
    for (;;) {
      await gate.untilOpen()
      const signal = AbortSignal.any([this.#ending.signal, gate.overdue])
      try {
        return await this.#deps.attachDisk({ ...request, signal })
      } catch (error) {
        if (!signal.aborted && gate.isOpen()) throw error
      }
    }
  }

  /**
   * Keeps the disk attached until the host ends. After a reconnect the guest continues only if the
   * disk still has every acknowledged write. While the lease is overdue the disk is given up, since
   * another host may have got the lease and need it.
   */
  async #keepAttached(first: AttachedDisk, proxy: DiskProxy, gate: LeaseGate): Promise<void> {
    const { signal } = this.#ending
    try {
      for (let disk = first; ;) {
        proxy.plugIn(disk.socketPath, gate)
        await unlessAborted(disk.lost, AbortSignal.any([signal, gate.overdue])).catch(() => {})
        proxy.unplug()
        await disk[Symbol.asyncDispose]()
        if (signal.aborted) return
        this.#say('runs it, and waits for its disk')
        disk = await this.#attach(gate, { resume: first.continuity })
        this.#say(RUNS)
      }
    } catch (cause) {
      this.#finish(new DiskError(`the guest boots again: ${messageOf(cause)}`, { cause }))
    }
  }

  #listenTo(
    machine: UnreplicatedMachine,
    lease: HeldLease,
    gate: LeaseGate,
    held?: HeldOutput,
  ): void {
    const { port, clock } = this.#deps
    const { signal } = this.#ending
    const send = (frames: Uint8Array): void =>
      gate.offer(() => {
        port?.send(frames)
        this.#examine('out', frames)
      })
    listen<MachineEvents>(machine, signal, {
      frames: ({ frames }) => send(frames),
      unplugged: ({ reason }) => this.#lines.say(`the guest has no network any more: ${reason}`),
    })
    port?.addEventListener('fenced', () => this.#loseLease(), { signal })
    const emit = this.emit.bind(this)
    watchFaults({ machine, clock, signal, emit, found: (_, reason) => this.#finish(reason) })
    const print = (lines: readonly string[]): void => {
      this.#lastLines = [...this.#lastLines, ...lines].slice(-LAST_LINES_MAX)
      gate.offer(() => this.emit('output', { lines }))
    }
    for (const frames of held?.frames ?? []) send(frames)
    if (held?.lines.length) print(held.lines)
    machine.addEventListener('console', ({ detail: { lines } }) => print(lines))
    machine.addEventListener('reset', () => this.emit('reset', {}))
    machine.addEventListener('paused', () => void this.#retryDisk(machine))
    machine.addEventListener('shutdown', () => void this.#poweredOff())
    machine.addEventListener('exited', ({ detail }) => {
      const how = `QEMU ended: ${detail.reason}`
      if (gate.isOpen()) return this.#finish(new GuestEndedError(how))
      const late = `lease ${lease.epoch} on ${this.#config.vm} is late`
      this.#finish(new VmLeaseLostError(`${late}, and the guest could not be kept paused: ${how}`))
    })
  }

  #examine(direction: 'in' | 'out', frames: Uint8Array): void {
    for (const milestone of this.#traffic.examine(direction, frames)) {
      this.emit('traffic', { milestone })
    }
  }

  #say(text: string): void {
    this.#status = text
    if (this.#gate?.isOpen() !== false) this.#lines.say(text)
  }

  #showLease(isInTime: boolean): void {
    const hasGuest = this.#machine !== undefined
    if (hasGuest) this.emit('lease-pause', { isPaused: !isInTime })
    this.#lines.say(
      isInTime ? this.#status : `${hasGuest ? 'the guest is paused' : 'waits'}: ${LATE}`,
    )
  }

  #setOverLimit(machine: UnreplicatedMachine, isOver: boolean): void {
    if (isOver === this.#isOverLimit) return
    this.#isOverLimit = isOver
    machine.setPaused(isOver).catch(() => {}) // It has ended, which its own event reports.
  }

  /** A guest that is over its limit retries when it is resumed. */
  async #retryDisk(machine: UnreplicatedMachine): Promise<void> {
    if (this.#isOverLimit) return
    this.#say('the guest is halted until its disk answers without an error')
    await pause(RETRY_MS, this.#ending.signal, this.#deps.clock)
    if (this.#ending.signal.aborted) return
    this.#say(RUNS)
    if (this.#isOverLimit) return
    await machine.retryDisk().catch((error: unknown) => this.#finish(errorOf(error)))
  }

  async #poweredOff(): Promise<void> {
    if (this.#handingOver) return this.#handingOver.abort()
    // The shutdown event and the console use different sockets. Two turns drain the console.
    for (let turn = 0; turn < 2; turn++) await nextTurn()
    const lastLines = lastLinesOf(this.#lastLines)
    await this.#leave({ state: 'stopped', lastLines }, 'the guest has shut down')
  }

  /** Updates the record and then stops. The guard releases the lease as soon as QEMU is dead. */
  async #leave(finalRecord: Partial<VmRecord>, why: string): Promise<void> {
    this.#finalRecord = { ...this.#finalRecord, ...finalRecord }
    this.#record()
    await this.#recorded
    this.#finish(new GuestEndedError(why))
    await this.#ran
  }

  #record(): void {
    const { signal } = this.#ending
    const lease = this.#lease
    this.#recorded = this.#recorded.then(async () => {
      while (lease && !signal.aborted) {
        const [inSync, runner] = [this.#standbys, this.#config.self]
        const noted = this.#takenOverAt !== undefined && { takenOverAt: this.#takenOverAt }
        const own = { inSync, runner, ...noted, ...this.#finalRecord }
        const record = encodeVmRecord({ state: 'running', ...own })
        try {
          await lease.update(record, { signal })
          return this.emit('in-sync', { members: inSync })
        } catch {
          // The lease server is unavailable. If that lasts, the guest is paused.
          await pause(UPDATE_RETRY_MS, signal, this.#deps.clock)
        }
      }
    })
  }

  #loseLease(): void {
    const text = `lease ${this.#lease?.epoch} on ${this.#config.vm} is lost: the guest was stopped`
    this.#finish(new VmLeaseLostError(text, { cause: this.#lease?.lost.reason }))
  }

  /** Ends this host. Only the first reason is kept. */
  #finish(reason: Error | undefined): void {
    this.#ending.abort(reason)
    this.#end.resolve(reason)
    void this.#earlyBoot[Symbol.asyncDispose]()
    void this.#machine?.stop() // also a machine that is still starting
  }
}
