import type {
  BulkChannel,
  BulkChannelProvider,
  Clock,
  LeaseView,
  MonotonicMs,
  VmPort,
} from '@mycelium/interface'
import { errorOf } from '@mycelium/interface/errors'
import type { HeldLease } from '@mycelium/lease'
import { type AppliedEpoch, createStandby, formatName, type RamStandby } from '@mycelium/ram'
import { awaitChange } from './await-change.ts'
import { RECONNECT_MS } from './constants.ts'
import { machineTypeIn } from './core/migration-stream.ts'
import { applyStateChanges, decodeFullState } from './core/state-attachment.ts'
import type { DeviceState } from './core/state-difference.ts'
import { finalCheckpointFor, isSoleTarget, maySeize, standbysKept } from './core/succession.ts'
import { decodeVmRecord, type VmRecord } from './core/vm-record.ts'
import type { DiskReplica } from './disk/disk-replica.ts'
import { GuestEndedError, NotInSyncError, OtherMachineError, StateError } from './errors.ts'
import { giveBack } from './give-back.ts'
import type {
  EndophyteEvents,
  HeldLeases,
  MachineFault,
  VmConfig,
  WatchPeer,
} from './host-types.ts'
import { isLasting, requestAfter, TRANSIENT_REFUSALS } from './lease-request.ts'
import type { Machine } from './machine.ts'
import { Promoter } from './promoter.ts'
import type { Continuation, PromotionDeps } from './promotion.ts'
import { sleep } from './sleep.ts'
import { StateTrials } from './state-trials.ts'
import { StatusLines } from './status-lines.ts'
import { watchFaults } from './watch-faults.ts'

export interface StandbyDeps {
  readonly machine: Machine
  /** Creates a machine over the same memory that only tests whether a device state loads. */
  readonly createTrial: () => Machine
  readonly leases: HeldLeases
  readonly channels: BulkChannelProvider
  readonly clock: Clock
  /** The port for the guest's network card. */
  readonly port?: VmPort | undefined
  readonly watchPeer?: WatchPeer | undefined
  emit<Name extends keyof EndophyteEvents>(name: Name, detail: EndophyteEvents[Name]): void
}

/** The result of a takeover. The guest is loaded and paused, and runs nowhere else. */
export interface TakenOver {
  readonly lease: HeldLease
  /** The lease record as committed with the grant. */
  readonly record: Uint8Array
  /** Set after a live migration that other standbys have followed too. */
  readonly continuation?: Continuation | undefined
}

/**
 * The standby role: keeps a VM's checkpoints beside a waiting QEMU, and takes over when the active
 * host fails.
 */
export class StandbyVm {
  readonly #deps: StandbyDeps
  readonly #config: VmConfig
  readonly #lines: StatusLines
  readonly #stopping = new AbortController()
  readonly #outcome = Promise.withResolvers<TakenOver | Error>()
  #replica: RamStandby | undefined
  #state: DeviceState | undefined
  readonly #trials: StateTrials
  /** The receiving side of disk replication, if the VM has a disk. */
  #disk: DiskReplica | undefined
  #contending: AbortController | undefined
  /** Resolves when the latest takeover attempt has ended. Never rejects. */
  #contention: Promise<void> = Promise.resolve()
  /** When contact with the active host was lost. */
  #missedAt: MonotonicMs | undefined
  #isTakingOver = false
  /** True if the active host has closed its channel in good order, as it does after a handover. */
  #hasActiveLeft = false
  readonly #promoter: Promoter
  /** True if this standby has lost the active host and found that it may not take over. */
  #isRefused = false
  /** The latest known state of the lease. */
  #known: LeaseView | undefined
  /** The fencing epoch of the active host whose channel was attached last. */
  #followed: bigint | undefined
  /** True while the machine of that host does not respond. */
  #isActiveDown = false
  /** Ends the watch of that machine. */
  #watching: AbortController | undefined
  /** While this is on, the active host's lease must not be cut short. */
  isLeaseRequired = false

