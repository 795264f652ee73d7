/** The simulated output and record updates around the real {@link OutputCommitCore}. */
import type { Clock, NodeId } from '@mycelium/interface'
import {
  OutputCommitCore,
  type OutputEffect,
  type OutputInput,
} from '../../src/core/checkpoint/output-commit.ts'
import { encodeVmRecord, type VmRecord } from '../../src/core/vm-record.ts'
import { LeaseTimer } from '../../src/lease/lease-timer.ts'
import type { Flusher } from './disk.ts'
import { after, note } from './events.ts'
import type { Guest, History } from './judge.ts'
import type { Lease } from './lease-client.ts'
import type { Scenario } from './scenario.ts'

const UPDATE_RETRY_MS = 20

export interface OutputCommitDeps {
  readonly scenario: Scenario
  readonly clock: Clock
  readonly guest: Guest
  readonly lease: Lease
  readonly flusher: Flusher
  /** Aborts when the guest no longer runs under this lease. */
  readonly signal: AbortSignal
  leaseChanged(isInTime: boolean): void
  confirmed(channels: readonly number[]): void
  blocked(standbys: readonly NodeId[]): void
  updated(): void
  stopped(): void
}

export class OutputCommit {
  readonly core: OutputCommitCore
  readonly leaseTimer: LeaseTimer
  readonly #deps: OutputCommitDeps
  readonly #captured: History[] = []

  constructor(deps: OutputCommitDeps, record: VmRecord, kept: readonly NodeId[]) {
    const { scenario, guest } = deps
    this.#deps = deps
    this.core = new OutputCommitCore(record, scenario.setup.unprotected, kept)
    const changed = (isInTime: boolean): void => {
      note(scenario, guest.host, isInTime ? 'lease: in time again' : 'lease: late')
      deps.leaseChanged(isInTime)
      this.step({ type: 'lease-time', isInTime })
    }
    this.leaseTimer = new LeaseTimer({ ...deps, changed })
  }

  /** The number of the next checkpoint. */
  get openEpoch(): number {
    return this.#captured.length + 1
  }

  step(input: OutputInput): void {
    // Output that was released before the end may still be waiting for the disk.
    if (this.#deps.signal.aborted && input.type !== 'flushed') return
    this.leaseTimer.check()
    for (const effect of this.core.step(input)) this.#perform(effect)
  }

  /** Accepts the output of the guest's last step. */
  print(): void {
    const { scenario, guest } = this.#deps
    this.leaseTimer.check()
    if (this.core.state === 'open') scenario.judge.sees(guest, guest.memory)
  }

  /** Assigns the buffered output to a new checkpoint, and returns its number. */
  capture(): number {
    return this.#captured.push(this.#deps.guest.memory)
  }

  #perform(effect: OutputEffect): void {
    const deps = this.#deps
    switch (effect.type) {
      case 'update':
        return deps.flusher.whenSettled(() => this.#update(effect.record))
      case 'await-flush':
        return deps.flusher.whenSettled(() => this.step({ type: 'flushed', next: effect.next }))
      case 'release':
        return this.#release(this.#captured[effect.epoch - 1])
      case 'open':
        return this.print()
      case 'confirmed':
        return deps.confirmed(effect.channels)
      case 'blocked':
        return deps.blocked(effect.standbys)
      case 'stopped':
        return deps.stopped()
      case 'hold':
      case 'in-sync':
        return
    }
  }

  #release(history: History | undefined): void {
    const { scenario, guest } = this.#deps
    if (history === undefined) return
    const { coverage } = scenario.world
    if (!this.leaseTimer.isInTime) coverage.hit('output: released under a late lease')
    scenario.judge.sees(guest, history)
  }

  #update(record: VmRecord): void {
    const { lease, clock, signal, updated } = this.#deps
    if (signal.aborted) return
    lease.change({ op: 'update', record: encodeVmRecord(record) }, (isDone) => {
      if (isDone) {
        this.step({ type: 'updated' })
        updated()
      } else after(clock, UPDATE_RETRY_MS, () => this.step({ type: 'update-failed' }))
    })
  }
}
