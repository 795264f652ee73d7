import assert from 'node:assert/strict'
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Clock, FencingLease, NodeId, VmPort } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { RELEASE_MS_MAX, UPDATE_RETRY_MS } from './constants.ts'
import { type CapturedLines, OutputGate } from './core/output-gate.ts'
import {
  ProtectionCore,
  type ProtectionEffect,
  type ProtectionInput,
  type UnprotectedPolicy,
} from './core/protection.ts'
import {
  decodeVmRecord,
  encodeVmRecord,
  LAST_LINES_MAX,
  lastLinesOf,
  type VmRecord,
} from './core/vm-record.ts'
import { NotMovedError } from './errors.ts'
import type { EndophyteEvents } from './host-types.ts'
import { sleep } from './sleep.ts'
import type { StatusLines } from './status-lines.ts'

export interface OutputCommitDeps {
  readonly lease: FencingLease
  readonly clock: Clock
  readonly lines: StatusLines
  readonly unprotected: UnprotectedPolicy
  /** No update of the record begins after its abort. */
  readonly signal: AbortSignal
  emit<Name extends keyof EndophyteEvents>(name: Name, detail: EndophyteEvents[Name]): void
  /** Output waits that is in no epoch yet. */
  waiting(): void
  /** Where the guest's network card is plugged in. */
  readonly port?: VmPort | undefined
  /**
   * Present while the disk here lacks something that the guest takes for durable. Resolves when it
   * has that. If it rejects, the guest is ended here, and nothing more of it is seen.
   */
  unsettled(): Promise<void> | undefined
  /** The record says that the guest has shut down. */
  stopped(): void
}

const UNPROTECTED_LINES: Readonly<Record<UnprotectedPolicy, string>> = {
  continue: 'unprotected: nobody else holds the guest, which is lost if this host dies',
  hold: 'unprotected: what the guest says waits until a backup holds it',
}

/** The I/O shell around {@link ProtectionCore} and {@link OutputGate}: record, output (console and
 * network), and who is in sync. */
export class OutputCommit {
  readonly #deps: OutputCommitDeps
  readonly #protection: ProtectionCore
  readonly #output = new OutputGate()
  /** Output must wait for backups, unless it is shown all the same by best effort. */
  #isHeld = true
  #isBestEffort = false
  /** Output passes at once. This follows the two above when the disk here has settled. */
  #isOpen = false
  #holds = 0
  /** The end of the steps that wait for the disk here, in order. */
  #deferred: Promise<void> | undefined
  #captures = 0
  /** The guest has sent something since the last capture, and it waits. */
  #hasSent = false
  /** The record has changed. */
  #updated: () => void = () => {}
  #isDiskWaiting = false
  #releasedEpoch = 0
  /** Nobody could take over, and that was said. */
  #isUnprotected = false
  #lastLines: readonly string[] = []
  /** Nobody has ended the guest: what it said last tells why it ended. */
  hasEndedByItself = false

  /** @param record - as committed with the grant of the lease */
  constructor(deps: OutputCommitDeps, record: Uint8Array) {
    this.#deps = deps
    this.#protection = new ProtectionCore(decodeVmRecord(record), deps.unprotected)
  }

  /** Who holds the guest, as committed. */
  get inSync(): readonly NodeId[] {
    return this.#protection.inSync
  }

