import assert from 'node:assert/strict'
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Clock, NodeId, VmPort } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { pause } from '@mycelium/interface/system'
import type { HeldLease } from '@mycelium/lease'
import { UPDATE_RETRY_MS } from '../constants.ts'
import {
  OutputCommitCore,
  type OutputEffect,
  type OutputInput,
  type RecordInput,
} from '../core/checkpoint/output-commit.ts'
import { type CapturedLines, OutputGate } from '../core/checkpoint/output-gate.ts'
import type { UnprotectedPolicy } from '../core/checkpoint/protection.ts'
import {
  decodeVmRecord,
  encodeVmRecord,
  LAST_LINES_MAX,
  lastLinesOf,
  type VmRecord,
} from '../core/vm-record.ts'
import type { EndophyteEvents } from '../host-types.ts'
import { LeaseTimer } from '../lease/lease-timer.ts'
import type { StatusLines } from '../status-lines.ts'

export interface OutputCommitDeps {
  readonly lease: HeldLease
  readonly clock: Clock
  readonly lines: StatusLines
  readonly unprotected: UnprotectedPolicy
  /** No update of the lease record starts after this signal aborts. */
  readonly signal: AbortSignal
  emit<Name extends keyof EndophyteEvents>(name: Name, detail: EndophyteEvents[Name]): void
  /** Called when buffered output needs a checkpoint. */
  waiting(): void
  /** The port for the guest's network card. */
  readonly port?: VmPort | undefined
  /**
   * Returns a promise while the local disk lacks data that the guest considers durable. If the
   * promise rejects, the guest is ended here and no more output is released.
   */
  unsettled(): Promise<void> | undefined
  /** Called while no output can be released until the lease is renewed. */
  blocked(standbys: readonly NodeId[]): void
  /** Called when the lease becomes late, and when it is in time again. */
  leaseChanged(isInTime: boolean): void
  /** Called with the numbers of the opened channels that may now be used. */
  confirmed(channels: readonly number[]): void
  /** Called when an update of the record is committed. */
  updated(): void
  /** Called once the lease record says that the guest has shut down. */
  stopped(): void
}

const UNPROTECTED_LINES: Readonly<Record<UnprotectedPolicy, string>> = {
  continue: 'unprotected: no standby is in sync, so the guest is lost if this host fails',
  hold: 'unprotected: output waits until a standby is in sync',
}

/**
 * Buffers and releases console and network output, and maintains the lease record. This is the I/O
 * shell around {@link OutputCommitCore} and {@link OutputGate}.
 */
export class OutputCommit {
  readonly #deps: OutputCommitDeps
  readonly #core: OutputCommitCore
  readonly #output = new OutputGate()
  readonly leaseTimer: LeaseTimer
  /** The screen's output that waits for its checkpoint, in order. Each viewer bounds its own. */
  readonly #uncommitted: { readonly epoch: number; readonly release: () => void }[] = []
  /** The tail of the queue of steps that wait for the local disk. */
  #deferred: Promise<void> | undefined
  #captures = 0
  /** True if frames sent since the last capture are buffered. */
  #hasSent = false
  #isDiskWaiting = false
  /** True once a status line has reported that the VM is unprotected. */
  #isUnprotected = false
  #lastLines: readonly string[] = []
  /** True if the guest shut down by itself. Its last console lines then explain why. */
  hasEndedByItself = false

  /** See {@link OutputCommitCore} for `record` and `kept`. */
  constructor(deps: OutputCommitDeps, record: Uint8Array, kept: readonly NodeId[] = []) {
    this.#deps = deps
    this.#core = new OutputCommitCore(decodeVmRecord(record), deps.unprotected, kept)
    const { lease, clock, signal } = deps
    const changed = (isInTime: boolean): void => this.#leaseChanged(isInTime)
    this.leaseTimer = new LeaseTimer({ lease, clock, signal, changed })
  }

