import { randomInt } from 'node:crypto'
import type { Duplex } from 'node:stream'
import type { FencingLease, NodeId } from '@mycelium/interface'
import { Alarm } from '@mycelium/interface/system'
import type { NbdTransmission } from '@mycelium/nbd'
import { LOAN_MIN, LOG_BYTES_MAX, PIECE_BYTES } from '../constants.ts'
import type { Account } from '../core/owner/delegation.ts'
import type { Change } from '../core/messages.ts'
import type { Delegation } from '../core/owner/owner-state.ts'
import { copyName } from '../data-path.ts'
import type { FastPath, OwnerDriver } from './owner-driver.ts'
import type { NativeAccount } from '../native/addon.ts'
import { ClientStream } from '../native/client-stream.ts'
import { OwnerLane, type OwnerLaneDeps } from '../native/owner-lane.ts'

interface NativeFastPathDeps extends OwnerLaneDeps {
  readonly driver: OwnerDriver
  readonly lease: FencingLease
}

interface NativeFastPathInit {
  readonly self: NodeId
  readonly slowMs: number
  readonly blockKey: Uint8Array | undefined
}

/** The interval between checks of the lease and of the slowest replica. */
const POLL_INTERVAL_MS = 100
/**
 * The longest wait for a delegation or on a lane, as a share of `slowMs`. It is short because
 * channels may have other routes.
 */
const PATIENCE = 1 / 4
/**
 * The delay between attempts, as a multiple of an attempt's duration. It keeps delegations that end
 * repeatedly cheap.
 */
const SPACING = 10

/**
 * The native thread in front of one attachment's NBD server. It requests a delegation when busy.
 */
export class NativeFastPath implements FastPath {
  readonly #deps: NativeFastPathDeps
  readonly #init: NativeFastPathInit
  readonly #front: number
  readonly #lanes = new Map<NodeId, OwnerLane>()
  readonly #alarm: Alarm
  /**
   * The current attempt to get a delegation, during which requests are held. `asking` is set once
   * earlier requests have completed and the owner has been asked.
   */
  #try: { readonly since: number; asking?: AbortController } | undefined
  #delegation: Delegation | undefined
  #notBefore = -Infinity

  constructor(deps: NativeFastPathDeps, init: NativeFastPathInit) {
    const { thread, clock, lease } = deps
    this.#deps = deps
    this.#init = init
    this.#alarm = new Alarm(() => (this.#delegation ? this.#extend() : this.#giveUp()), clock)
    this.#front = thread.add(
      (name) => thread.loop.addFront(name),
      () => this.#poll(),
    )
    lease.lost.addEventListener('abort', this.#fence)
  }