  constructor(deps: StandbyDeps, config: VmConfig) {
    this.#deps = deps
    this.#config = config
    this.#lines = new StatusLines((text) => deps.emit('status', { text }))
    this.#promoter = new Promoter(() => this.#promotionDeps, config)
    this.#trials = new StateTrials({
      clock: deps.clock,
      createMachine: deps.createTrial,
      gaveUp: (error) => this.#outcome.resolve(error),
      failed: ({ message }) => {
        this.#lines.say(`could not test whether the guest would resume here: ${message}`, 'trial')
      },
    })
  }

  /** Resolves after a takeover, or with the reason why there will be none (also after `stop`). */
  get outcome(): Promise<TakenOver | Error> {
    return this.#outcome.promise
  }

  async start(): Promise<void> {
    const { machine } = this.#deps
    machine.addEventListener(
      'exited',
      ({ detail }) => {
        // The lease is on its way here. Taking and releasing it lets the source resume at once.
        if (this.#promoter.hasBegun && !this.#isTakingOver) return
        this.#outcome.resolve(new GuestEndedError(`the waiting QEMU ended: ${detail.reason}`))
      },
      { signal: this.#stopping.signal },
    )
    await machine.start()
    this.#stopping.signal.throwIfAborted()
    this.#disk = machine.disk?.follow(() => this.#replica?.applied !== undefined)
    void this.#disk?.refusal.then(this.#outcome.resolve)
    // Replication starts after QEMU, so what QEMU wrote to RAM at start is part of the image.
    this.#replica = createStandby(
      { region: machine.region },
      {
        name: `vm/${this.#config.vm}`,
        onApplied: (epoch) => this.#applied(epoch),
        mayBlock: true,
        isUsable: () => this.#trials.isUsable,
      },
    )
    this.#replica.addEventListener(
      'detached',
      ({ detail }) => {
        this.#hasActiveLeft = detail.reason === undefined
        this.#onContactLost(detail.reason?.message ?? 'the active closed the channel')
      },
      { signal: this.#stopping.signal },
    )
    this.#replica.addEventListener(
      'refused',
      ({ detail }) => {
        this.#lines.say(`refused a checkpoint: ${detail.text}`, 'refused')
      },
      { signal: this.#stopping.signal },
    )
    void this.#accept()
    void this.#follow()
    const watching = new AbortController()
    void this.outcome.then(() => {
      watching.abort()
      this.#watching?.abort()
    })
    const { signal } = watching
    watchFaults({ ...this.#deps, signal, found: (fault, reason) => this.#faulted(fault, reason) })
  }

  /**
   * Ends this standby, so that it no longer counts as in sync. Its replacement gets a full sync.
   */
  #faulted(fault: MachineFault, reason: Error): void {
    // With the active host gone, the files that are open here may be the last copy of the disk.
    const mayTakeOver = this.#contending !== undefined && !this.#isRefused
    if (fault === 'qemu-hung' || !mayTakeOver) this.#outcome.resolve(reason)
  }

  /** Kills the waiting QEMU, and releases a lease that was granted in the meantime. Idempotent. */
  async stop(): Promise<void> {
    const reason = new GuestEndedError('the standby was stopped')
    this.#stopping.abort(reason)
    this.#contending?.abort(reason)
    this.#outcome.resolve(reason)
    await this.#trials.stop()
    await this.#deps.machine.stop()
    await this.#contention
    await this.#promoter.settled()
    await this.unmap()
  }

  /** Frees this role's mapping of the memory. After a takeover, call it once the guest runs. */
  async unmap(): Promise<void> {
    await this.#replica?.stop()
  }

  // ---- replication -----------------------------------------------------------------------------

  async #accept(): Promise<void> {
    const { signal } = this.#stopping
    const prefix = `vm/${this.#config.vm}/ram/`
    try {
      for await (const channel of this.#deps.channels.accept(prefix, { signal })) {
        await this.#attach(channel)
      }
    } catch (error) {
      if (!signal.aborted) this.#outcome.resolve(errorOf(error))
    }
  }

  async #attach(channel: BulkChannel): Promise<void> {
    const replica = this.#replica
    const fencing = fencingOf(channel.purpose)
    if (
      replica === undefined ||
      this.#isTakingOver ||
      fencing === undefined ||
      fencing < replica.fencing ||
      fencing < (this.#followed ?? 0n)
    ) {
      channel.abort(new NotInSyncError(`this standby does not accept ${channel.purpose}`))
      return
    }
    if (this.#promoter.hasBegun) {
      const error = new NotInSyncError('it has loaded the guest for a move that did not happen')
      channel.abort(error)
      return this.#outcome.resolve(error)
    }
    this.#hasActiveLeft = false
    channel.addEventListener('suspended', () => {
      this.#onContactLost('the link is down')
    })
    channel.addEventListener('resumed', () => {
      this.#onContactRestored()
    })
    this.#onContactRestored()
    this.#followed = fencing
    this.#watch(channel)
    await replica.attach(this.#disk?.attach(channel) ?? channel)
  }

  /** Watches the active host's machine, so that a takeover need not wait for the lease. */
  #watch(channel: BulkChannel): void {
    this.#watching?.abort()
    this.#isActiveDown = false
    if (!isLasting(this.#config)) return
    this.#watching = new AbortController()
    const { signal } = this.#watching
    this.#deps.watchPeer?.({ channel, role: 'standby', signal }, (isDown) => {
      if (this.#isTakingOver) return
      this.#isActiveDown = isDown
      // A request that is under way seizes the lease or waits for it, so it must be replaced.
      const missedAt = this.#missedAt
      this.#onContactRestored()
      if (isDown) this.#onContactLost('its machine does not respond', missedAt)
      else if (channel.state !== 'open') this.#onContactLost('the link is down', missedAt)
    })
  }

  async #applied({ version, attachment, mismatchPages }: AppliedEpoch): Promise<void> {
    const hasMemory = this.#deps.machine.deviceMemory !== undefined
    switch (attachment.kind) {
      case 'full':
        this.#state = this.#checkMachine(decodeFullState(attachment.bytes, hasMemory))
        break
      case 'difference':
        if (this.#state === undefined) throw new StateError('device state: no base')
        this.#state = applyStateChanges(this.#state, attachment.bytes)
        break
      case 'none':
        throw new StateError('a checkpoint came without device state')
    }
    await this.#disk?.applied(version.name.counter)
    await this.#trials.applied(this.#state)
    this.#lines.over('refused')
    this.#deps.emit('applied', {
      name: formatName(version.name),
      ...(mismatchPages !== undefined && { mismatchPages }),
    })
    this.#reconsider('its last checkpoint has since arrived')
    this.#promoter.loadIfFinal(version.name)
  }

  /**
   * Throws if the state is for another machine type. The checkpoint is then never acknowledged, so
   * this standby never counts as in sync.
   */
  #checkMachine(state: DeviceState): DeviceState {
    const { machineType: own } = this.#deps.machine
    if (own === undefined) return state
    const machineType = machineTypeIn(state.head)
    if (machineType === own) return state
    const error = new OtherMachineError({ machineType, own })
    this.#outcome.resolve(error)
    throw error
  }

  // ---- taking over -----------------------------------------------------------------------------

  /** Watches the lease, so that a takeover already has a connection and the current record. */
  async #follow(): Promise<void> {
    const { leases, clock } = this.#deps
    const { signal } = this.#stopping
    while (!signal.aborted) {
      try {
        for await (const view of leases.watch(this.#config.vm, { signal })) this.#onLeaseView(view)
      } catch {
        // The lease server is unavailable. A takeover reads the lease again.
      }
      await sleep(clock, RECONNECT_MS, signal)
    }
  }

  /**
   * Treats a released lease as the loss of the active host. This is the earlier sign: a dying
   * process closes its sockets long after its guard has released the lease.
   */
  #onLeaseView(view: LeaseView): void {
    this.#known = view
    const record = view.record.length > 0 ? decodeVmRecord(view.record) : undefined
    this.#promoter.final =
      record && finalCheckpointFor({ epoch: view.epoch, record }, this.#config.self)
    this.#promoter.loadIfFinal(this.#replica?.applied?.name)
    const isFree = view.holder === undefined && view.epoch === this.#followed
    if (isFree) this.#onContactLost('its lease was released')
    // A lease that lasts accepts an update however late it arrives.
    if (this.#isRefused && this.#permits(view)) this.#reconsider('its last update has arrived')
  }

  /** Competes for the lease again if this standby had found that it may not take over. */
  #reconsider(why: string): void {
    if (!this.#isRefused) return
    this.#onContactRestored()
    this.#onContactLost(why)
  }

  #permits(view: LeaseView): boolean {
    const record = view.record.length > 0 ? decodeVmRecord(view.record) : undefined
    return record?.state === 'running' && this.#whyNot(record) === undefined
  }

  /**
   * Returns the cached lease if it allows a takeover, and otherwise reads it. A stale cache is
   * safe, because `acquire` checks the version.
   */
  async #readRecord(known: LeaseView | undefined, signal: AbortSignal): Promise<LeaseView> {
    if (known !== undefined && this.#permits(known)) return known
    return await this.#deps.leases.read(this.#config.vm, { signal })
  }

  #onContactRestored(): void {
    if (this.#isTakingOver) return
    this.#missedAt = undefined
    this.#isRefused = false
    this.#contending?.abort()
    this.#contending = undefined
  }

  /** Starts competing for the lease after contact is lost. The lease decides who runs the guest. */
  #onContactLost(why: string, at = this.#deps.clock.now()): void {
    if (this.#stopping.signal.aborted || this.#isTakingOver) return
    if (this.#contending !== undefined) return
    this.#missedAt = at
    this.#lines.over('lease')
    this.#lines.say(`lost contact with the active host: ${why}`)
    const contending = new AbortController()
    this.#contending = contending
    // An aborted attempt must end before the next one begins.
    this.#contention = this.#contention
      .then(() => this.#contend(contending.signal))
      .catch((error: unknown) => {
        this.#outcome.resolve(errorOf(error))
      })
  }

  async #contend(signal: AbortSignal): Promise<void> {
    let tried = -1n
    while (!signal.aborted) {
      try {
        const isNews = this.#known !== undefined && this.#known.version > tried
        const view = await this.#readRecord(isNews ? this.#known : undefined, signal)
        tried = view.version
        const record = decodeVmRecord(view.record)
        if (record.state === 'stopped') {
          this.#outcome.resolve(new GuestEndedError('the guest has shut down'))
          return
        }
        const problem = this.#whyNot(record)
        if (problem !== undefined) {
          // The failed active host may have an update in flight that names this node.
          if (await awaitChange(this.#deps, view, { withinMs: this.#config.ttlMs, signal }))
            continue
          if (signal.aborted) return
          if (this.#whyNot(record) === undefined) continue
          this.#isRefused = true
          this.#deps.emit('refused-takeover', { text: problem.message, code: problem.code })
          return
        }
        await this.#takeOver(view, record, signal)
        return
      } catch (error) {
        if (signal.aborted) return
        const { code } = error as { code?: string }
        if (code === 'ERR_LEASE_CHANGED') continue
        const text = TRANSIENT_REFUSALS.get(code)
        if (text === undefined) throw error
        this.#lines.say(`${text}, trying again`, 'lease')
        await sleep(this.#deps.clock, RECONNECT_MS, signal)
      }
    }
  }

  /** Returns the reason why this standby may not take over, or undefined if it may. */
  #whyNot(record: VmRecord): NotInSyncError | undefined {
    const { self, vm } = this.#config
    if (!record.inSync.includes(self)) {
      return new NotInSyncError(`${self} is not in the in-sync set of ${vm}: it does not take over`)
    }
    if (this.#replica?.applied === undefined || this.#state === undefined) {
      return new NotInSyncError(
        `${self} has no complete checkpoint of ${vm}: it does not take over`,
      )
    }
    if (this.#disk?.isWhole === false) {
      return new NotInSyncError(`${self} lacks some of the disk of ${vm}: it does not take over`)
    }
    return undefined
  }

  async #takeOver(view: LeaseView, record: VmRecord, signal: AbortSignal): Promise<void> {
    const { leases, clock } = this.#deps
    const init = requestAfter(view, record, this.#config)
    const active = { followed: this.#followed, isDown: this.#isActiveDown && !this.isLeaseRequired }
    const seize = maySeize({ epoch: view.epoch, record }, active)
    const missedAt = this.#missedAt ?? clock.now()
    const { vm, self, holderOf = (id) => id } = this.#config
    const acceptsTransfer = isSoleTarget(record, self)
    if (acceptsTransfer && this.#hasActiveLeft) await this.#promoter.loadEarly()
    // Checkpoints are still acknowledged meanwhile, and `endReplication` ends that.
    const lease = await leases.acquire(vm, { ...init, seize, acceptsTransfer }, { signal })
    const grantedAt = clock.now()
    this.#isTakingOver = true
    void this.#trials.stop()
    this.#deps.emit('lease', { epoch: lease.epoch, at: grantedAt })
    const isTransferred = view.holder === holderOf(self) && !this.#promoter.hasBegun
    const standbys = standbysKept(record, { self, isTransferred })
    const { from, continuation, ...loaded } = await this.#promoter.promote(lease, standbys)
    const times = { missedAt, grantedAt, ...loaded }
    this.#deps.emit('takeover', { epoch: formatName(from), fencing: lease.epoch, ...times })
    const taken = { lease, record: init.record, continuation }
    this.#outcome.resolve(taken)
    if ((await this.outcome) === taken) return
    // QEMU has ended at the last moment, and nobody else would release the lease.
    await continuation?.primary.stop()
    await giveBack(lease, clock)
  }

  get #promotionDeps(): PromotionDeps {
    const own = { replica: this.#replica, disk: this.#disk, state: () => this.#state }
    return { ...this.#deps, ...own, signal: this.#stopping.signal }
  }
}

/** Parses the fencing epoch from a channel purpose, `vm/<vm>/ram/<fencing epoch>`. */
function fencingOf(purpose: string): bigint | undefined {
  const digits = /\/(\d{1,19})$/.exec(purpose)?.[1]
  return digits === undefined ? undefined : BigInt(digits)
}
