import type { BulkChannel, FencingLease, NodeId } from '@mycelium/interface'
import { errorOf } from '@mycelium/interface/errors'
import { unlessAborted } from '@mycelium/interface/system'
import { JOIN_PAGES_MAX } from '../constants.ts'
import {
  encodeRecord,
  type Holder,
  type HolderRecord,
  includesHolder,
  isLeftToLeaving,
  sameHolders,
} from '../core/holders.ts'
import { FrameError, OrderError, RamClosedError } from '../errors.ts'
import type { Region } from '../region-types.ts'
import { Calls } from './calls.ts'
import { type MemoryConfig, purposeOf } from './config.ts'
import { INCARNATION_BYTES, JOIN_LOOK_MS, SUSPENDED_MS_MAX } from './constants.ts'
import type { Work } from './draft.ts'
import { dropLateStandbys } from './late-standbys.ts'
import type { Sender } from './replication.ts'

export interface TermInit {
  readonly region: Region
  readonly lease: FencingLease
  readonly self: Holder
  /** The lease's record. If it has none yet, this one has no holders. */
  readonly record: HolderRecord
  report(reason: Error): void
  /** Called when the term takes calls. */
  started(): void
  /** Called when it takes no more. Returns the error for those that remain. */
  ended(): Error
  /** Ends the term. It must abort when the lease is lost. */
  readonly signal: AbortSignal
}

interface Standby extends Holder {
  readonly channel: BulkChannel
}

/** The work of a primary under one grant of the lease. */
export class Term {
  readonly #config: MemoryConfig
  readonly #init: TermInit
  readonly #primary: Sender
  readonly #calls = new Calls()
  readonly #standbys = new Map<NodeId, Standby>()
  #record: HolderRecord
  #isRecording = false
  #wake: () => void = () => {}
  #cancelExpiry: () => void = () => {}
  #handedOver: PromiseWithResolvers<void> | undefined

