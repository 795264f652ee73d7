import type { Duplex } from 'node:stream'
import type { FencingEpoch, NodeId } from '@mycelium/interface'
import { errorOf } from '@mycelium/interface/errors'
import { TypedTarget } from '@mycelium/interface/events'
import type { Region } from '@mycelium/ram'
import { ActiveVm } from './active/active.ts'
import { StandbyVm, type TakenOver } from './standby/standby.ts'
import { holdsAll, type LastLease } from './core/disk/disk-state.ts'
import { bootRecords, isLasting } from './core/lease/lease-request.ts'
import type { QemuRole } from './core/qemu/qemu-machine.ts'
import { decodeVmRecord, encodeVmRecord } from './core/vm-record.ts'
import type { FinalCheckpoint } from './checkpoint/checkpoint-loop.ts'
import type { DiskScrubResult } from './disk/disk-scrub.ts'
import type { DiskSnapshots } from './disk/disk-snapshots.ts'
import { GuestEndedError, NotInSyncError, NotMovedError } from './errors.ts'
import { releaseLease } from './lease/release-lease.ts'
import type {
  ActiveMemory,
  EndophyteEvents,
  EndophyteHost,
  EndophyteHostDeps,
  EndophyteStats,
  HandOverOptions,
  StartOptions,
  VmConfig,
} from './host-types.ts'
import type { Heirs, Machine } from './machine/machine.ts'
import { regain } from './active/regain.ts'

/** The host's dependencies without the machine, which a factory supplies. */
export type VmHostDeps = Omit<EndophyteHostDeps, 'machine'>

/** Creates a machine over `region`, or over new memory. A `try` machine does not own the memory. */
export type CreateMachine = (role: QemuRole, region?: Region) => Machine

/** One VM on one host. It starts the active or the standby role, and switches between them. */
export class VmHost extends TypedTarget<EndophyteEvents> implements EndophyteHost {
  readonly #deps: VmHostDeps
  #config: VmConfig
  readonly #createMachine: CreateMachine
  readonly #end = Promise.withResolvers<Error | undefined>()
  readonly #stopping = new AbortController()
  /** These two resolve when starting and switching roles have ended. They never reject. */
  #begun: Promise<void> | undefined
  #continued: Promise<void> = Promise.resolve()
  #machine: Machine | undefined
  #active: ActiveVm | undefined
  #standby: StandbyVm | undefined
  #peers: readonly NodeId[]
  #isHashing = false
  #isLeaseRequired = false
  /** The leases under which the guest has run here. */
  readonly #epochs: FencingEpoch[] = []
  #heirs: Heirs | undefined

  constructor(deps: VmHostDeps, config: VmConfig, createMachine: CreateMachine) {
    super()
    this.#deps = deps
    this.#createMachine = createMachine
    this.#config = config
    this.#peers = config.peers
  }

  get ended(): Promise<Error | undefined> {
    return this.#end.promise
  }

  async startActive(options: StartOptions = {}): Promise<void> {
    await this.#begin(() => this.#startActive(options))
  }

  async startStandby(): Promise<void> {
    await this.#begin(() => this.#startStandby())
  }

  async startBackup(): Promise<void> {
    await this.startStandby()
  }

  async #begin(start: () => Promise<void>): Promise<void> {
    this.#stopping.signal.throwIfAborted()
    if (this.#begun !== undefined) throw new TypeError('a host is started once')
    const started = start()
    this.#begun = started.catch(() => {})
    await started
  }

  async #startActive(options: StartOptions): Promise<void> {
    const { fromDisk = false, after, isNew, beforeStart, beforeBoot } = options
    const { leases, clock } = this.#deps
    const { vm, ttlMs } = this.#config
    const { signal } = this.#stopping
    const view = await leases.read(vm, { signal })
    const last = view.record.length > 0 ? decodeVmRecord(view.record) : undefined
    if (after !== undefined && view.epoch !== after) {
      throw new NotInSyncError(
        `${vm} was to start after lease epoch ${after}, and had ${view.epoch}`,
      )
    }
    // The standbys have the guest's memory, which a fresh boot would discard.
    if (last?.state === 'running' && !fromDisk) {
      throw new NotInSyncError(
        `${vm} is running or has failed under lease epoch ${view.epoch}: a fresh ` +
          'boot would discard its memory',
      )
    }
    const machine = this.#makeMachine('run')
    const before = isNew === true ? undefined : last
    await this.#openDisk(machine, before && { epoch: view.epoch, record: before }, isNew)
    const lasts = isLasting(this.#config)
    const { requested, initial } = bootRecords(this.#config, machine.disk !== undefined)
    const record = encodeVmRecord(requested)
    const lease = await leases.acquire(
      vm,
      // The previous hosts may have failed only just now, so wait for their lease to expire.
      { ttlMs, record, expectVersion: view.version, wait: fromDisk, lasts },
      { signal },
    )
    this.emit('lease', { epoch: lease.epoch, at: clock.now() })
    try {
      const waiting = AbortSignal.any([signal, lease.lost])
      await beforeStart?.(waiting)
      signal.throwIfAborted()
      machine.bind(lease)
      await machine.start()
      this.#emitMachine(machine)
      if (machine.balloon) await beforeBoot?.(machine.balloon, waiting)
      await this.#deps.port?.activate({ fencing: lease.epoch }, { signal })
      await this.#activate({ lease, record: encodeVmRecord(initial) })
    } catch (error) {
      await machine.stop()
      await releaseLease(lease, clock)
      throw error
    }
  }

  #makeMachine(role: QemuRole, region?: Region): Machine {
    const machine = this.#createMachine(role, region)
    this.#machine = machine
    if (this.#heirs) machine.setHeirs(this.#heirs)
    return machine
  }

  /** @param last - the VM's last lease. Undefined if it never ran, or the lease store forgot it. */
  async #openDisk({ disk }: Machine, last: LastLease | undefined, isNew: boolean | undefined) {
    const { vm, self } = this.#config
    if (disk === undefined) {
      if (last?.record.state !== 'running') return
      throw new NotInSyncError(`${vm} has no disk to start from, and its memory is lost`)
    }
    await disk.open()
    if (last === undefined && isNew !== false) return await disk.make()
    if (last ? !holdsAll(disk.state, last, self) : disk.state.kind === 'incomplete') {
      throw new NotInSyncError(`${self} lacks some of what ${vm} wrote to its disk`)
    }
  }

