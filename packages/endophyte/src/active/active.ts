import type { BulkChannelProvider, Clock, MonotonicMs, NodeId, VmPort } from '@mycelium/interface'
import { errorOf, messageOf } from '@mycelium/interface/errors'
import { settleWithin } from '@mycelium/interface/system'
import type { HeldLease } from '@mycelium/lease'
import type { RamPrimary } from '@mycelium/ram'
import { readBootId } from '@mycelium/storage'
import { ActiveStalls } from './active-stalls.ts'
import { KILL_MS_MAX, SAVE_MS_MAX } from '../constants.ts'
import type { ActiveEffect, ActiveInput, EndEffect } from '../core/active/active-steps.ts'
import { ActiveCore } from '../core/active/active.ts'
import { decodeVmRecord, type VmDeparture } from '../core/vm-record.ts'
import type { DiskScrubResult } from '../disk/disk-scrub.ts'
import type { DiskSource } from '../disk/disk-source.ts'
import { CheckpointLoop, type FinalCheckpoint } from '../checkpoint/checkpoint-loop.ts'
import { DiskError, GuestEndedError, QmpLostError } from '../errors.ts'
import { releaseLease, transferLease } from '../lease/release-lease.ts'
import type {
  EndophyteEvents,
  EndophyteStats,
  MemoryLimits,
  VmConfig,
  WatchPeer,
} from '../host-types.ts'
import type { Machine, MachineEvents } from '../machine/machine.ts'
import { OutputCommit } from '../checkpoint/output-commit.ts'
import { StandbyLinks } from './standby-links.ts'
import type { TakenOver } from '../standby/standby.ts'
import { startPrimary } from '../checkpoint/start-primary.ts'
import { StatusLines } from '../status-lines.ts'
import { describeTracker } from '../checkpoint/tracker-tiers.ts'
import { watchFaults } from '../watch-faults.ts'
import { listen } from '../listen.ts'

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
 * The active role: runs the guest, and replicates it to the standbys. This is the I/O shell around
 * {@link ActiveCore}.
 */
