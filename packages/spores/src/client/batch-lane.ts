import {
  type Clock,
  type MonotonicMs,
  type NodeId,
  type Random,
  TransportRefusedError,
  TransportUnreachableError,
} from '@mycelium/interface'
import { CALLS_WAITING_MAX, REQUESTS_MAX } from '../constants.ts'
import { Backoff } from '../core/client/backoff.ts'
import type { PrimaryAnswer, PrimaryRequest } from '../core/protocol/model.ts'
import type { Call, CallOwner } from './call.ts'

/**
 * How long the leader may owe a response before other nodes are asked who leads, since it may be
 * frozen. It exceeds a commit on a slow disk. Asking is cheap, and harmless if it still leads.
 */
export const LEADER_SILENT_MS = 250
/**
 * The timeout after which a batch counts as lost and is retried, whatever the connection's state.
 * It must exceed any commit, or load would only cause more load.
 */
export const BATCH_TIMEOUT_MS = 4_000
/** The bytes reserved for a message's framing. */
const MESSAGE_HEAD_BYTES = 16

export interface LanePorts {
  /**
   * Returns the node to send to, or undefined if there is none yet. `pump` is called once there is.
   */
  target(): NodeId | undefined
  ask(
    target: NodeId,
    requests: readonly PrimaryRequest[],
    signal: AbortSignal,
  ): Promise<readonly PrimaryAnswer[]>
  /** Reports that the target served the requests. */
  served(target: NodeId): void
  /** Reports that the target is the wrong node, with the leader that it named, if any. */
  refused(target: NodeId, leader: NodeId | undefined): void
  /** Reports that the target is unreachable or has timed out. */
  failed(target: NodeId): void
  /** Called when the target's response is overdue. Returns true to stop waiting for it. */
  isGivenUp(target: NodeId): boolean
  /** Requests a call of {@link BatchLane.tick} at this time. */
  arm(at: MonotonicMs): void
}

export interface LaneInit {
  readonly batchesMax: number
  readonly messageBytesMax: number
}

/** The calls that are sent in one message. */
class Batch implements CallOwner {
  readonly target: NodeId
  readonly calls: readonly Call[]
  readonly sentAt: MonotonicMs
  readonly #controller = new AbortController()
  #waiting: number
  checkAt: MonotonicMs
  isOver = false

  constructor(target: NodeId, calls: readonly Call[], now: MonotonicMs) {
    this.target = target
    this.calls = calls
    this.sentAt = now
    this.checkAt = now + LEADER_SILENT_MS
    this.#waiting = calls.length
  }

  get signal(): AbortSignal {
    return this.#controller.signal
  }

  /** True if no call waits for this batch any more. */
  get isIdle(): boolean {
    return this.#waiting === 0
  }

  left(): void {
    this.#waiting--
  }

  abandon(): void {
    this.#controller.abort(new Error('nobody waits any more'))
  }
}

/**
 * A queue of calls of one kind. It batches the calls of one event loop turn into a message, and
 * limits the number of messages in flight.
 */
export class BatchLane implements CallOwner {
  readonly #clock: Pick<Clock, 'now'>
  readonly #ports: LanePorts
  readonly #init: LaneInit
  readonly #pause: Backoff
  readonly #batches = new Set<Batch>()
  /** The queued calls, some of which may be settled already. */
  #waiting: Call[] = []
  /** The number of queued calls that are not settled. */
  #waitingCount = 0
  #pausedUntil: MonotonicMs = -Infinity

  constructor(
    deps: { readonly clock: Pick<Clock, 'now'>; readonly random: Random },
    ports: LanePorts,
    init: LaneInit,
  ) {
    this.#clock = deps.clock
    this.#pause = new Backoff(deps.random)
    this.#ports = ports
    this.#init = init
  }

  /** True if calls are queued or in flight. */
  get isBusy(): boolean {
    return this.#waitingCount > 0 || this.#batches.size > 0
  }

