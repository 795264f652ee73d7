/** The shell around the real {@link ProtectionCore}. It mirrors output-commit.ts and its timer. */
import type { Clock, NodeId } from '@mycelium/interface'
import type {
  ProtectionCore,
  ProtectionEffect,
  ProtectionInput,
} from '../../src/core/protection.ts'
import { encodeVmRecord, type VmRecord } from '../../src/core/vm-record.ts'
import type { Flusher } from './disk.ts'
import type { Guest, History } from './judge.ts'
import type { Lease } from './lease-client.ts'
import { after, note } from './events.ts'
import type { Scenario } from './scenario.ts'

const UPDATE_RETRY_MS = 20

export interface OutputCommitDeps {
  readonly scenario: Scenario
  readonly clock: Clock
  readonly guest: Guest
  readonly lease: Lease
  readonly flusher: Flusher
  readonly isLeaseRequired: boolean
  confirmed(channels: readonly number[]): void
  /** Called when the lease becomes late. */
  late(): void
  blocked(): void
  stopped(): void
}

export class OutputCommit {
  readonly core: ProtectionCore
  isInTime = true
  /** True once the guest no longer runs under this lease. */
  isOver = false
  readonly #deps: OutputCommitDeps
  readonly #captured: History[] = []
  #isHeld = true
  #isOpen = false
  #holds = 0
  #cancelTimer = (): void => {}

  constructor(deps: OutputCommitDeps, record: VmRecord, kept: readonly NodeId[]) {
    const { code, setup } = deps.scenario
    this.#deps = deps
    this.core = new code.ProtectionCore(record, setup.unprotected, kept)
  }

  get isHeld(): boolean {
    return this.#isHeld && !this.#deps.scenario.setup.isBestEffort
  }

  start(): void {
    this.#deps.lease.onRenewed = () => this.#followLease()
    if (this.#deps.isLeaseRequired) this.#stepLease()
    this.#followLease()
    this.protect({ type: 'begin' })
  }

  protect(input: ProtectionInput): void {
    if (this.isOver) return
    this.#checkTime()
    for (const effect of this.core.step(input)) this.#perform(effect)
    if (this.core.isBlocked) this.#deps.blocked()
  }

  /** Accepts the output of the guest's last step. */
  print(): void {
    const { scenario, guest } = this.#deps
    this.#checkTime()
    if (this.#isOpen || scenario.setup.isBestEffort) scenario.judge.sees(guest, guest.memory)
  }

  /** Assigns the buffered output to a new checkpoint, and returns its number. */
  /** The number of the next checkpoint. */
  get openEpoch(): number {
    return this.#captured.length + 1
  }

  capture(): number {
    return this.#captured.push(this.#deps.guest.memory)
  }

  #followLease(): void {
    const { clock, lease, guest } = this.#deps
    if (this.isOver || !guest.lasts) return
    this.#checkTime()
    this.#cancelTimer()
    if (!this.isInTime) return
    this.#cancelTimer = clock.schedule(Math.ceil(lease.validUntil), () => this.#followLease())
  }

  #checkTime(): void {
    const { scenario, lease, guest } = this.#deps
    const isInTime = !guest.lasts || lease.isInTime
    if (isInTime === this.isInTime) return
    this.isInTime = isInTime
    note(scenario, guest.host, isInTime ? 'lease: in time again' : 'lease: late')
    if (!isInTime) this.#deps.late()
    this.#stepLease()
  }

  #stepLease(): void {
    this.protect({ type: 'lease', isInTime: this.isInTime, isRequired: this.#deps.isLeaseRequired })
  }

  #perform(effect: ProtectionEffect): void {
    switch (effect.type) {
      case 'update':
        return this.#deps.flusher.whenSettled(() => this.#update(effect.record))
      case 'hold':
        this.#holds++
        this.#isHeld = true
        this.#isOpen = false
        return
      case 'release':
        return this.#release(this.#captured[effect.epoch - 1])
      case 'open':
        return this.#open()
      case 'confirmed':
        return this.#deps.confirmed(effect.channels)
      case 'in-sync':
        return
      case 'stopped':
        return this.#deps.flusher.whenSettled(() => this.#deps.stopped())
    }
  }

  #release(history: History | undefined): void {
    const { scenario, guest, flusher } = this.#deps
    if (history === undefined) return
    if (!this.isInTime) scenario.world.coverage.hit('output: released under a late lease')
    const show = (): void => scenario.judge.sees(guest, history)
    if (scenario.code.shellBug === 'output does not wait for the own flush') show()
    else flusher.whenSettled(show)
  }

  #open(): void {
    const holds = this.#holds
    this.#isHeld = false
    this.#deps.flusher.whenSettled(() => {
      if (this.isOver) return
      this.#checkTime()
      if (this.#holds !== holds) return
      this.#isOpen = true
      this.print()
    })
  }

  #update(record: VmRecord): void {
    const { lease, clock } = this.#deps
    if (this.isOver) return
    lease.change({ op: 'update', record: encodeVmRecord(record) }, (isDone) => {
      if (isDone) this.protect({ type: 'updated' })
      else after(clock, UPDATE_RETRY_MS, () => this.protect({ type: 'update-failed' }))
    })
  }
}