export class ActiveVm {
  readonly #deps: ActiveDeps
  readonly #config: VmConfig
  readonly #core: ActiveCore
  readonly #lines: StatusLines
  readonly #commit: OutputCommit
  /** The sending side of memory replication. It is set by `start` at the latest. */
  #primary: RamPrimary | undefined
  readonly #end = Promise.withResolvers<Error | undefined>()
  readonly #stopping = new AbortController()
  readonly #standbys: StandbyLinks
  readonly #stalls: ActiveStalls
  /** The sending side of disk replication. It is set by `start` if the guest has a disk. */
  #disk: DiskSource | undefined
  readonly #checkpoints: CheckpointLoop
  /** Resolves when starting has ended. Never rejects. */
  #started: Promise<void> = Promise.resolve()
  #closing: Promise<unknown> = Promise.resolve()
  #kept: FinalCheckpoint | undefined
  /** Settles when the core has handed the guest over, or has cancelled the move. */
  #moved: PromiseWithResolvers<void> | undefined
  #cancelTick: (() => void) | undefined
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
    this.#core = new ActiveCore(config.vm)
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
        waiting: () => {
          this.#checkpoints.wake()
          this.#stalls.review()
        },
        unsettled: () => this.#disk?.unsettled,
        blocked: (standbys) => this.#standbys.detach(standbys),
        leaseChanged: (isInTime) => this.#standbys.leaseChanged(isInTime),
        confirmed: (channels) => this.#standbys.confirmed(channels),
        updated: () => {
          this.#step({ type: 'tick' })
          this.#stalls.updated()
        },
        stopped: () => this.#step({ type: 'stopped' }),
      },
      record,
      kept,
    )
    const shared = { ...deps, commit: this.#commit, lines: this.#lines, signal }
    const sendingChanged = (): void => this.#stalls.review()
    this.#checkpoints = new CheckpointLoop({ ...shared, sendingChanged }, config)
    const changed = (): void => this.#checkpoints.wake()
    const isSending = (): boolean => this.#checkpoints.isSending
    const isExcluded = (peer: NodeId): boolean => this.#stalls.isExcluded(peer)
    const timedOut = (peer: NodeId): void => this.#stalls.timedOut(peer)
    const links = { hasDisk: machine.disk !== undefined, isSending, isExcluded, timedOut, changed }
    this.#standbys = new StandbyLinks({ ...shared, ...links }, config, kept)
    const stalls = { standbys: this.#standbys, requests: machine.disk?.requests, isSending }
    const leave = (): void => this.#step({ type: 'disk-hung' })
    this.#stalls = new ActiveStalls({ ...shared, ...stalls, handOver: leave }, config)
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
      if (this.#core.state === 'deposed') return
      this.#step({ type: 'end', reason: errorOf(error) })
      await this.stop()
      throw error
    }
  }

  async #start(): Promise<void> {
    this.#listenToMachine()
    const { machine, lease, port, clock } = this.#deps
    const { signal } = this.#stopping
    const loseLease = (): void => this.#step({ type: 'lease-lost' })
    port?.addEventListener('fenced', loseLease, { signal })
    if (lease.lost.aborted) loseLease()
    lease.lost.addEventListener('abort', loseLease, { signal })
    this.#disk = machine.disk?.use(
      lease.epoch,
      this.#commit,
      {
        failed: (cause) => this.#diskFailed(cause),
        broken: (cause) => this.#step({ type: 'disk-broken', cause }),
        budget: this.#checkpoints.budget,
      },
      { region: machine.region, clock },
    )
    if (this.#hasKeptStandbys) this.#disk?.beginContinuation()
    watchFaults({ ...this.#deps, signal, found: (type, error) => this.#step({ type, error }) })
    await machine.cont()
    this.#emitMoved(clock.now())
    // The record is updated only once the guest runs. Until then other hosts may resume it.
    this.#commit.protect({ type: 'begin' })
    port?.receive((frames) => this.#checkpoints.receive(frames))
    const primary =
      this.#primary ??
      (await startPrimary(this.#deps, this.#config, { fencing: lease.epoch, signal }))
    this.#primary = primary
    this.#deps.emit('tracker', primary.tracker)
    const tracking = describeTracker(primary.tracker, machine.pid)
    if (tracking !== undefined) this.#lines.say(tracking)
    this.#loop = this.#replicate(primary).catch((error: unknown) => {
      // If QEMU is gone, its exit event gives the better reason.
      if (!(error instanceof QmpLostError)) this.#step({ type: 'failed', error: errorOf(error) })
    })
  }

  async #replicate(primary: RamPrimary): Promise<void> {
    await this.#standbys.start(primary, this.#disk)
    await this.#checkpoints.run(primary, this.#disk)
  }

  #emitMoved(at: MonotonicMs): void {
    const { node, stoppedAt, bootId } = this.#departure ?? {}
    if (node === undefined || stoppedAt === undefined || node === this.#config.self) return
    const blackout = bootId === readBootId() ? { blackoutMs: at - stoppedAt } : {}
    this.#deps.emit('moved', { from: node, ...blackout })
  }

  #listenToMachine(): void {
    const { machine, clock, emit } = this.#deps
    const { signal } = this.#stopping
    listen<MachineEvents>(machine, signal, {
      console: ({ lines }) => {
        emit('console', { lines, at: clock.now() })
        this.#commit.print(lines)
      },
      frames: ({ frames }) => {
        this.#checkpoints.sent(frames)
        this.#commit.send(frames)
      },
      unplugged: ({ reason }) => this.#lines.say(`the guest has no network any more: ${reason}`),
      paused: () => this.#checkpoints.pausedByOther(),
      resumed: () => this.#checkpoints.continuedByOther(),
      reset: () => {
        this.#lines.say('the guest restarted')
        emit('reset', {})
      },
      shutdown: () => {
        this.#commit.hasEndedByItself = true
        this.#checkpoints.poweredOff()
        this.#step({ type: 'powered-off' })
      },
      exited: ({ reason }) =>
        this.#step({ type: 'failed', error: new GuestEndedError(`QEMU ended: ${reason}`) }),
    })
  }

  /** Sets the nodes that may be standbys. */
  setPeers(peers: readonly NodeId[]): void {
    this.#standbys.setPeers(peers)
  }

  /** Sets whether even output that the standbys have acknowledged needs a lease in time. */
  setLeaseRequired(isOn: boolean): void {
    this.#commit.isLeaseRequired = isOn
  }

  setMaxDelay(ms: number | undefined): void {
    this.#checkpoints.budget.maxDelayMs = ms
  }

  limitMemory(limits: MemoryLimits): void {
    this.#checkpoints.limitMemory(limits)
  }

  /** Sends page hashes with each checkpoint for the standbys to compare. This is slow. */
  setHashing(isOn: boolean): void {
    this.#checkpoints.isHashing = isOn
  }

  /** See `EndophyteHost.scrubDisk`. Returns undefined if the guest has no disk. */
  scrubDisk(signal: AbortSignal): Promise<DiskScrubResult> | undefined {
    const { machine, clock } = this.#deps
    const until = AbortSignal.any([signal, this.#stopping.signal])
    return machine.disk?.scrub(this.inSync, { clock, signal: until })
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
    const { epochs, sentBytes, pages, encodedBytes, backlogPages } = this.#primary.stats()
    const { pacing, reports } = this.#checkpoints
    return {
      epochs,
      sentBytes: sentBytes - reports.savedBytes,
      writtenBytes: this.#deps.machine.disk?.writtenBytes ?? 0,
      pages,
      encodedBytes,
      backlogPages,
      inSync: this.#commit.inSync.filter((id) => !this.#standbys.isAwaited(id)),
      pacing,
      ...reports.stats(),
    }
  }

  /** Ends the VM permanently. If it has a disk, tries to send a final checkpoint first. */
  async shutDown(): Promise<void> {
    this.#step({ type: 'shut-down' })
    await this.ended
  }

  /**
   * True once the guest was handed over. It may still have to resume here: see {@link handOver}.
   */
  get hasLeft(): boolean {
    return this.#core.state === 'handed-over'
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
   *
   * @param isStaying - true if this host goes on as a standby, for which the target then waits
   */
  async handOver(to: NodeId, isStaying: boolean): Promise<FinalCheckpoint> {
    // This refusal must not reach the core, which would cancel the other final checkpoint.
    this.#checkpoints.throwIfLeaving()
    const place = { node: this.#config.self, to, ...(isStaying && { isStaying }) }
    const bootId = readBootId()
    let last: FinalCheckpoint
    try {
      last = await this.#checkpoints.leave(to, (stoppedAt) => {
        const checkpoint = this.#commit.openEpoch - 1
        this.#step({ type: 'paused', departure: { ...place, checkpoint, stoppedAt, bootId } })
      })
      if (isStaying) last = { ...last, base: await this.#primary?.lastCheckpoint() }
    } catch (error) {
      this.#step({ type: 'not-arrived', error: errorOf(error) })
      throw error
    }
    this.#moved = Promise.withResolvers()
    this.#step({ type: 'arrived', to })
    await this.#moved.promise
    await this.#closing
    return last
  }

  /** Stops the guest here, and releases the lease once QEMU is gone. Idempotent. */
  async stop(): Promise<void> {
    this.#step({ type: 'end', reason: undefined })
    await this.#closing
  }

  /** Handles a disk error. Returns true if a standby takes over, so the guest never sees it. */
  #diskFailed(cause: unknown): boolean {
    const effects = this.#decide({ type: 'disk-error', cause })
    for (const effect of effects) this.#perform(effect)
    return effects.every(({ type }) => type !== 'show-disk-error')
  }

  #step(input: ActiveInput): void {
    for (const effect of this.#decide(input)) this.#perform(effect)
  }

  /** Gives the core an input with the current facts, and sets its timer. */
  #decide(input: ActiveInput): ActiveEffect[] {
    const { lease, clock } = this.#deps
    const { inSync, hasDeparted } = this.#commit
    const connected = inSync.filter((id) => this.#standbys.hasCheckpoint(id))
    const hasDisk = this.#disk !== undefined
    const facts = { now: clock.now(), lease, hasDisk, inSync, connected, hasDeparted }
    const effects = this.#core.step(input, facts)
    this.#cancelTick?.()
    const at = this.#core.nextDeadline()
    const tick = (): void => this.#step({ type: 'tick' })
    this.#cancelTick = at === undefined ? undefined : clock.schedule(at, tick)
    return effects
  }

  #perform(effect: ActiveEffect): void {
    switch (effect.type) {
      case 'protect':
        return this.#commit.protect(effect.input)
      case 'stay':
        this.#moved?.reject(effect.error)
        return this.#checkpoints.stay(effect.error)
      case 'capture-last':
        this.#checkpoints.leave().then(
          () => this.#step({ type: 'captured-last', isCaptured: true }),
          () => this.#step({ type: 'captured-last', isCaptured: false }), // no standby has it
        )
        return
      case 'end-checkpoints':
        return this.#checkpoints.shutDown()
      case 'show-disk-error':
        return this.#lines.say(`the disk of the guest fails: ${messageOf(effect.cause)}`, 'disk')
      case 'end':
        return this.#finish(effect)
    }
  }

  #finish({ reason, first }: EndEffect): void {
    this.#stopping.abort(reason)
    const before = first && (first.type === 'save' ? this.#keep() : this.#transfer(first.to))
    this.#closing = Promise.all([
      // Stopping the guest is the most urgent step.
      before ? before.then(() => this.#endGuest(reason)) : this.#endGuest(reason),
      // This also ends the loop's wait for an acknowledgement, and disconnects the standbys.
      this.#primary?.stop().then(() => this.#loop),
    ])
  }

  /** If the outcome of the transfer is unknown, the next attempt to acquire the lease decides. */
  async #transfer(to: NodeId): Promise<void> {
    const { holderOf = (id) => id } = this.#config
    this.#moved?.resolve()
    await transferLease(this.#deps.lease, holderOf(to), this.#deps.clock)
  }

  async #keep(): Promise<void> {
    // A guest whose state cannot be saved ends, as it does under any other lease.
    this.#kept = await settleWithin(SAVE_MS_MAX, this.#save(), this.#deps.clock)
  }

  /** Pauses the guest of a host that is ending, and returns what is needed to resume it. */
  async #save(): Promise<FinalCheckpoint> {
    await Promise.resolve() // `start` may be the caller
    await this.#started
    await this.#primary?.stop()
    await this.#loop
    const state = await this.#checkpoints.saveState()
    await this.#disk?.unsettled
    return { name: { fencing: this.#deps.lease.epoch, counter: this.#commit.openEpoch }, state }
  }

  async #endGuest(reason: Error | undefined): Promise<void> {
    const { machine, lease, clock } = this.#deps
    const stopped = machine.stop()
    if (reason instanceof DiskError) await settleWithin(KILL_MS_MAX, stopped, clock)
    else await stopped
    await releaseLease(lease, clock)
    this.#end.resolve(reason)
  }
}