  /**
   * Queues a call. The caller runs `pump` at the end of the turn.
   * @returns false if the queue is full
   */
  add(call: Call): boolean {
    if (this.#waitingCount >= CALLS_WAITING_MAX) return false
    if (this.#waiting.length >= 2 * CALLS_WAITING_MAX) {
      this.#waiting = this.#waiting.filter(({ isSettled }) => !isSettled)
    }
    this.#waiting.push(call)
    call.owner = this
    this.#waitingCount++
    return true
  }

  /** Queues a call that others depend on, at the front and regardless of the limit. */
  addFirst(call: Call): void {
    this.#waiting.unshift(call)
    call.owner = this
    this.#waitingCount++
  }

  left(): void {
    this.#waitingCount--
  }

  /** Sends as many queued calls as the limits allow. */
  pump(): void {
    const now = this.#clock.now()
    while (this.#waitingCount > 0 && this.#batches.size < this.#init.batchesMax) {
      if (now < this.#pausedUntil) {
        this.#ports.arm(this.#pausedUntil)
        return
      }
      const target = this.#ports.target()
      if (target === undefined || !this.#sendOne(target, now)) return
    }
  }

  /** Times out batches in flight, then sends queued calls. */
  tick(now: MonotonicMs): void {
    for (const batch of [...this.#batches]) {
      const isLate = now >= batch.sentAt + BATCH_TIMEOUT_MS
      if (batch.isIdle) this.#lost(batch)
      else if (isLate || (now >= batch.checkAt && this.#ports.isGivenUp(batch.target))) {
        this.#lost(batch)
        if (isLate) this.#ports.failed(batch.target)
      } else {
        if (now >= batch.checkAt) batch.checkAt = now + LEADER_SILENT_MS
        this.#ports.arm(batch.checkAt)
      }
    }
    this.pump()
  }

  /** Switches to this target. Batches in flight to other nodes count as lost. */
  turnTo(target: NodeId): void {
    for (const batch of [...this.#batches]) if (batch.target !== target) this.#lost(batch)
    this.pump()
  }

  /** Abandons all batches in flight. */
  close(): void {
    for (const batch of [...this.#batches]) this.#lost(batch)
  }

  /**
   * Sends one batch.
   * @returns false if nothing can be sent now
   */
  #sendOne(target: NodeId, now: MonotonicMs): boolean {
    const { calls, requests } = this.#gather()
    if (calls.length === 0) return false
    const batch = new Batch(target, calls, now)
    for (const call of calls) call.owner = batch
    this.#waitingCount -= calls.length
    this.#batches.add(batch)
    this.#ports.arm(batch.checkAt)
    this.#ports.ask(target, requests, batch.signal).then(
      (answers) => this.#answered(batch, answers),
      (error: unknown) => this.#rejected(batch, error),
    )
    return true
  }

  #gather(): { readonly calls: Call[]; readonly requests: PrimaryRequest[] } {
    const bytesMax = this.#init.messageBytesMax - MESSAGE_HEAD_BYTES
    const calls: Call[] = []
    const requests: PrimaryRequest[] = []
    let bytes = 0
    let at = 0
    for (const call of this.#waiting) {
      if (!call.isSettled) {
        const isFull = bytes + call.bytes > bytesMax || calls.length >= REQUESTS_MAX
        if (calls.length > 0 && isFull) break
        const request = call.depart()
        if (request === 'wait') break
        if (request !== 'settled') {
          calls.push(call)
          requests.push(request)
          bytes += call.bytes
        }
      }
      at++
    }
    this.#waiting.splice(0, at)
    return { calls, requests }
  }

  #answered(batch: Batch, answers: readonly PrimaryAnswer[]): void {
    if (batch.isOver) return
    if (answers.length === batch.calls.length) {
      this.#end(batch, (call, at) => {
        const answer = answers[at]
        if (answer !== undefined) call.returned({ type: 'answered', answer }, batch.target)
      })
      this.#tell(batch.target, answers)
    } else {
      this.#lost(batch)
      this.#ports.failed(batch.target)
    }
    this.pump()
  }

  /** Reports what the responses reveal about their sender, and backs off if it is busy. */
  #tell(target: NodeId, answers: readonly PrimaryAnswer[]): void {
    let isServed = false
    let isBusy = false
    for (const answer of answers) {
      const code = answer.type === 'failed' ? answer.why.code : undefined
      if (code === 'not-leader' || code === 'unknown') {
        const why = answer.type === 'failed' ? answer.why : undefined
        this.#ports.refused(target, why?.code === 'not-leader' ? why.leader : undefined)
        return
      }
      if (code === 'busy') isBusy = true
      else isServed = true
    }
    if (isServed) this.#ports.served(target)
    if (isBusy) this.#hold()
    else this.#pause.end()
  }

  #rejected(batch: Batch, error: unknown): void {
    if (batch.isOver) return
    const code = error instanceof TransportRefusedError ? error.remoteCode : undefined
    const isDelivered =
      !(error instanceof TransportUnreachableError) &&
      code !== 'ERR_TRANSPORT_NO_HANDLER' &&
      code !== 'ERR_TRANSPORT_BUSY'
    if (isDelivered) this.#lost(batch)
    else this.#end(batch, (call) => call.returned({ type: 'refused' }, batch.target))
    if (code === 'ERR_TRANSPORT_BUSY') this.#hold()
    else this.#ports.failed(batch.target)
    this.pump()
  }

  #hold(): void {
    this.#pausedUntil = this.#pause.after(this.#clock.now())
  }

  #lost(batch: Batch): void {
    this.#end(batch, (call) => call.returned({ type: 'lost' }, batch.target))
    batch.abandon()
  }

  /** Gives each unsettled call its outcome, and requeues those to be retried at the front. */
  #end(batch: Batch, tell: (call: Call, at: number) => void): void {
    batch.isOver = true
    this.#batches.delete(batch)
    const again: Call[] = []
    batch.calls.forEach((call, at) => {
      if (call.isSettled) return
      call.owner = undefined
      tell(call, at)
      if (!call.isSettled) again.push(call)
    })
    for (const call of again) call.owner = this
    this.#waitingCount += again.length
    if (again.length > 0) this.#waiting.unshift(...again)
  }
}