  /** While this is on, even output that the standbys have acknowledged needs a lease in time. */
  set isLeaseRequired(isOn: boolean) {
    this.#step({ type: 'lease-required', isOn })
  }

  /** The number of the checkpoint that the guest's latest output belongs to. */
  get openEpoch(): number {
    return this.#captures + 1
  }

  /** The committed in-sync set. */
  get inSync(): readonly NodeId[] {
    return this.#core.protection.inSync
  }

  /** The in-sync standbys that the stored record names, whatever becomes of its updates. */
  get successors(): readonly NodeId[] {
    return this.#core.protection.successors
  }

  /** True once the committed record has the departure of the current move. */
  get hasDeparted(): boolean {
    return this.#core.protection.hasDeparted
  }

  /**
   * Returns true if the node may still take over with its current state, so must not be resynced.
   */
  mustStay(node: NodeId): boolean {
    return this.#core.protection.mustStay(node)
  }

  /** True if output waits until the standbys have its checkpoint. */
  get isHeld(): boolean {
    return this.#core.state === 'held'
  }

  /** The latest checkpoint that every standby which could take over has, or 0. */
  get releasedEpoch(): number {
    return this.#core.releasedEpoch
  }

  /** True if output or a disk write waits for the next checkpoint. */
  get isWaiting(): boolean {
    return this.#output.isWaiting || this.isAwaited
  }

  /**
   * True if a program may be blocked on the next checkpoint: a network client, or a disk writer.
   */
  get isAwaited(): boolean {
    return this.#hasSent || this.#isDiskWaiting
  }

  /** True if the guest's disk writes are blocked until the next checkpoint. */
  get isDiskWaiting(): boolean {
    return this.#isDiskWaiting
  }

  /** Reports that the guest's disk writes are blocked until the next checkpoint. */
  waitForDisk(): void {
    this.#isDiskWaiting = true
    this.#deps.waiting()
  }

  /** While this is on, output is released at once, and a failover may undo it. */
  set isBestEffort(isOn: boolean) {
    this.#step({ type: 'best-effort', isOn })
  }

  protect(input: RecordInput): void {
    this.#step(input)
  }

  /** Accepts console lines from the guest. */
  print(lines: readonly string[]): void {
    this.leaseTimer.check()
    this.#lastLines = [...this.#lastLines, ...lines].slice(-LAST_LINES_MAX)
    const wasFull = this.#output.isFull
    this.#show(this.#output.print(lines))
    if (this.#output.isFull && !wasFull) {
      this.#deps.lines.say('too much output waits for the standbys: further lines are dropped')
    }
    if (this.isWaiting) this.#deps.waiting()
  }

