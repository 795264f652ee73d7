import type { BulkChannel, BulkChannelProvider, Clock, VmPort } from '@mycelium/interface'
import { errorOf } from '@mycelium/interface/errors'
import { pause } from '@mycelium/interface/system'
import type { HeldLease } from '@mycelium/lease'
import {
  type AppliedEpoch,
  createStandby,
  formatName,
  type RamStandby,
  type RamStandbyEvents,
} from '@mycelium/ram'
import type { FinalCheckpoint } from '../checkpoint/checkpoint-loop.ts'
import { RECONNECT_MS } from '../constants.ts'
import { decodeLease } from '../core/lease/lease-request.ts'
import { machineTypeIn } from '../core/qemu/migration-stream.ts'
import type { PromoteEffect, StandbyEffect, StandbyInput } from '../core/standby/standby-steps.ts'
import { StandbyCore } from '../core/standby/standby.ts'
import { applyStateChanges, decodeFullState } from '../core/checkpoint/state-attachment.ts'
import type { DeviceState } from '../core/checkpoint/state-difference.ts'
import type { DiskReplica } from '../disk/disk-replica.ts'
import { GuestEndedError, OtherMachineError, StateError } from '../errors.ts'
import { releaseLease } from '../lease/release-lease.ts'
import type {
  EndophyteEvents,
  HeldLeases,
  MachineFault,
  VmConfig,
  WatchPeer,
} from '../host-types.ts'
import { LeaseOperations } from '../lease/lease-operations.ts'
import type { Machine, MachineEvents } from '../machine/machine.ts'
import { type Continuation, Promoter, type PromotionDeps } from './promotion.ts'
import { serveChecks } from './standby-checks.ts'
import { StateTrials } from './state-trials.ts'
import { StatusLines } from '../status-lines.ts'
import { watchFaults } from '../watch-faults.ts'
import { listen } from '../listen.ts'

const PATIENT = 'lost contact with the active host, and waits longer, because this host stalls too'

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
 * host fails. This is the I/O shell around {@link StandbyCore}.
 */
export class StandbyVm {
  readonly #deps: StandbyDeps
  readonly #config: VmConfig
  readonly #core: StandbyCore<HeldLease, BulkChannel>
  readonly #operations: LeaseOperations
  readonly #lines: StatusLines
  readonly #stopping = new AbortController()
  /** Aborts with the outcome. */
  readonly #standingBy = new AbortController()
  readonly #outcome = Promise.withResolvers<TakenOver | Error>()
  #replica: RamStandby | undefined
  #state: DeviceState | undefined
  readonly #trials: StateTrials
  /** The receiving side of disk replication, if the VM has a disk. */
  #disk: DiskReplica | undefined
  readonly #promoter: Promoter
  /** Resolves when the replica has attached the latest channel. */
  #attached: Promise<void> = Promise.resolve()
  /** Resolves when a granted lease is in use, or was released. Never rejects. */
  #promoted: Promise<void> = Promise.resolve()
  /** Ends the watch of the active host's machine. */
  #watching: AbortController | undefined