  #emitMachine({ pid, accelerator, vcpuThreads }: Machine): void {
    this.emit('machine', { pid, accelerator, vcpuThreads })
  }

  /** @param region - the memory in which the guest has run here: see {@link StandbyVm.start} */
  async #startStandby(region?: Region, kept?: Promise<FinalCheckpoint>): Promise<void> {
    const machine = this.#makeMachine('wait', region)
    this.#stopping.signal.throwIfAborted()
    const emit = this.emit.bind(this)
    const createTrial = (): Machine => this.#createMachine('try', machine.region)
    const deps = { ...this.#deps, machine, createTrial, emit }
    const standby = new StandbyVm(deps, this.#config)
    this.#standby = standby
    standby.setLeaseRequired(this.#isLeaseRequired)
    await standby.start(kept)
    this.#emitMachine(machine)
    this.#continued = this.#awaitTakeover(standby)
  }

  setPeers(peers: readonly NodeId[]): void {
    this.#peers = peers
    this.#active?.setPeers(peers)
  }

  setHeirs(heirs: Heirs): void {
    this.#heirs = heirs
    this.#machine?.setHeirs(heirs)
  }

  snapshots(): DiskSnapshots | undefined {
    return this.#machine?.disk?.snapshots
  }

  scrubDisk({ signal }: { readonly signal: AbortSignal }): Promise<DiskScrubResult> | undefined {
    return this.#active?.scrubDisk(signal)
  }

  memory(): ActiveMemory | undefined {
    const [active, machine] = [this.#active, this.#machine]
    if (active === undefined || machine?.balloon === undefined) return undefined
    return {
      balloon: machine.balloon,
      inSync: () => active.inSync,
      vcpuMs: () => machine.vcpuMs?.() ?? 0,
      limit: (limits) => active.limitMemory(limits),
    }
  }

  stats(): EndophyteStats | undefined {
    return this.#active?.stats()
  }

  setHashing(isOn: boolean): void {
    this.#isHashing = isOn
    this.#active?.setHashing(isOn)
  }

  setMaxDelay(maxDelayMs: number | undefined): void {
    const { maxDelayMs: _, ...config } = this.#config
    this.#config = { ...config, ...(maxDelayMs !== undefined && { maxDelayMs }) }
    this.#active?.setMaxDelay(maxDelayMs)
  }

  setLeaseRequired(isOn: boolean): void {
    this.#isLeaseRequired = isOn
    this.#active?.setLeaseRequired(isOn)
    this.#standby?.setLeaseRequired(isOn)
  }

  reportStall(ms: number): void {
    this.#standby?.reportStall(ms)
  }

  openScreen(): Promise<Duplex> | undefined {
    const active = this.#active
    return active && this.#machine?.openScreen?.((release) => active.whenCommitted(release))
  }

  pressPowerButton(): void {
    if (this.#active === undefined) return
    this.#machine?.pressPowerButton().catch(() => {}) // the guest has ended
  }

  async shutDown(): Promise<void> {
    const active = this.#active
    await active?.shutDown()
    // A guest that was handed over or kept meanwhile could otherwise still return to this host.
    if (active === undefined || active.hasLeft || active.kept) await this.stop()
  }

  async handOver(to: NodeId, { isStaying = false }: HandOverOptions = {}): Promise<void> {
    if (this.#active?.inSync.includes(to) !== true) {
      throw new NotInSyncError(`${to} is not an in-sync standby of ${this.#config.vm}`)
    }
    const last = await this.#active.handOver(to, isStaying)
    const isBack = await this.#keepPaused(last, new GuestEndedError(`the guest was moved to ${to}`))
    if (isBack) throw new NotMovedError(`${to} did not resume the guest`)
  }

  /**
   * Keeps a paused guest until it runs elsewhere, and then ends this host with `reason`, unless
   * it stays as a standby.
   * @returns true if the guest had to resume here instead
   */
  async #keepPaused(last: FinalCheckpoint, reason: Error | undefined): Promise<boolean> {
    this.#active = undefined
    const followed = this.#awaitSuccessor(last, reason)
    this.#continued = followed.then(
      () => {},
      () => {},
    )
    return await followed
  }

  async #awaitSuccessor(last: FinalCheckpoint, reason: Error | undefined): Promise<boolean> {
    const { name: from, state } = last
    const { clock, port } = this.#deps
    const { signal } = this.#stopping
    const regaining = regain(this.#deps, this.#config, { epochs: this.#epochs, signal })
    const failure = last.base && (await this.#stayAsStandby(last, regaining))
    if (last.base && !failure) return false
    const before = this.#machine
    const regained = await regaining.catch((error: unknown) => {
      this.#settle(errorOf(error))
      throw error
    })
    if (regained === undefined || before === undefined) {
      this.#settle(failure ?? reason)
      return false
    }
    const { lease } = regained
    this.emit('lease', { epoch: lease.epoch, at: clock.now() })
    await this.#resume(regained, async () => {
      const machine = this.#makeMachine('wait', await before.leaveRegion())
      signal.throwIfAborted()
      await machine.start()
      this.#emitMachine(machine)
      machine.bind(lease)
      await Promise.all([
        machine.load(state.head, state.tail, state.memory),
        port?.activate({ fencing: lease.epoch, from }, { signal }),
      ])
    })
    return true
  }

  /**
   * Goes on as a standby from the final checkpoint, once the guest runs elsewhere. The waiting QEMU
   * starts meanwhile, because the guest's output waits for this host.
   *
   * @returns why it is no standby, if it is none
   */
  async #stayAsStandby(
    last: FinalCheckpoint,
    regaining: Promise<TakenOver | undefined>,
  ): Promise<Error | undefined> {
    const kept = regaining.then((regained) => {
      this.#stopping.signal.throwIfAborted()
      if (regained) throw new NotMovedError('the guest returns to this host')
      this.#epochs.length = 0
      this.#deps.port?.deactivate?.()
      this.emit('stayed', {})
      return last
    })
    kept.catch(() => {}) // the standby may fail before it asks
    try {
      // A standby that took over here earlier still watches the lease.
      await this.#standby?.stop()
      await this.#startStandby(await this.#machine?.leaveRegion(), kept)
      return undefined
    } catch (error) {
      await this.#standby?.stop()
      return errorOf(error)
    }
  }

  async stop(): Promise<void> {
    this.#stopping.abort(new GuestEndedError('the host was stopped'))
    await this.#active?.stop()
    await this.#standby?.stop()
    // This makes a start that is still in progress fail.
    await this.#machine?.stop()
    await this.#begun
    await this.#continued
    await this.#machine?.[Symbol.asyncDispose]()
    this.#end.resolve(undefined)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  /** Waits for the standby's outcome, and becomes the active host after a takeover. */
  async #awaitTakeover(standby: StandbyVm): Promise<void> {
    const outcome = await standby.outcome
    if (outcome instanceof Error) {
      await standby.stop()
      this.#settle(outcome)
      return
    }
    await this.#resume(outcome)
    await standby.unmap()
  }

  /** Resumes the guest here. Never rejects: on failure this host ends. */
  async #resume(taken: TakenOver, prepare?: () => Promise<void>): Promise<void> {
    try {
      await prepare?.()
      await this.#activate(taken)
    } catch (error) {
      await this.#machine?.stop()
      await taken.continuation?.primary.stop()
      await releaseLease(taken.lease, this.#deps.clock)
      this.#settle(errorOf(error))
    }
  }

  /** Starts the active role. The guest must be ready to run, and this host must hold the lease. */
  async #activate(taken: TakenOver): Promise<void> {
    const { lease } = taken
    this.#stopping.signal.throwIfAborted()
    const machine = this.#machine
    if (machine === undefined) throw new TypeError('there is no machine')
    this.#epochs.push(lease.epoch)
    const emit = this.emit.bind(this)
    const active = new ActiveVm(
      { ...this.#deps, machine, lease, emit },
      { ...this.#config, peers: this.#peers },
      taken,
    )
    this.#active = active
    active.setHashing(this.#isHashing)
    active.setLeaseRequired(this.#isLeaseRequired)
    void active.ended.then((reason) => {
      const { kept } = active
      if (kept && !this.#stopping.signal.aborted) {
        this.emit('status', {
          text: 'the lease is lost: the guest is paused until it runs elsewhere',
        })
        this.#keepPaused(kept, reason).catch(() => {}) // `ended` reports the error
      }
      // After a handover, `#awaitSuccessor` decides how this host ends.
      else if (!active.hasLeft) this.#settle(reason)
    })
    await active.start()
  }

  /** Resolves `ended`, except during `stop`, which is then the real cause. */
  #settle(reason: Error | undefined): void {
    if (!this.#stopping.signal.aborted) this.#end.resolve(reason)
  }
}