  /** Accepts frames from the guest's network card. */
  send(frames: Uint8Array): void {
    const { port } = this.#deps
    this.leaseTimer.check()
    port?.send(frames)
    if (port === undefined || this.#core.state === 'open') return
    this.#hasSent = true
    this.#deps.waiting()
  }

  /** Calls `release` when output that the guest has produced until now may be shown. */
  whenCommitted(release: () => void): void {
    this.leaseTimer.check()
    if (this.#core.state === 'open') return release()
    this.#uncommitted.push({ epoch: this.openEpoch, release })
    this.#hasSent = true
    this.#deps.waiting()
  }

  /** Assigns the buffered output to the checkpoint being captured. The guest must be paused. */
  capture(): CapturedLines {
    this.#captures++
    this.#hasSent = false
    this.#isDiskWaiting = false
    this.#deps.port?.capture()
    return this.#output.capture()
  }

  /** Reports the number of the captured checkpoint. */
  sealed(captured: CapturedLines, epoch: number): void {
    // The port has already numbered the frames by counting captures.
    assert.equal(epoch, this.#captures, 'epochs are numbered as they are captured')
    this.#show(this.#output.sealed(captured, epoch))
  }

  #leaseChanged(isInTime: boolean): void {
    this.#deps.leaseChanged(isInTime)
    this.#step({ type: 'lease-time', isInTime })
    this.#deps.lines.say(
      isInTime
        ? 'the lease is renewed again'
        : 'the lease is not renewed: the guest runs on, but only a standby can release its output',
    )
  }

  #step(input: OutputInput): void {
    this.leaseTimer.check()
    for (const effect of this.#core.step(input)) this.#perform(effect)
  }

  /** Runs `step` once the local disk has settled, and after all earlier steps. */
  #whenSettled(step: () => void): void {
    const unsettled = this.#deps.unsettled()
    if (unsettled === undefined && this.#deferred === undefined) return step()
    const deferred = Promise.all([this.#deferred, unsettled]).then(() => {
      if (this.#deferred === deferred) this.#deferred = undefined
      step()
    })
    deferred.catch(() => {}) // see `unsettled`
    this.#deferred = deferred
  }

  #releaseUpTo(committed: number): void {
    const count = this.#uncommitted.findLastIndex(({ epoch }) => epoch <= committed) + 1
    for (const { release } of this.#uncommitted.splice(0, count)) release()
  }

  #show(lines: readonly string[]): void {
    if (lines.length > 0) this.#deps.emit('output', { lines })
  }

  #perform(effect: OutputEffect): void {
    const { port } = this.#deps
    switch (effect.type) {
      case 'update':
        return void this.#update(effect.record)
      case 'await-flush':
        return this.#whenSettled(() => this.#step({ type: 'flushed', next: effect.next }))
      case 'hold':
        this.#output.hold()
        return port?.hold()
      case 'release':
        this.#show(this.#output.release(effect.epoch))
        port?.release(effect.epoch)
        return this.#releaseUpTo(effect.epoch)
      case 'open':
        this.#hasSent = false
        this.#show(this.#output.open())
        port?.open()
        return this.#releaseUpTo(Infinity)
      case 'confirmed':
        return this.#deps.confirmed(effect.channels)
      case 'in-sync':
        this.#deps.emit('in-sync', { members: effect.members })
        return this.#reportProtection(effect.members)
      case 'blocked':
        return this.#deps.blocked(effect.standbys)
      case 'stopped':
        return this.#deps.stopped()
    }
  }

  /** Reports changes of protection. The first protection is expected, and is not reported. */
  #reportProtection(members: readonly NodeId[]): void {
    const isUnprotected = members.length === 0
    if (isUnprotected === this.#isUnprotected) return
    this.#isUnprotected = isUnprotected
    this.#deps.lines.say(
      isUnprotected
        ? UNPROTECTED_LINES[this.#deps.unprotected]
        : `protected again: in sync with ${members.join(', ')}`,
    )
  }

  async #update(wanted: VmRecord): Promise<void> {
    const { lease, clock, signal, lines, unsettled } = this.#deps
    try {
      // A departing standby may have the only durable copy of some writes, so flush locally first.
      await unsettled()
    } catch {
      return // the record keeps naming the standbys that have them
    }
    const isEnd = wanted.state === 'stopped' && this.hasEndedByItself
    // The shutdown event and the console use different sockets. Two turns drain the console.
    for (let turn = 0; isEnd && turn < 2; turn++) await nextTurn()
    const record = isEnd ? { ...wanted, lastLines: lastLinesOf(this.#lastLines) } : wanted
    try {
      await lease.update(encodeVmRecord(record), { signal })
    } catch (error) {
      if (signal.aborted) return
      const text = messageOf(error)
      lines.say(`the record was not updated, trying again: ${text}`, 'record')
      await pause(UPDATE_RETRY_MS, signal, clock)
      this.protect({ type: 'update-failed' })
      return
    }
    lines.over('record')
    this.protect({ type: 'updated' })
    // A further update that this step has begun must leave before a handover ends the lease.
    queueMicrotask(() => this.#deps.updated())
  }
}