  constructor(deps: StandbyDeps, config: VmConfig) {
    this.#deps = deps
    this.#config = config
    this.#lines = new StatusLines((text) => deps.emit('status', { text }))
    this.#core = new StandbyCore(config)
    const { leases, clock } = deps
    this.#operations = new LeaseOperations({ leases, clock, name: config.vm }, (result) => {
      this.#step(result)
    })
    void this.outcome.then(() => {
      this.#standingBy.abort()
      this.#watching?.abort()
    })
    this.#promoter = new Promoter(() => this.#promotionDeps, config)
    this.#trials = new StateTrials({
      clock,
      createMachine: deps.createTrial,
      gaveUp: (error) => this.#fail(error),
      failed: ({ message }) => {
        this.#lines.say(`could not test whether the guest would resume here: ${message}`, 'trial')
      },
    })
  }

  /** Resolves after a takeover, or with the reason why there will be none (also after `stop`). */
  get outcome(): Promise<TakenOver | Error> {
    return this.#outcome.promise
  }

  /**
   * @param kept - the checkpoint in the machine's memory and disk, if the guest has just moved away
   * from them. It resolves once the guest runs elsewhere, and rejects if it returns instead.
   */
  async start(kept?: Promise<FinalCheckpoint>): Promise<void> {
    const { machine } = this.#deps
    const { signal } = this.#stopping
    // The new active host holds its output for this one, so it should not have to dial twice.
    const opened = kept && this.#openedChannels()
    listen<MachineEvents>(machine, signal, {
      exited: ({ reason }) => {
        const error = new GuestEndedError(`the waiting QEMU ended: ${reason}`)
        this.#step({ type: 'exited', error })
      },
    })
    await machine.start()
    const last = await kept
    if (last) await machine.disk?.keep(last.name)
    this.#state = last?.state
    signal.throwIfAborted()
    this.#disk = machine.disk?.follow(() => this.#replica?.applied !== undefined, machine.region)
    void this.#disk?.refusal.then((error) => this.#fail(error))
    // Replication starts after QEMU, so what QEMU wrote to RAM at start is part of the image.
    this.#replica = createStandby(
      { region: machine.region },
      {
        name: `vm/${this.#config.vm}`,
        onApplied: (epoch) => this.#applied(epoch),
        mayBlock: true,
        // A guest that has run here needs no trial first.
        isUsable: () => kept !== undefined || this.#trials.isUsable,
        ...(last?.base && { base: last.base }),
      },
    )
    listen<RamStandbyEvents>(this.#replica, signal, {
      detached: ({ reason }) => this.#step({ type: 'closed', reason: reason?.message }),
      refused: ({ text }) => this.#lines.say(`refused a checkpoint: ${text}`, 'refused'),
    })
    if (kept) this.#step({ type: 'stayed' })
    void this.#accept(opened)
    void this.#watchLease()
    this.#watchFaults()
  }

  #watchFaults(): void {
    const { signal } = this.#standingBy
    const found = (fault: MachineFault, error: Error): void => {
      this.#step({ type: fault === 'disk-missing' ? fault : 'failed', error })
    }
    watchFaults({ ...this.#deps, signal, found })
    void serveChecks({ ...this.#deps, signal }, this.#config.vm, async () => {
      await this.#disk?.idle()
      await this.#deps.machine.disk?.testFlush()
    })
  }

  /** While this is on, the active host's lease is not cut short. */
  setLeaseRequired(isOn: boolean): void {
    this.#step({ type: 'lease-required', isOn })
  }

  reportStall(ms: number): void {
    this.#step({ type: 'stalled', ms })
  }

  /** Kills the waiting QEMU, and releases a lease that was granted in the meantime. Idempotent. */
  async stop(): Promise<void> {
    const reason = new GuestEndedError('the standby was stopped')
    this.#stopping.abort(reason)
    this.#fail(reason)
    await this.#trials.stop()
    await this.#deps.machine.stop()
    await this.#operations.settled
    await this.#promoted
    await this.#promoter.settled()
    await this.unmap()
  }

  /** Frees this role's mapping of the memory. After a takeover, call it once the guest runs. */
  async unmap(): Promise<void> {
    await this.#replica?.stop()
  }

  #fail(error: unknown): void {
    this.#step({ type: 'failed', error: errorOf(error) })
  }

  #step(input: StandbyInput<HeldLease, BulkChannel>): void {
    const effects = this.#core.step(input, {
      now: this.#deps.clock.now(),
      unixMs: this.#deps.clock.unixMs(),
      checkpoint: this.#state && this.#replica?.applied?.name,
      fencing: this.#replica?.fencing ?? 0n,
      isDiskWhole: this.#disk?.isWhole !== false,
    })
    for (const effect of effects) this.#perform(effect)
  }

  #perform(effect: StandbyEffect<HeldLease, BulkChannel>): void {
    switch (effect.type) {
      case 'read':
      case 'await-change':
      case 'acquire':
      case 'delay':
        return this.#operations.start(effect)
      case 'cancel':
        return this.#operations.cancel()
      case 'follow':
        this.#attached = this.#attach(effect.channel, effect.watchesMachine)
        return
      case 'reject':
        return effect.channel.abort(effect.error)
      case 'load-early':
        void this.#promoter.loadEarly().then(() => this.#step({ type: 'replication-ended' }))
        return
      case 'end-replication':
        return this.#promoter.endReplication()
      case 'promote':
        this.#promoted = this.#promote(effect).catch((error: unknown) => this.#fail(error))
        return
      case 'contact-lost':
        this.#lines.over('lease')
        return this.#lines.say(`lost contact with the active host: ${effect.why}`)
      case 'patient':
        return this.#lines.say(PATIENT, 'lease')
      case 'retrying':
        return this.#lines.say(`${effect.why}, trying again`, 'lease')
      case 'refused': {
        const { message: text, code } = effect.error
        return this.#deps.emit('refused-takeover', { text, code })
      }
      case 'end':
        return this.#outcome.resolve(effect.error)
    }
  }

  // ---- replication -----------------------------------------------------------------------------

  #openedChannels(): AsyncIterable<BulkChannel> {
    const { signal } = this.#standingBy
    return this.#deps.channels.accept(`vm/${this.#config.vm}/ram/`, { signal })
  }

  async #accept(opened: AsyncIterable<BulkChannel> | undefined): Promise<void> {
    try {
      for await (const channel of opened ?? this.#openedChannels()) {
        this.#step({ type: 'opened', channel, purpose: channel.purpose })
        await this.#attached
      }
    } catch (error) {
      this.#fail(error)
    }
  }

  async #attach(channel: BulkChannel, watchesMachine: boolean): Promise<void> {
    channel.addEventListener('suspended', () => this.#step({ type: 'link', isUp: false }))
    channel.addEventListener('resumed', () => this.#step({ type: 'link', isUp: true }))
    if (watchesMachine) this.#watchMachine(channel)
    try {
      await this.#replica?.attach(this.#disk?.attach(channel) ?? channel)
    } catch (error) {
      if (channel.state !== 'closed') throw error
      // The active host failed before this one could greet it, so this one may have to take over.
      this.#step({ type: 'closed', reason: errorOf(error).message })
    }
  }

  /** Watches the active host's machine, so that a takeover need not wait for the lease. */
  #watchMachine(channel: BulkChannel): void {
    this.#watching?.abort()
    this.#watching = new AbortController()
    const { signal } = this.#watching
    this.#deps.watchPeer?.({ channel, role: 'standby', signal }, (isDown) => {
      this.#step({ type: 'machine', isDown, isLinkUp: channel.state === 'open' })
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
    this.#step({ type: 'applied', checkpoint: version.name })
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
    this.#fail(error)
    throw error
  }

  // ---- taking over -----------------------------------------------------------------------------

  /** Watches the lease, so that a takeover already has a connection and the current record. */
  async #watchLease(): Promise<void> {
    const { leases, clock } = this.#deps
    const { signal } = this.#stopping
    while (!signal.aborted) {
      try {
        for await (const view of leases.watch(this.#config.vm, { signal })) {
          this.#step({ type: 'lease-seen', view: decodeLease(view) })
        }
      } catch {
        // The lease server is unavailable. A takeover reads the lease again.
      }
      await pause(RECONNECT_MS, signal, clock)
    }
  }

  async #promote(effect: PromoteEffect<HeldLease>): Promise<void> {
    const { lease, record, standbys, missedAt, grantedAt } = effect
    void this.#trials.stop()
    this.#deps.emit('lease', { epoch: lease.epoch, at: grantedAt })
    const { from, continuation, ...loaded } = await this.#promoter.promote(lease, standbys)
    const times = { missedAt, grantedAt, ...loaded }
    this.#deps.emit('takeover', { epoch: formatName(from), fencing: lease.epoch, ...times })
    this.#step({ type: 'promoted' })
    if (this.#core.state === 'taken-over') {
      return this.#outcome.resolve({ lease, record, continuation })
    }
    // QEMU has ended at the last moment, and nobody else would release the lease.
    await continuation?.primary.stop()
    await releaseLease(lease, this.#deps.clock)
  }

  get #promotionDeps(): PromotionDeps {
    const own = { replica: this.#replica, disk: this.#disk, state: () => this.#state }
    return { ...this.#deps, ...own, signal: this.#stopping.signal }
  }
}