  constructor(config: MemoryConfig, init: TermInit) {
    this.#config = config
    this.#init = init
    this.#record = init.record
    this.#primary = config.replication.createSender(init.region, init.lease.epoch)
    this.#primary.addEventListener('backup:phase', () => this.#wake())
    this.#primary.addEventListener('backup:lost', ({ detail: { id, reason } }) => {
      this.#standbys.delete(id)
      if (!init.signal.aborted) init.report(reason)
      this.#wake()
    })
    init.signal.addEventListener('abort', () => this.#wake())
  }

  /** Queues an update or a read. Call it only between `started` and `ended`. */
  call(work: Work, signal: AbortSignal | undefined): Promise<unknown> {
    this.#wake()
    return this.#calls.add(work, signal)
  }

  /** The other members that are holders, and are connected now. */
  get holders(): NodeId[] {
    return [...this.#standbys.values()]
      .filter((one) => one.channel.state === 'open' && includesHolder(this.#record.holders, one))
      .map(({ member }) => member)
  }

  /**
   * Returns a promise if this process is the only holder, and another is catching up. It resolves
   * when that is no longer so. Call it only between `started` and `ended`.
   */
  handOver(): Promise<void> | undefined {
    if (!this.#isNeeded()) return undefined
    this.#wake()
    return (this.#handedOver ??= Promise.withResolvers()).promise
  }

  #isNeeded(): boolean {
    const standbys = this.#primary.standbys()
    const isBehind = standbys.some(({ phase }) => phase !== 'in-sync' || this.#isRecording)
    return isBehind && this.#record.holders.length > 0 && this.holders.length === 0
  }

  /** Serves until the term ends, and rejects with the reason. */
  async run(): Promise<never> {
    const over = new AbortController()
    let accepting: Promise<void> | undefined
    try {
      this.#watchExpiry()
      await this.#primary.start({ signal: this.#init.signal })
      accepting = this.#accept(over.signal)
      this.#init.started()
      return await this.#replicate()
    } finally {
      this.#cancelExpiry()
      this.#handedOver?.resolve()
      this.#calls.end(this.#init.ended())
      over.abort()
      await accepting
      const reason = new RamClosedError('the primary has ended')
      for (const { channel } of this.#standbys.values()) channel.abort(reason)
      await this.#primary.stop()
    }
  }

  /** Gives the lease up when it expires. Time alone does not end a lease that may be seized. */
  #watchExpiry(): void {
    const { clock } = this.#config.cluster
    const { lease } = this.#init
    if (clock.now() >= lease.validUntil) return void lease[Symbol.asyncDispose]()
    const at = Math.min(lease.validUntil, clock.now() + this.#config.ttlMs)
    this.#cancelExpiry = clock.schedule(at, () => this.#watchExpiry())
  }

  async #accept(signal: AbortSignal): Promise<void> {
    const prefix = purposeOf(this.#config, this.#init.lease.epoch)
    try {
      for await (const channel of this.#config.cluster.channels.accept(prefix, { signal })) {
        try {
          this.#attach(channel, channel.purpose.slice(prefix.length))
        } catch (error) {
          channel.abort(errorOf(error))
          this.#init.report(errorOf(error))
        }
      }
    } catch (error) {
      if (!signal.aborted) this.#init.report(errorOf(error))
    }
  }

  #attach(channel: BulkChannel, incarnation: string): void {
    const { remote: member } = channel
    if (incarnation.length !== 2 * INCARNATION_BYTES) {
      throw new FrameError(`${member} has opened ${channel.purpose}, which names no incarnation`)
    }
    this.#standbys.get(member)?.channel.abort(new OrderError(`${member} has dialed again`))
    void this.#primary.detach(member)
    this.#primary.attach(channel)
    this.#standbys.set(member, { member, incarnation, channel })
    const { clock } = this.#config.cluster
    let cancel = (): void => {}
    channel.addEventListener('suspended', () => {
      cancel = clock.schedule(clock.now() + SUSPENDED_MS_MAX, () => {
        channel.abort(new RamClosedError(`${member} has had no link for ${SUSPENDED_MS_MAX} ms`))
      })
    })
    channel.addEventListener('resumed', () => cancel())
    channel.addEventListener('closed', () => cancel())
  }

  /** Alternates between running calls and taking a checkpoint, so that the two never overlap. */
  async #replicate(): Promise<never> {
    const { standbysMin, cluster, replication } = this.#config
    const { region, signal } = this.#init
    // While this is false, holders may lack the present image, and no call adds to what they lack.
    let isConfirmed = false
    for (;;) {
      // This collects more calls, and lets the lease be renewed under a caller that never pauses.
      await replication.nextTurn()
      signal.throwIfAborted()
      if (this.#handedOver && !this.#isNeeded()) this.#handedOver.resolve()
      const { promise: woken, resolve } = Promise.withResolvers<void>()
      this.#wake = resolve
      const standbys = this.#primary.standbys()
      const behind = standbys.filter(({ phase }) => phase !== 'in-sync')
      const hasEnough = standbys.length - behind.length >= standbysMin
      if (hasEnough && isConfirmed) this.#calls.run(region.buffer)
      const mayJoin = behind.some(
        ({ phase, missingPages }) => phase === 'filling' && missingPages <= JOIN_PAGES_MAX,
      )
      if (mayJoin || (hasEnough && (!isConfirmed || this.#calls.hasAnswers))) {
        isConfirmed = await this.#confirm()
        if (isConfirmed && this.#calls.answer()) continue
      }
      const lookAt = cluster.clock.now() + JOIN_LOOK_MS
      const cancel =
        behind.length > 0 || (hasEnough && !isConfirmed)
          ? cluster.clock.schedule(lookAt, resolve)
          : undefined
      await woken
      cancel?.()
    }
  }

  /** Takes a checkpoint. Resolves to true if enough standbys hold it, and the record says so. */
  async #confirm(): Promise<boolean> {
    const { standbysMin, cluster } = this.#config
    const { lease, self, signal } = this.#init
    const standbys = await this.#checkpoint()
    if (standbys.length < standbysMin) return false
    const holders = [self, ...standbys]
    if (!sameHolders(holders, this.#record.holders)) {
      if (isLeftToLeaving(this.#record, holders, cluster.changes?.leaving() ?? [])) return false
      const record = { ...this.#record, holders }
      // A failure ends the term, because the record is then unknown.
      this.#isRecording = true
      await lease.update(encodeRecord(record), { signal })
      this.#isRecording = false
      this.#record = record
    }
    // A process that was paused gets here before the timer fires.
    if (cluster.clock.now() >= lease.validUntil) await lease[Symbol.asyncDispose]()
    lease.lost.throwIfAborted()
    return true
  }

  /** Takes a checkpoint, and resolves to the standbys that hold it. */
  async #checkpoint(): Promise<Holder[]> {
    // Only a standby that is attached now can acknowledge, whoever takes its place meanwhile.
    const attached = [...this.#standbys.values()]
    const epoch = await this.#primary.beginEpoch()
    await epoch.capture()
    const { acknowledged } = await epoch.seal()
    const stopPolling = dropLateStandbys({
      clock: this.#config.cluster.clock,
      standbysMin: this.#config.standbysMin,
      standbys: () => this.#primary.standbys(),
      channelOf: (member) => this.#standbys.get(member)?.channel,
    })
    const { by } = await unlessAborted(acknowledged, this.#init.signal).finally(stopPolling)
    return attached
      .filter(({ member }) => by.includes(member))
      .map(({ member, incarnation }) => ({ member, incarnation }))
  }
}
