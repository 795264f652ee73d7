/**
 * The decisions of a standby, without I/O: which active host it follows, and when and how it asks
 * for the lease. The lease decides who runs the guest. `standby-steps.ts` describes the states.
 */
import type { CheckpointName, FencingEpoch, MonotonicMs } from '@mycelium/interface'
import { RECONNECT_MS } from '../../constants.ts'
import { GuestEndedError, NotInSyncError, RecordError } from '../../errors.ts'
import {
  claimAfter,
  isLasting,
  type KnownLease,
  type LeaseClaim,
  TRANSIENT_REFUSALS,
} from '../lease/lease-request.ts'
import { Patience } from '../lease/patience.ts'
import type {
  Attempt,
  StandbyConfig,
  StandbyEffect,
  StandbyFacts,
  StandbyInput,
  StandbyState,
} from './standby-steps.ts'
import {
  finalCheckpointFor,
  isSoleTarget,
  maySeize,
  standbysKept,
  withStayingSource,
} from '../lease/succession.ts'
import type { VmRecord } from '../vm-record.ts'

const LINK_DOWN = 'the link is down'

export class StandbyCore<Lease, Channel> {
  readonly #config: StandbyConfig
  readonly #patience: Patience
  #state: StandbyState = { name: 'following' }
  /** The target of a move ends its replication in any state, and then follows no other channel. */
  #replication: 'running' | 'ending' | 'ended' = 'running'
  /** The active host whose channel was accepted last. It has left if it closed that in order. */
  #active: { readonly fencing: FencingEpoch; isDown: boolean; hasLeft: boolean } | undefined
  /** The latest view that the watch of the lease has shown. */
  #known: KnownLease | undefined
  #isLeaseRequired = false
  #facts: StandbyFacts = {
    now: 0,
    unixMs: 0,
    checkpoint: undefined,
    fencing: 0n,
    isDiskWhole: false,
  }
  #effects: StandbyEffect<Lease, Channel>[] = []

  constructor(config: StandbyConfig) {
    this.#config = config
    this.#patience = new Patience(config.ttlMs)
  }

  get state(): StandbyState['name'] {
    return this.#state.name
  }

  /** Returns the effects of an input, which must be performed in order. */
  step(input: StandbyInput<Lease, Channel>, facts: StandbyFacts): StandbyEffect<Lease, Channel>[] {
    this.#facts = facts
    this.#effects = []
    this.#apply(input)
    return this.#effects
  }

  #apply(input: StandbyInput<Lease, Channel>): void {
    const state = this.#state
    switch (input.type) {
      case 'opened':
        return this.#opened(input.channel, input.purpose)
      case 'stayed':
        // The new active host may fail before it connects, and no channel would report that.
        return this.#loseContact('it has yet to connect after the move')
      case 'link':
        return input.isUp ? this.#restoreContact() : this.#loseContact(LINK_DOWN)
      case 'closed':
        if (this.#active) this.#active.hasLeft = input.reason === undefined
        return this.#loseContact(input.reason ?? 'the active closed the channel')
      case 'machine':
        return this.#machineChanged(input)
      case 'stalled':
        return this.#stalled(input.ms)
      case 'applied':
        this.#reconsider('its last checkpoint has since arrived')
        return this.#loadIfFinal(input.checkpoint)
      case 'lease-seen':
        return this.#leaseSeen(input.view)
      case 'lease-required':
        this.#isLeaseRequired = input.isOn
        return
      case 'read':
        if (state.name === 'reading') this.#decide(state.attempt, input.view)
        return
      case 'watched':
        if (state.name === 'awaiting-update') this.#watched(state, input.hasChanged)
        return
      case 'delayed':
        if (state.name === 'backing-off' || state.name === 'patient') this.#contend(state.attempt)
        return
      case 'lease-error':
        if ('attempt' in state) this.#leaseFailed(state.attempt, input.error)
        return
      case 'replication-ended':
        this.#replication = 'ended'
        if (state.name === 'preparing') this.#request(state.attempt, state.claim)
        return
      case 'granted':
        return this.#granted(input.claim, input.lease)
      case 'promoted':
        if (state.name === 'promoting') this.#state = { name: 'taken-over' }
        return
      case 'exited':
        // The lease is on its way here. Taking and releasing it lets the source resume at once.
        if (this.#replication === 'running' || state.name === 'promoting') this.#end(input.error)
        return
      case 'disk-missing':
        // With the active host gone, the files that are open here may be the last copy of the disk.
        if (state.name === 'following' || state.name === 'refused') this.#end(input.error)
        return
      case 'failed':
        return this.#end(input.error)
    }
  }

  /** True until it has got the lease or has ended. */
  get #isStandingBy(): boolean {
    return this.#state.name === 'following' || 'attempt' in this.#state
  }

  #end(error: Error): void {
    if (this.#state.name === 'taken-over' || this.#state.name === 'ended') return
    this.#state = { name: 'ended' }
    this.#effects.push({ type: 'cancel' }, { type: 'end', error })
  }

  // ---- following the active host ---------------------------------------------------------------

  #opened(channel: Channel, purpose: string): void {
    const fencing = parseFencing(purpose)
    if (
      !this.#isStandingBy ||
      fencing === undefined ||
      fencing < this.#facts.fencing ||
      fencing < (this.#active?.fencing ?? 0n)
    ) {
      const error = new NotInSyncError(`this standby does not accept ${purpose}`)
      this.#effects.push({ type: 'reject', channel, error })
    } else if (this.#replication !== 'running') {
      const error = new NotInSyncError('it has loaded the guest for a move that did not happen')
      this.#effects.push({ type: 'reject', channel, error })
      this.#end(error)
    } else {
      this.#restoreContact()
      this.#active = { fencing, isDown: false, hasLeft: false }
      this.#effects.push({ type: 'follow', channel, watchesMachine: isLasting(this.#config) })
    }
  }

  #machineChanged({ isDown, isLinkUp }: { isDown: boolean; isLinkUp: boolean }): void {
    if (this.#active) this.#active.isDown = isDown
    // A request that is under way seizes the lease or waits for it, so it must be replaced.
    const missedAt = this.#missedAt
    this.#restoreContact()
    if (isDown) this.#loseContact('its machine does not respond', missedAt)
    else if (!isLinkUp) this.#loseContact(LINK_DOWN, missedAt)
  }

  /**
   * Treats a released lease as the loss of the active host. This is the earlier sign: a dying
   * process closes its sockets long after its guard has released the lease.
   */
  #leaseSeen(view: KnownLease): void {
    this.#known = view
    this.#loadIfFinal(this.#facts.checkpoint)
    const isFree = view.holder === undefined && view.epoch === this.#active?.fencing
    if (isFree) this.#loseContact('its lease was released')
    if (this.#state.name === 'patient') this.#contend(this.#state.attempt)
    // A lease that lasts accepts an update however late it arrives.
    if (this.#permits(view)) this.#reconsider('its last update has arrived')
  }

  /** Loads a move's final checkpoint without waiting for the source to close its channel. */
  #loadIfFinal(applied: CheckpointName | undefined): void {
    const { epoch = 0n, record } = this.#known ?? {}
    const final = record && finalCheckpointFor({ epoch, record }, this.#config.self)
    if (final === undefined || !this.#isStandingBy || !this.#facts.isDiskWhole) return
    if (final.fencing === applied?.fencing && final.counter === applied.counter) this.#loadEarly()
  }

  /**
   * Starts the load, which takes longer than getting the lease. The guest still runs only under the
   * lease. A QEMU loads only once, so this standby can follow no further checkpoint: if the guest
   * returns to the source, this process ends, and its successor needs a full copy.
   */
  #loadEarly(): void {
    if (this.#replication !== 'running') return
    this.#replication = 'ending'
    this.#effects.push({ type: 'load-early' })
  }

  // ---- taking over -----------------------------------------------------------------------------

  get #missedAt(): MonotonicMs {
    return 'attempt' in this.#state ? this.#state.attempt.missedAt : this.#facts.now
  }

  #restoreContact(): void {
    if (!('attempt' in this.#state)) return
    this.#state = { name: 'following' }
    this.#effects.push({ type: 'cancel' })
  }

  #loseContact(why: string, missedAt = this.#facts.now): void {
    if (this.#state.name === 'following') this.#beginAttempt(why, missedAt)
  }

  #reconsider(why: string): void {
    if (this.#state.name === 'refused') this.#beginAttempt(why, this.#facts.now)
  }

  #beginAttempt(why: string, missedAt: MonotonicMs): void {
    this.#effects.push({ type: 'contact-lost', why })
    this.#contend({ missedAt, tried: -1n })
  }

  /** Uses the known lease if that allows a takeover. A stale one is safe: it has a version. */
  #contend(attempt: Attempt): void {
    const known = this.#known
    if (known !== undefined && known.version > attempt.tried && this.#permits(known)) {
      return this.#decide(attempt, known)
    }
    this.#state = { name: 'reading', attempt }
    this.#effects.push({ type: 'read' })
  }

  /** Withdraws a request that waits for the lease to expire, if this stall calls for patience. */
  #stalled(ms: number): void {
    const [state, known] = [this.#state, this.#known]
    this.#patience.stalled(ms, this.#facts.now)
    if (state.name === 'requesting' && known) this.#wait(state.attempt.missedAt, known)
  }

  /** Returns true if the followed host still has a lease that lasts, and its kernel answers. */
  #isOnlySilent({ epoch, holder, record }: KnownLease): boolean {
    const isHeld = holder !== undefined && epoch === this.#active?.fencing
    const isWatched = isLasting(this.#config) && record?.isLasting === true
    return isHeld && isWatched && !this.#active?.isDown && record.departure === undefined
  }

  /** Begins to wait, and returns true, if it is too early to ask for the lease. */
  #wait(missedAt: MonotonicMs, view: KnownLease): boolean {
    const { now, unixMs } = this.#facts
    const takenOverMsAgo = unixMs - (view.record?.takenOverAt ?? -Infinity)
    const ms = this.#patience.askAt({ since: missedAt, takenOverMsAgo }) - now
    if (ms <= 0 || !this.#isOnlySilent(view)) return false
    this.#state = { name: 'patient', attempt: { missedAt, tried: view.version - 1n } }
    this.#effects.push({ type: 'patient' }, { type: 'delay', ms })
    return true
  }

  #decide({ missedAt }: Attempt, view: KnownLease): void {
    const { self, ttlMs } = this.#config
    const { record, version } = view
    const attempt = { missedAt, tried: version }
    if (record === undefined)
      return this.#end(new RecordError('the record of the VM is not readable'))
    if (record.state === 'stopped') return this.#end(new GuestEndedError('the guest has shut down'))
    if (this.#whyNot(record) !== undefined) {
      this.#state = { name: 'awaiting-update', attempt, record }
      this.#effects.push({ type: 'await-change', version, withinMs: ttlMs })
      return
    }
    if (this.#wait(missedAt, view)) return
    const noted = this.#isOnlySilent(view) && { takenOverAt: this.#facts.unixMs }
    const inherited = { ...(this.#isHolder(view) ? withStayingSource(record) : record), ...noted }
    const { after, init } = claimAfter({ ...view, record: inherited }, this.#config)
    const isDown = this.#active?.isDown === true && !this.#isLeaseRequired
    const seize = maySeize(after, { followed: this.#active?.fencing, isDown })
    const acceptsTransfer = isSoleTarget(record, self)
    const claim = { after, init: { ...init, seize, acceptsTransfer } }
    if (acceptsTransfer && this.#active?.hasLeft === true && this.#replication !== 'ended') {
      this.#state = { name: 'preparing', attempt, claim }
      this.#loadEarly()
    } else this.#request(attempt, claim)
  }

  #request(attempt: Attempt, claim: LeaseClaim): void {
    this.#state = { name: 'requesting', attempt }
    this.#effects.push({ type: 'acquire', claim })
  }

  #watched({ attempt, record }: { attempt: Attempt; record: VmRecord }, hasChanged: boolean): void {
    const why = this.#whyNot(record)
    if (hasChanged || why === undefined) return this.#contend(attempt)
    this.#state = { name: 'refused', attempt }
    this.#effects.push({
      type: 'refused',
      error: new NotInSyncError(`${why}: it does not take over`),
    })
  }

  #leaseFailed(attempt: Attempt, error: Error & { readonly code?: string }): void {
    if (error.code === 'ERR_LEASE_CHANGED') return this.#contend(attempt)
    const why = TRANSIENT_REFUSALS.get(error.code)
    if (why === undefined) return this.#end(error)
    this.#state = { name: 'backing-off', attempt }
    this.#effects.push({ type: 'retrying', why }, { type: 'delay', ms: RECONNECT_MS })
  }

  /** A grant counts in every state, because it may have overtaken the cancellation. */
  #granted({ after, init }: LeaseClaim, lease: Lease): void {
    const { self } = this.#config
    const times = { missedAt: this.#missedAt, grantedAt: this.#facts.now }
    const isLoading = this.#replication !== 'running'
    const isTransferred = this.#isHolder(after) && !isLoading
    const standbys = standbysKept(after.record, { self, isTransferred })
    if (this.#state.name !== 'ended') this.#state = { name: 'promoting' }
    this.#replication = 'ended'
    // A deposed host could go on releasing output with further acknowledgements.
    if (!isLoading) this.#effects.push({ type: 'end-replication' })
    const promote = { type: 'promote', lease, record: init.record, standbys, ...times } as const
    this.#effects.push(promote, { type: 'cancel' })
  }

  /** Returns true if the lease was transferred to this host. */
  #isHolder({ holder }: Pick<KnownLease, 'holder'>): boolean {
    const { self, holderOf = (id) => id } = this.#config
    return holder === holderOf(self)
  }

  #permits({ record }: KnownLease): boolean {
    return record?.state === 'running' && this.#whyNot(record) === undefined
  }

  /** Returns the reason why this standby may not take over, or undefined if it may. */
  #whyNot(record: VmRecord): string | undefined {
    const { self, vm } = this.#config
    if (!record.inSync.includes(self)) return `${self} is not in the in-sync set of ${vm}`
    if (this.#facts.checkpoint === undefined) return `${self} has no complete checkpoint of ${vm}`
    if (!this.#facts.isDiskWhole) return `${self} lacks some of the disk of ${vm}`
    return undefined
  }
}

function parseFencing(purpose: string): FencingEpoch | undefined {
  const digits = /\/(\d{1,19})$/.exec(purpose)?.[1]
  return digits === undefined ? undefined : BigInt(digits)
}