  /**
   * Resolves when the record says that the guest has departed, and that `to` holds it. Rejects when
   * that cannot be, or takes longer than {@link RELEASE_MS_MAX}.
   */
  async departed(to: NodeId): Promise<void> {
    const { clock, signal } = this.#deps
    const until = clock.now() + RELEASE_MS_MAX
    while (!this.#protection.hasDeparted && !signal.aborted && clock.now() < until) {
      await new Promise<void>((resolve) => {
        const cancel = clock.schedule(until, resolve)
        this.#updated = () => {
          cancel()
          resolve()
        }
        signal.addEventListener('abort', this.#updated, { once: true })
      })
    }
    if (this.#protection.hasDeparted && this.inSync.includes(to)) return
    throw new NotMovedError(`the lease does not say in time that the guest moves to ${to}`)
  }

  /** It may take over as it is: for a moment nothing may be written there. */
  mustStay(node: NodeId): boolean {
    return this.#protection.mustStay(node)
  }

  /** Output waits until backups have the epoch. */
  get isHeld(): boolean {
    return this.#isHeld && !this.#isBestEffort
  }

  /** The last epoch that whoever could take over holds; 0: none. */
  get releasedEpoch(): number {
    return this.#releasedEpoch
  }

  /** The guest waits for the next epoch, which should come soon: its output, or its disk. */
  get isWaiting(): boolean {
    return this.#output.isWaiting || this.isAwaited
  }

  /** By a program, which may do nothing meanwhile: behind the network, or in the guest. */
  get isAwaited(): boolean {
    return this.#hasSent || this.#isDiskWaiting
  }

  /** The guest does not write on before the next epoch. */
  waitForDisk(): void {
    this.#isDiskWaiting = true
    this.#deps.waiting()
  }

  /** While it is on, what the guest says is let out at once: a failover may undo it. */
  set isBestEffort(isOn: boolean) {
    if (isOn === this.#isBestEffort) return
    this.#isBestEffort = isOn
    if (isOn) this.#open()
    else if (this.#isHeld) this.#hold()
  }

  protect(input: ProtectionInput): void {
    for (const effect of this.#protection.step(input)) this.#perform(effect)
  }

  /** What the guest printed. */
  print(lines: readonly string[]): void {
    this.#lastLines = [...this.#lastLines, ...lines].slice(-LAST_LINES_MAX)
    const wasFull = this.#output.isFull
    this.#show(this.#output.print(lines))
    if (this.#output.isFull && !wasFull) {
      this.#deps.lines.say('too much output waits for the backups: what comes now is dropped')
    }
    if (this.isWaiting) this.#deps.waiting()
  }

  /** What the guest's network card sent. */
  send(frames: Uint8Array): void {
    const { port } = this.#deps
    port?.send(frames)
    if (port === undefined || this.#isOpen) return
    this.#hasSent = true
    this.#deps.waiting()
  }

  /** The guest stands still: what it has printed is part of this epoch. */
  capture(): CapturedLines {
    this.#captures++
    this.#hasSent = false
    this.#isDiskWaiting = false
    this.#deps.port?.capture()
    return this.#output.capture()
  }

  /** The captured epoch has got its number. */
  sealed(captured: CapturedLines, epoch: number): void {
    // Frames went out under this number before the epoch had it.
    assert.equal(epoch, this.#captures, 'epochs are numbered as they are captured')
    this.#show(this.#output.sealed(captured, epoch))
  }

  #hold(): void {
    this.#holds++
    this.#isOpen = false
    this.#output.hold()
    this.#deps.port?.hold()
  }

  #open(): void {
    const holds = this.#holds
    this.#whenSettled(() => {
      if (this.#holds !== holds) return // a backup has come meanwhile
      this.#isOpen = true
      this.#hasSent = false
      this.#show(this.#output.open())
      this.#deps.port?.open()
    })
  }

  /**
   * After a power failure of all hosts the guest may boot from the disk here. So output waits for
   * that disk as it does for those of the backups.
   */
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

  #show(lines: readonly string[]): void {
    if (lines.length > 0) this.#deps.emit('output', { lines })
  }

  #perform(effect: ProtectionEffect): void {
    switch (effect.type) {
      case 'update':
        void this.#update(effect.record)
        break
      case 'hold':
        this.#isHeld = true
        if (!this.#isBestEffort) this.#hold()
        break
      case 'release':
        this.#releasedEpoch = effect.epoch
        this.#whenSettled(() => {
          this.#show(this.#output.release(effect.epoch))
          this.#deps.port?.release(effect.epoch)
        })
        break
      case 'open':
        this.#isHeld = false
        this.#open()
        break
      case 'in-sync':
        this.#deps.emit('in-sync', { members: effect.members })
        this.#tellProtection(effect.members)
        break
      case 'stopped':
        this.#whenSettled(() => this.#deps.stopped())
        break
    }
  }

  /** That a guest is protected at first is what everybody expects. */
  #tellProtection(members: readonly NodeId[]): void {
    const isUnprotected = members.length === 0
    if (isUnprotected === this.#isUnprotected) return
    this.#isUnprotected = isUnprotected
    this.#deps.lines.say(
      isUnprotected
        ? UNPROTECTED_LINES[this.#deps.unprotected]
        : `protected again: ${members.join(', ')} holds the guest`,
    )
  }

  async #update(wanted: VmRecord): Promise<void> {
    const { lease, clock, signal, lines, unsettled } = this.#deps
    try {
      // A backup that leaves takes with it what only it has made durable.
      await unsettled()
    } catch {
      return // the record goes on naming those who have it
    }
    const isEnd = wanted.state === 'stopped' && this.hasEndedByItself
    // The end is heard on another socket than the console: by now all of that is read.
    for (let turn = 0; isEnd && turn < 2; turn++) await nextTurn()
    const record = isEnd ? { ...wanted, lastLines: lastLinesOf(this.#lastLines) } : wanted
    try {
      await lease.update(encodeVmRecord(record), { signal })
    } catch (error) {
      if (signal.aborted) return
      const text = messageOf(error)
      lines.say(`the record was not updated, trying again: ${text}`, 'record')
      await sleep(clock, UPDATE_RETRY_MS, signal)
      this.protect({ type: 'update-failed' })
      return
    }
    lines.over('record')
    this.protect({ type: 'updated' })
    this.#updated()
  }
}
