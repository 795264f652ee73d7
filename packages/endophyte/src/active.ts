import type { BulkChannelProvider, Clock, MonotonicMs, NodeId, VmPort } from '@mycelium/interface'
import { errorOf, messageOf } from '@mycelium/interface/errors'
import type { HeldLease } from '@mycelium/lease'
import type { RamPrimary } from '@mycelium/ram'
import { readBootId } from '@mycelium/storage'
import { GUARD_LEAD_MS, PROTECTED_CHECKS_MIN, SAVE_MS_MAX } from './constants.ts'
import { decodeVmRecord, type VmDeparture } from './core/vm-record.ts'
import type { DiskSource } from './disk/disk-source.ts'
import { CheckpointLoop, type FinalCheckpoint } from './checkpoint-loop.ts'
import { DiskError, GuestEndedError, QmpLostError, VmLeaseLostError } from './errors.ts'
import { giveBack, handOver } from './give-back.ts'
import type {
  EndophyteEvents,
  EndophyteStats,
  MachineFault,
  VmConfig,
  WatchPeer,
} from './host-types.ts'
import type { Machine } from './machine.ts'
import { OutputCommit } from './output-commit.ts'
import { forwardFrames } from './forward-frames.ts'
import { sleep } from './sleep.ts'
import { StandbyLinks } from './standby-links.ts'
import type { TakenOver } from './standby.ts'
import { startPrimary } from './start-primary.ts'
import { StatusLines } from './status-lines.ts'
import { describeTracker } from './tiers.ts'
import { watchFaults } from './watch-faults.ts'

export interface ActiveDeps {
  readonly machine: Machine
  readonly lease: HeldLease
  readonly channels: BulkChannelProvider
  readonly clock: Clock
  /** The guest's network port, already activated for this lease. */
  readonly port?: VmPort | undefined
  readonly watchPeer?: WatchPeer | undefined
  emit<Name extends keyof EndophyteEvents>(name: Name, detail: EndophyteEvents[Name]): void
}

/**
 * The active role: runs the guest, replicates it to the standbys, and decides when it must stop.
 */
export class ActiveVm {
  readonly #deps: ActiveDeps
  readonly #config: VmConfig
  readonly #lines: StatusLines
  readonly #commit: OutputCommit
  /** The sending side of memory replication. It is set by `start` at the latest. */
  #primary: RamPrimary | undefined
  readonly #end = Promise.withResolvers<Error | undefined>()
  readonly #stopping = new AbortController()
  readonly #standbys: StandbyLinks
  /** The sending side of disk replication. It is set by `start` if the guest has a disk. */
  #disk: DiskSource | undefined
  readonly #epochs: CheckpointLoop
  /** Resolves when starting has ended. Never rejects. */
  #started: Promise<void> = Promise.resolve()
  #isDeposed = false
  #closing: Promise<unknown> = Promise.resolve()
  #hasLeft = false
  #kept: FinalCheckpoint | undefined
  #isShuttingDown = false
  /** How many consecutive checks found the disk's files missing while a standby was in sync. */
  #protectedChecks = 0
  /** Where and when the guest was paused, if it was migrated here. */
  readonly #departure: VmDeparture | undefined
  /** True if standbys have the checkpoint with which the guest migrated here. */
  readonly #hasKeptStandbys: boolean
  /** Resolves when the checkpoint loop has ended. Never rejects. */
  #loop: Promise<void> = Promise.resolve()

  constructor(deps: ActiveDeps, config: VmConfig, { record, continuation }: TakenOver) {
    this.#deps = deps
    this.#primary = continuation?.primary
    const kept = continuation?.standbys.filter((id) => config.peers.includes(id)) ?? []
    this.#hasKeptStandbys = kept.length > 0
    this.#departure = decodeVmRecord(record).departure
    this.#config = config
    const { machine, clock, lease, emit } = deps
    const { signal } = this.#stopping
    this.#lines = new StatusLines((text) => emit('status', { text }))
    this.#commit = new OutputCommit(
      {
        lease,
        clock,
        unprotected: config.unprotected ?? 'continue',
        lines: this.#lines,
        signal,
        port: deps.port,
        emit,
        waiting: () => this.#epochs.wake(),
        unsettled: () => this.#disk?.unsettled,
        blocked: () => this.#standbys.detachAll(),
        stopped: () => {
          // The lease record says `stopped`, so no standby restarts the guest from a checkpoint.
          this.#finish(new GuestEndedError('the guest has shut down'))
        },
      },
      record,
      kept,
    )
    this.#epochs = new CheckpointLoop(
      { machine, clock, commit: this.#commit, lines: this.#lines, signal, emit },
      config,
    )
    const changed = (): void => this.#epochs.wake()
    const shared = { commit: this.#commit, lines: this.#lines, signal }
    this.#standbys = new StandbyLinks({ ...deps, ...shared, changed }, config, kept)
  }

