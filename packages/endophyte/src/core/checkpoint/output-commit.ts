/**
 * Decides when an active host's output leaves, without I/O. {@link ProtectionCore} says what the
 * standbys allow. This core adds best-effort mode and the host's own disk: after a power failure of
 * all hosts the guest may boot from that disk, so output waits for it as for the standbys' disks.
 */
import type { NodeId } from '@mycelium/interface'
import {
  ProtectionCore,
  type ProtectionEffect,
  type ProtectionInput,
  type UnprotectedPolicy,
} from './protection.ts'
import type { VmRecord } from '../vm-record.ts'

export type OutputState =
  /** Output is buffered until its checkpoint is released. */
  | 'held'
  /** Output may pass, as soon as the disk has settled. */
  | 'opening'
  /** Output passes at once. */
  | 'open'

/** A step that waits for the disk. An `open` is void if output was held again meanwhile. */
export type FlushedStep =
  | Extract<ProtectionEffect, { type: 'release' | 'stopped' }>
  | { readonly type: 'open'; readonly holds: number }

/** The inputs that go to {@link ProtectionCore} unchanged. */
export type RecordInput = Exclude<ProtectionInput, { type: 'lease' }>

export type OutputInput =
  | RecordInput
  /** The lease has become late, or is in time again. */
  | { readonly type: 'lease-time'; readonly isInTime: boolean }
  /** While the lease is required, even output that the standbys have acknowledged needs it. */
  | { readonly type: 'lease-required'; readonly isOn: boolean }
  /** In best-effort mode output is released at once, and a failover may undo it. */
  | { readonly type: 'best-effort'; readonly isOn: boolean }
  /** The answer to `await-flush`. */
  | { readonly type: 'flushed'; readonly next: FlushedStep }

/** An `update` must wait for the disk too: a leaving standby may have a write's only safe copy. */
export type OutputEffect =
  | ProtectionEffect
  /** Answer with `flushed` once the disk has all that the guest considers durable, in order. */
  | { readonly type: 'await-flush'; readonly next: FlushedStep }
  /**
   * Disconnect these standbys, so that one of them takes over if it can reach the grantor. No other
   * could, so a copy to any other goes on.
   */
  | { readonly type: 'blocked'; readonly standbys: readonly NodeId[] }

export class OutputCommitCore {
  readonly #protection: ProtectionCore
  #state: OutputState = 'held'
  /** True if the standbys need output to wait. Best-effort mode overrides that. */
  #mustWait = true
  #isBestEffort = false
  #holds = 0
  #lease = { isInTime: true, isRequired: false }
  #releasedEpoch = 0

  /** See {@link ProtectionCore} for the parameters. */
  constructor(record: VmRecord, unprotected: UnprotectedPolicy, kept: readonly NodeId[]) {
    this.#protection = new ProtectionCore(record, unprotected, kept)
  }

  get state(): OutputState {
    return this.#state
  }

  get protection(): Pick<ProtectionCore, 'inSync' | 'successors' | 'hasDeparted' | 'mustStay'> {
    return this.#protection
  }

  /** The latest checkpoint that every standby which could take over has, or 0. */
  get releasedEpoch(): number {
    return this.#releasedEpoch
  }

  /** Returns the effects of an input, which must be performed in order. */
  step(input: OutputInput): OutputEffect[] {
    switch (input.type) {
      case 'lease-time':
        this.#lease = { ...this.#lease, isInTime: input.isInTime }
        return this.#protect({ type: 'lease', ...this.#lease })
      case 'lease-required':
        if (input.isOn === this.#lease.isRequired) return []
        this.#lease = { ...this.#lease, isRequired: input.isOn }
        return this.#protect({ type: 'lease', ...this.#lease })
      case 'best-effort':
        if (input.isOn === this.#isBestEffort) return []
        this.#isBestEffort = input.isOn
        if (input.isOn) return this.#open()
        return this.#mustWait ? this.#hold() : []
      case 'flushed':
        return this.#flushed(input.next)
      case 'acknowledged':
      case 'begin':
      case 'depart':
      case 'left':
      case 'opened':
      case 'shutdown':
      case 'stay':
      case 'update-failed':
      case 'updated':
        return this.#protect(input)
    }
  }

  #protect(input: ProtectionInput): OutputEffect[] {
    const effects = this.#protection.step(input).flatMap((effect) => this.#translate(effect))
    if (!this.#protection.isBlocked) return effects
    return [...effects, { type: 'blocked', standbys: this.#protection.candidates }]
  }

  #translate(effect: ProtectionEffect): OutputEffect[] {
    switch (effect.type) {
      case 'hold':
        this.#mustWait = true
        return this.#isBestEffort ? [] : this.#hold()
      case 'open':
        this.#mustWait = false
        return this.#open()
      case 'release':
        this.#releasedEpoch = effect.epoch
        return [{ type: 'await-flush', next: effect }]
      case 'stopped':
        return [{ type: 'await-flush', next: effect }]
      case 'update':
      case 'confirmed':
      case 'in-sync':
        return [effect]
    }
  }

  #hold(): OutputEffect[] {
    this.#holds++
    this.#state = 'held'
    return [{ type: 'hold' }]
  }

  #open(): OutputEffect[] {
    if (this.#state === 'held') this.#state = 'opening'
    return [{ type: 'await-flush', next: { type: 'open', holds: this.#holds } }]
  }

  #flushed(step: FlushedStep): OutputEffect[] {
    if (step.type !== 'open') return [step]
    if (step.holds !== this.#holds) return [] // a standby has joined, or the lease is late
    this.#state = 'open'
    return [{ type: 'open' }]
  }
}