  interpose(transmission: NbdTransmission): Duplex {
    return new ClientStream(this.#deps.thread, this.#front, transmission)
  }

  /** Stops taking delegations. All requests are passed on until their connections end. */
  resign(): void {
    this.#giveUp()
    if (this.#delegation) this.#deps.driver.recall()
    this.#notBefore = Infinity
    this.#deps.lease.lost.removeEventListener('abort', this.#fence)
    for (const lane of this.#lanes.values()) lane.close()
  }

  /** Frees the fast path. Call it after the last connection has ended. */
  close(): void {
    this.resign()
    this.#deps.thread.remove(this.#front)
  }

  serve(delegation: Delegation): boolean {
    const { thread } = this.#deps
    const { loan, nodes, sizeBytes } = delegation
    this.#endTry()
    this.#delegation = delegation
    const replicas = this.#replicaIdsOf(nodes, loan)
    if (!replicas?.every((name) => thread.has(name))) return false
    thread.loop.serve(this.#front, {
      loan,
      replicas,
      sizeBytes,
      pieceBytes: PIECE_BYTES,
      logBytesMax: LOG_BYTES_MAX,
      untilMs: this.#untilMs(),
      key: this.#init.blockKey ?? new Uint8Array(),
    })
    this.#alarm.set(this.#deps.clock.now() + POLL_INTERVAL_MS)
    return true
  }

  recall(): Account {
    const { loop } = this.#deps.thread
    const nodes = this.#delegation?.nodes ?? []
    const found = loop.recall(this.#front)
    this.#countWritten()
    loop.trim()
    this.#delegation = undefined
    this.#alarm.set(undefined)
    if (found === undefined) return { changes: [], regions: [], copies: [] }
    for (const [at, node] of nodes.entries()) {
      this.#lanes.get(node)?.dropIfStalled(found.copies[at]?.waitedMs ?? 0)
    }
    return { ...found, changes: changesIn(found) }
  }

  readonly #fence = (): void => this.#deps.driver.endIfFenced()

  get #patienceMs(): number {
    return PATIENCE * this.#init.slowMs
  }

  #poll(): void {
    const { thread, driver, clock } = this.#deps
    const state = thread.loop.stateOf(this.#front)
    if (this.#delegation) {
      if (state !== 'serving') driver.recall()
    } else if (this.#try) {
      if (state === 'drained' && !this.#try.asking)
        void this.#ask((this.#try.asking = new AbortController()))
    } else if (state === 'busy' && clock.now() >= this.#notBefore) {
      const nodes = driver.steadyNodes
      if (nodes === undefined || this.#replicaIdsOf(nodes, 0) === undefined) return
      this.#try = { since: clock.now() }
      this.#alarm.set(clock.now() + this.#patienceMs)
      thread.loop.hold(this.#front)
    }
  }

  /** Returns the thread's id for each replica, or undefined unless all lanes are open and idle. */
  #replicaIdsOf(nodes: readonly NodeId[], loan: number): number[] | undefined {
    for (const [node, lane] of this.#lanes) {
      if (!nodes.includes(node) && this.#lanes.delete(node)) lane.close()
    }
    const copy = copyName(this.#deps.driver.id, this.#deps.driver.record)
    const names = nodes.map((node) => {
      if (node === this.#init.self) return loan
      if (!this.#lanes.has(node))
        this.#lanes.set(
          node,
          new OwnerLane(this.#deps, { node, copy, patienceMs: this.#patienceMs }),
        )
      return this.#lanes.get(node)?.want()
    })
    return names.every((name) => name !== undefined) ? names : undefined
  }

  async #ask(asking: AbortController): Promise<void> {
    const loan = LOAN_MIN + randomInt(LOAN_MIN - 1)
    // If the owner has ended, the held requests get their error from the NBD server.
    await this.#deps.driver.lend(this, loan, asking.signal).catch(() => {})
    if (this.#try?.asking === asking) this.#giveUp()
  }

  #giveUp(): void {
    if (this.#try === undefined) return
    const { asking } = this.#try
    this.#endTry()
    asking?.abort()
    this.recall()
  }

  #endTry(): void {
    const now = this.#deps.clock.now()
    const tookMs = now - (this.#try?.since ?? now)
    this.#notBefore = now + Math.min(SPACING * tookMs, this.#init.slowMs)
    this.#try = undefined
  }

  #extend(): void {
    const { thread, driver, clock } = this.#deps
    this.#countWritten()
    if (thread.loop.extend(this.#front, this.#untilMs()) >= this.#patienceMs) driver.recall()
    else this.#alarm.set(clock.now() + POLL_INTERVAL_MS)
  }

  #countWritten(): void {
    const { thread, driver } = this.#deps
    const bytes = thread.loop.takeWritten(this.#front)
    for (const node of this.#delegation?.nodes ?? []) driver.countWrite(node, bytes)
  }

  /**
   * Returns the lease's expiry on the thread's clock. That clock is read first, so a pause between
   * the two reads makes the deadline earlier.
   */
  #untilMs(): number {
    const { thread, lease, clock } = this.#deps
    return thread.loop.now() + lease.validUntil - clock.now()
  }
}

function changesIn({ offsets, lengths, bytes }: NativeAccount): Change[] {
  let end = 0
  return offsets.map((offset, at) => {
    const length = lengths[at] ?? 0
    return { type: 'write', offset, length, bytes: bytes.subarray(end, (end += length)) }
  })
}