  /** Resolves when the VM no longer runs here, with the reason, or undefined after `stop`. */
  get ended(): Promise<Error | undefined> {
    return this.#end.promise
  }

  /** Resumes the guest and starts replicating it. If this rejects, everything has been stopped. */
  async start(): Promise<void> {
    const started = this.#start()
    this.#started = started.catch(() => {})
    try {
      await started
    } catch (error) {
      // A host that was deposed meanwhile keeps the guest, and `ended` reports that.
      if (this.#isDeposed) return
      this.#finish(errorOf(error))
      await this.stop()
      throw error
    }
  }

  async #start(): Promise<void> {
    this.#listenToMachine()
    const { machine, lease, port, clock } = this.#deps
    const { signal } = this.#stopping
    const loseLease = (): void => this.#deposed()
    const send = (frames: Uint8Array): void => {
      this.#epochs.carried(frames)
      this.#commit.send(frames)
    }
    forwardFrames({
      machine,
      port,
      commit: { send },
      lines: this.#lines,
      signal,
      fenced: loseLease,
    })
    if (lease.lost.aborted) loseLease()
    lease.lost.addEventListener('abort', loseLease, { signal })
    this.#disk = machine.disk?.use(lease.epoch, this.#commit, {
      failed: (cause) => this.#diskFailed(cause),
      broken: (cause) => this.#endByDisk(cause),
    })
    if (this.#hasKeptStandbys) this.#disk?.beginContinuation()
    watchFaults({ ...this.#deps, signal, found: (fault, reason) => this.#faulted(fault, reason) })
    await machine.cont()
    this.#emitMoved(clock.now())
    // The record is updated only once the guest runs. Until then other hosts may resume it.
    this.#commit.protect({ type: 'begin' })
    port?.receive((frames) => {
      this.#epochs.carried(frames)
      machine.deliver(frames)
    })
    const primary =
      this.#primary ??
      (await startPrimary(this.#deps, this.#config, { fencing: lease.epoch, signal }))
    this.#primary = primary
    this.#deps.emit('tracker', primary.tracker)
    const tracking = describeTracker(primary.tracker, machine.pid)
    if (tracking !== undefined) this.#lines.say(tracking)
    this.#loop = this.#replicate(primary).catch((error: unknown) => {
      // If QEMU is gone, its exit event gives the better reason.
      if (!(error instanceof QmpLostError)) this.#fail(error)
    })
  }

  async #replicate(primary: RamPrimary): Promise<void> {
    await this.#standbys.start(primary, this.#disk)
    await this.#epochs.run(primary, this.#disk)
  }

  #emitMoved(at: MonotonicMs): void {
    const { node, stoppedAt, bootId } = this.#departure ?? {}
    if (node === undefined || stoppedAt === undefined || node === this.#config.self) return
    const blackout = bootId === readBootId() ? { blackoutMs: at - stoppedAt } : {}
    this.#deps.emit('moved', { from: node, ...blackout })
  }

  #listenToMachine(): void {
    const { machine, clock } = this.#deps
    const { signal } = this.#stopping
    machine.addEventListener(
      'console',
      ({ detail }) => {
        const { lines } = detail
        this.#deps.emit('console', { lines, at: clock.now() })
        this.#commit.print(lines)
      },
      { signal },
    )
    machine.addEventListener(
      'paused',
      () => {
        this.#epochs.pausedByOther()
      },
      { signal },
    )
    machine.addEventListener(
      'resumed',
      () => {
        this.#epochs.continuedByOther()
      },
      { signal },
    )
    machine.addEventListener(
      'reset',
      () => {
        this.#lines.say('the guest restarted')
        this.#deps.emit('reset', {})
      },
      { signal },
    )
    machine.addEventListener('shutdown', () => this.#poweredOff(), { signal })
    machine.addEventListener(
      'exited',
      ({ detail }) => {
        this.#fail(new GuestEndedError(`QEMU ended: ${detail.reason}`))
      },
      { signal },
    )
  }

  /** Handles a disk error. Returns true if a standby takes over, so the guest never sees it. */
  #diskFailed(cause: unknown): boolean {
    if (!this.#isProtected) {
      this.#lines.say(`the disk of the guest fails: ${messageOf(cause)}`, 'disk')
      return false
    }
    this.#endByDisk(cause)
    return true
  }

  #endByDisk(cause: unknown): void {
    const message = messageOf(cause)
    this.#finish(new DiskError(`the disk of the guest fails here: ${message}`, { cause }))
  }

  /**
   * Handles a detected fault. Without a standby the guest keeps running, because its memory or its
   * open disk is the only copy.
   */
  #faulted(fault: MachineFault, reason: Error): void {
    if (fault === 'disk-missing') {
      this.#protectedChecks = this.#isProtected ? this.#protectedChecks + 1 : 0
      if (this.#protectedChecks >= PROTECTED_CHECKS_MIN) this.#finish(reason)
    } else if (this.#isShuttingDown) this.#shutDown(false)
    else if (this.#isProtected) this.#finish(reason)
  }

  /** True if another host could take over. Without a quorum, the record names a lost one too. */
  get #isProtected(): boolean {
    return this.#commit.inSync.some((id) => this.#standbys.hasCheckpoint(id))
  }

  /** Sets the nodes that may be standbys. */
  setPeers(peers: readonly NodeId[]): void {
    this.#standbys.setPeers(peers)
  }

  /** Sets whether even output that the standbys have acknowledged needs a lease in time. */
  setLeaseRequired(isOn: boolean): void {
    this.#commit.isLeaseRequired = isOn
  }

  /** Sends page hashes with each checkpoint for the standbys to compare. This is slow. */
  setHashing(isOn: boolean): void {
    this.#epochs.isHashing = isOn
  }

  whenCommitted(release: () => void): void {
    this.#commit.whenCommitted(release)
  }

  /** The nodes that could take over now. */
  get inSync(): readonly NodeId[] {
    return this.#commit.inSync
  }

  /** Returns replication statistics, or undefined until memory tracking has started. */
  stats(): EndophyteStats | undefined {
    if (this.#primary === undefined) return undefined
    const { epochs, lastEpochBytes, sentBytes, pages, encodedBytes, backlogPages } =
      this.#primary.stats()
    return {
      epochs,
      epochBytes: lastEpochBytes,
      sentBytes,
      pages,
      encodedBytes,
      backlogPages,
      inSync: this.#commit.inSync.filter((id) => !this.#standbys.isAwaited(id)),
      ...this.#epochs.stats(),
    }
  }

  /** Ends the VM permanently. If it has a disk, tries to send a final checkpoint first. */
  async shutDown(): Promise<void> {
    this.#beginShutdown(this.#disk !== undefined)
    await this.ended
  }

  /** A final checkpoint gives the standbys the guest's last writes, so that it can boot there. */
  #poweredOff(): void {
    this.#commit.hasEndedByItself = true
    this.#epochs.poweredOff()
    this.#beginShutdown(this.#disk !== undefined && this.#isProtected)
  }

  #beginShutdown(hasFinalCheckpoint: boolean): void {
    if (this.#isShuttingDown) return
    this.#isShuttingDown = true
    if (!hasFinalCheckpoint) return this.#shutDown(false)
    // A hung QEMU yields no final checkpoint. `#faulted` handles that case.
    this.#epochs.leave().then(
      () => this.#shutDown(true),
      () => this.#shutDown(false), // no standby has the final checkpoint
    )
  }

  /**
   * Records in the lease that the guest has stopped, which ends the VM here. The guest may run
   * until the record is committed, but none of its further output is released.
   */
  #shutDown(isCaptured: boolean): void {
    this.#epochs.shutDown()
    this.#commit.protect({ type: 'shutdown', isCaptured })
  }

  /**
   * True once the guest was handed over. It may still have to resume here: see {@link handOver}.
   */
  get hasLeft(): boolean {
    return this.#hasLeft
  }

  /**
   * The state in which the guest was paused when this host was deposed, if it may still return.
   * It is known once `ended` has resolved.
   */
  get kept(): FinalCheckpoint | undefined {
    return this.#kept
  }

  /**
   * Hands the guest and its lease to a standby. Resolves once the local QEMU is gone, with the
   * final checkpoint, from which the memory left here can be resumed. If this rejects, the guest
   * keeps running.
   */
  async handOver(to: NodeId): Promise<FinalCheckpoint> {
    const { self: node, holderOf = (id) => id } = this.#config
    const bootId = readBootId()
    let last: FinalCheckpoint
    try {
      last = await this.#epochs.leave(to, (stoppedAt) => {
        // The record is updated while the checkpoint is in flight, which adds no downtime.
        const checkpoint = this.#commit.openEpoch - 1
        const departure = { node, to, checkpoint, stoppedAt, bootId }
        this.#commit.protect({ type: 'depart', departure })
      })
      await this.#commit.departed(to)
      this.#stopping.signal.throwIfAborted()
    } catch (error) {
      this.#commit.protect({ type: 'stay' })
      this.#epochs.stay(errorOf(error))
      throw error
    }
    this.#hasLeft = true
    const { lease, clock } = this.#deps
    this.#finish(new GuestEndedError(`the guest was moved to ${to}`), () =>
      // If the outcome of the transfer is unknown, the next attempt to acquire the lease decides.
      handOver(lease, holderOf(to), clock),
    )
    await this.#closing
    return last
  }

  /** Stops the guest here, and releases the lease once QEMU is gone. Idempotent. */
  async stop(): Promise<void> {
    this.#finish(undefined)
    await this.#closing
  }

  /** Handles the loss of the lease. Under one that lasts, the successor may fail before it runs. */
  #deposed(): void {
    const { lease, clock } = this.#deps
    if (lease.lasts !== true || this.#isShuttingDown || this.#stopping.signal.aborted) {
      return this.#finish(this.#leaseLost())
    }
    this.#isDeposed = true
    this.#finish(this.#leaseLost(), async () => {
      const late = new AbortController()
      // A guest whose state cannot be saved ends, as it does under any other lease.
      const saved = this.#save().catch(() => undefined)
      const limit = sleep(clock, SAVE_MS_MAX, late.signal).then(() => undefined)
      this.#kept = await Promise.race([saved, limit])
      late.abort()
    })
  }

  /** Pauses the guest of a host that is ending, and returns what is needed to resume it. */
  async #save(): Promise<FinalCheckpoint> {
    await Promise.resolve() // `start` may be the caller
    await this.#started
    await this.#primary?.stop()
    await this.#loop
    const state = await this.#epochs.saveState()
    await this.#disk?.unsettled
    return { name: { fencing: this.#deps.lease.epoch, counter: this.#commit.openEpoch }, state }
  }

  #leaseLost(): VmLeaseLostError {
    const { lease } = this.#deps
    const text = `lease ${lease.epoch} on ${this.#config.vm} is lost: the guest was stopped`
    return new VmLeaseLostError(text, { cause: lease.lost.reason })
  }

  /**
   * Ends the VM after an error. Near the deadline of a lease that does not last, the guard kills
   * QEMU, so an error at that time is reported as a lost lease.
   */
  #fail(error: unknown): void {
    const { lease, clock } = this.#deps
    const killedAt = lease.lasts === true ? Infinity : lease.validUntil - GUARD_LEAD_MS
    if (lease.lost.aborted || clock.now() >= killedAt) this.#finish(this.#leaseLost())
    else this.#finish(errorOf(error))
  }

  /**
   * Ends the VM here.
   * @param passOn - runs before QEMU ends, to transfer the lease or to save the guest
   */
  #finish(reason: Error | undefined, passOn?: () => Promise<void>): void {
    if (this.#stopping.signal.aborted) return
    this.#stopping.abort(reason)
    this.#closing = Promise.all([
      // Stopping the guest is the most urgent step.
      passOn ? passOn().then(() => this.#endGuest(reason)) : this.#endGuest(reason),
      // This also ends the loop's wait for an acknowledgement, and disconnects the standbys.
      this.#primary?.stop().then(() => this.#loop),
    ])
  }

  async #endGuest(reason: Error | undefined): Promise<void> {
    const { machine, lease, clock } = this.#deps
    await machine.stop()
    await giveBack(lease, clock)
    this.#end.resolve(reason)
  }
}
