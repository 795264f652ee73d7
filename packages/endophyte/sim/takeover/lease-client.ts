/** The lease client of one process, around the real {@link LeaseHolder}. */
import type { Clock, FencingEpoch, NodeId } from '@mycelium/interface'
import {
  LEASE_TOKEN_BYTES,
  type LeaseChange,
  LeaseHolder,
  type LeaseHolderEffect,
  type LeaseHolderInput,
  type LeaseRefusal,
  type LeaseReply,
  type LeaseRequest,
  type LeaseTerms,
  tokenWith,
} from '@mycelium/lease/core'
import { decodeLease, type KnownLease } from '../../src/core/lease/lease-request.ts'
import { encodeVmRecord, type VmRecord } from '../../src/core/vm-record.ts'
import { QUORUM } from './network.ts'
import { after } from './events.ts'
import type { Scenario } from './scenario.ts'
import { VM } from './setup.ts'

const READ_RETRY_MS = 100

export interface Acquisition extends LeaseTerms {
  readonly record: VmRecord
  readonly expectVersion: bigint | undefined
  /** True if the grant may discard the running guest without breaking ALIVE. */
  readonly mayDiscard: boolean
  granted(lease: Lease): void
  refused(why: LeaseRefusal): void
}

export class LeaseClient {
  readonly scenario: Scenario
  readonly id: NodeId
  readonly clock: Clock
  isUp = true
  readonly #leases = new Set<Lease>()

  constructor(scenario: Scenario, id: NodeId, clock: Clock) {
    this.scenario = scenario
    this.id = id
    this.clock = clock
  }

  /** Notices whether the grantor can be reached. */
  poll(): void {
    const { network, grantor } = this.scenario
    const isUp = grantor.isUp && network.connects(this.id, QUORUM)
    if (isUp === this.isUp) return
    this.isUp = isUp
    for (const lease of this.#leases) {
      if (lease.isEnded) this.#leases.delete(lease)
      else lease.step({ type: 'link', isUp })
    }
  }

  send(key: number, request: LeaseRequest, answered: (reply: LeaseReply) => void): void {
    const { network, grantor, world } = this.scenario
    network.post(this.id, QUORUM, world.clock, () => {
      grantor.request(key, request, (reply) => {
        network.post(QUORUM, this.id, this.clock, () => answered(reply))
      })
    })
  }

  /** Reads the lease, and repeats the request until it is answered. */
  read(answered: (view: KnownLease) => void): void {
    let isRepeated = false
    const cancel = after(this.clock, READ_RETRY_MS, () => {
      isRepeated = true
      this.read(answered)
    })
    this.send(this.scenario.grantor.nextKey(), { op: 'read', name: VM }, (reply) => {
      if (isRepeated || reply.kind !== 'view') return
      cancel()
      answered(decodeLease(reply.view))
    })
  }

  acquire(acquisition: Acquisition): Lease {
    const lease = new Lease(this, acquisition)
    this.#leases.add(lease)
    lease.step({ type: 'link', isUp: this.isUp })
    return lease
  }
}

/** One lease, from its request to its loss. */
export class Lease {
  epoch: FencingEpoch = 0n
  readonly lasts: boolean
  readonly lost = { aborted: false, reason: undefined }
  onLost = (): void => {}
  readonly #client: LeaseClient
  readonly #acquisition: Acquisition
  readonly #core: LeaseHolder
  readonly #token: Uint8Array
  #changed: (isDone: boolean) => void = () => {}
  #onRenewed = (): void => {}
  #timerAt = Infinity
  #cancelTimer = (): void => {}

  constructor(client: LeaseClient, acquisition: Acquisition) {
    const { grantor, setup, judge } = client.scenario
    const { ttlMs } = setup
    this.#client = client
    this.#acquisition = acquisition
    this.lasts = acquisition.lasts
    const unique = new Uint8Array(LEASE_TOKEN_BYTES)
    new DataView(unique.buffer).setUint32(LEASE_TOKEN_BYTES - 4, grantor.nextKey())
    this.#token = tokenWith(acquisition, unique)
    const record = encodeVmRecord(acquisition.record)
    if (acquisition.mayDiscard) judge.mayDiscard(record)
    const { expectVersion } = acquisition
    const expected = expectVersion !== undefined && { expectVersion }
    const claim = { name: VM, holder: client.id, token: this.#token }
    const request = { ...claim, ttlMs, record, wait: true, ...expected }
    const config = { request, stopBudgetMs: 5, unavailableAfterMs: ttlMs }
    this.#core = new LeaseHolder(config, () => grantor.nextKey())
  }

  get isEnded(): boolean {
    return this.#core.isEnded
  }

  get validUntil(): number {
    return Math.ceil(this.#core.validUntil)
  }

  /** Sets the only listener. */
  addEventListener(_: 'renewed', listener: () => void, { signal }: { signal: AbortSignal }): void {
    this.#onRenewed = () => {
      if (!signal.aborted) listener()
    }
  }

  /** Requests a change. It supersedes an unanswered one, whose callback is then never called. */
  change(change: LeaseChange, changed: (isDone: boolean) => void = () => {}): void {
    this.#changed = changed
    this.step({ type: 'change', change })
  }

  /** Sends the single release that a guard or an ending process sends. */
  sendRelease(): void {
    const { id: holder, scenario } = this.#client
    const claim = { name: VM, epoch: this.epoch, holder, token: this.#token }
    this.#client.send(scenario.grantor.nextKey(), { op: 'release', ...claim }, () => {})
  }

  step(input: LeaseHolderInput): void {
    const { clock } = this.#client
    for (const effect of this.#core.step(input, clock.now())) this.#perform(effect)
    const at = this.#core.nextDeadline() ?? Infinity
    if (at === this.#timerAt) return
    this.#cancelTimer()
    this.#timerAt = at
    if (at === Infinity) return
    this.#cancelTimer = clock.schedule(Math.ceil(at), () => {
      this.#timerAt = Infinity
      this.step({ type: 'tick' })
    })
  }

  #perform(effect: LeaseHolderEffect): void {
    const client = this.#client
    const { network, grantor, world } = client.scenario
    switch (effect.type) {
      case 'send':
        return client.send(effect.id, effect.request, (reply) => {
          this.step({ type: 'reply', id: effect.id, reply })
        })
      case 'cancel':
        return network.post(client.id, QUORUM, world.clock, () => grantor.cancel(effect.id))
      case 'granted':
        this.epoch = effect.epoch
        return this.#acquisition.granted(this)
      case 'valid':
        return this.#onRenewed()
      case 'refused':
        return this.#acquisition.refused(effect.why)
      case 'changed':
      case 'change-failed': {
        // The real driver resolves a promise, so the caller goes on after this step.
        const changed = this.#changed
        return void after(client.clock, 0, () => changed(effect.type === 'changed'))
      }
      case 'lost':
        this.lost.aborted = true
        return this.onLost()
    }
  }
}
