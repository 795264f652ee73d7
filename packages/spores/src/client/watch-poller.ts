import { addAbortListener } from 'node:events'
import {
  type Clock,
  type KeyRange,
  KeyValueUnavailableError,
  type MonotonicMs,
  type NodeId,
  type Random,
  type Revision,
} from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import { POLL_EVERY_MS } from '../constants.ts'
import { Backoff } from '../core/client/backoff.ts'
import { MemberChoice } from '../core/client/member-choice.ts'
import type { PrimaryAnswer } from '../core/protocol/model.ts'
import { failureError } from './failures.ts'
import type { GroupCaller } from './group-caller.ts'
import type { PollSlots } from './poll-slots.ts'
import type { Changes, WatchPorts } from './watch-feed.ts'

/** The longest that one long poll of a watch waits. */
export const POLL_WAIT_MS = 30_000
/** How long after its due time a long poll is abandoned. */
export const POLL_GRACE_MS = 5_000
/** An empty range. Reading it returns only the current revision. */
export const NOTHING: KeyRange = { start: '', end: '' }
/** The size of a range request without its bounds. */
export const REQUEST_HEAD_BYTES = 64

/** Sends the requests of one watch. It stays with one replica as long as that works. */
export class WatchPoller implements WatchPorts {
  readonly #caller: GroupCaller
  readonly #range: KeyRange
  readonly #rangeBytes: number
  readonly #slots: PollSlots
  readonly #choice: MemberChoice
  readonly #pause: Backoff

  constructor(
    deps: {
      readonly caller: GroupCaller
      readonly random: Pick<Random, 'below'>
      readonly slots: PollSlots
    },
    range: KeyRange,
    rangeBytes: number,
  ) {
    this.#caller = deps.caller
    this.#slots = deps.slots
    this.#range = range
    this.#rangeBytes = rangeBytes
    this.#choice = new MemberChoice(deps.random)
    this.#pause = new Backoff(deps.random)
  }

  async newest(signal: AbortSignal): Promise<Revision> {
    const answer = await this.#caller.ask({
      request: { type: 'range', range: NOTHING, limit: 1, isLinearizable: true },
      bytes: REQUEST_HEAD_BYTES,
      isChange: false,
      accept: ({ type }) => type === 'range',
      signal,
    })
    this.#pause.end()
    return answer.type === 'range' ? answer.revision : 0n
  }

  async read(from: Revision, signal: AbortSignal): Promise<Changes> {
    const answer = await this.#caller.askAny({
      request: { type: 'poll', range: this.#range, from, waitMs: 0 },
      bytes: REQUEST_HEAD_BYTES + this.#rangeBytes,
      isChange: false,
      accept: ({ type }) => type === 'changes',
      signal,
    })
    return this.#changesOf(answer, from)
  }

  async wait(from: Revision, signal: AbortSignal): Promise<Changes> {
    const { self } = this.#caller
    const node = this.#choice.pick(this.#caller.members(), self)
    if (node === undefined) throw new KeyValueUnavailableError('no member is connected')
    // A poll at this node's own replica uses none of the requests that a peer accepts.
    if (node === self) return await this.#poll(node, from, signal)
    if (!this.#slots.take()) {
      await this.#slots.untilNextPoll(signal)
      return await this.read(from, signal)
    }
    try {
      return await this.#poll(node, from, signal)
    } finally {
      this.#slots.giveBack()
    }
  }

  async pause(signal: AbortSignal): Promise<void> {
    const { clock } = this.#caller
    await sleepUntil(clock, this.#pause.after(clock.now()), signal)
  }

  async #poll(node: NodeId, from: Revision, signal: AbortSignal): Promise<Changes> {
    const { clock } = this.#caller
    const ended = new AbortController()
    using _ = addAbortListener(signal, () => ended.abort(signal.reason))
    const cancel = clock.schedule(clock.now() + POLL_WAIT_MS + POLL_GRACE_MS, () => {
      ended.abort(new Error('the poll is not answered'))
    })
    const request = { type: 'poll', range: this.#range, from, waitMs: POLL_WAIT_MS } as const
    const soon = clock.now() + POLL_EVERY_MS
    try {
      const answer = await this.#caller.askOne(node, request, ended.signal)
      const changes = this.#changesOf(answer, from)
      this.#choice.worked()
      // Avoid a busy loop if the replica responds without waiting.
      if (changes.next === from && clock.now() < soon) await sleepUntil(clock, soon, signal)
      return changes
    } catch (error) {
      if (isFinal(error)) throw error
      this.#choice.failed(node)
      throw new KeyValueUnavailableError(`${node} gave no answer`, { cause: error })
    } finally {
      cancel()
    }
  }

  #changesOf(answer: PrimaryAnswer, from: Revision): Changes {
    if (answer.type === 'failed') throw failureError(answer.why, from)
    if (answer.type !== 'changes') throw new KeyValueUnavailableError('unexpected response')
    this.#pause.end()
    return answer
  }
}

/** Returns whether another replica would give the same error. */
function isFinal(error: unknown): boolean {
  const code = error instanceof Error && 'code' in error ? error.code : undefined
  return code === 'ERR_KV_COMPACTED' || code === 'ERR_KV_DENIED' || code === 'ERR_KV_CLOSED'
}

/** Sleeps until a time. Rejects with `signal.reason`. */
async function sleepUntil(clock: Clock, at: MonotonicMs, signal: AbortSignal): Promise<void> {
  await pause(at - clock.now(), signal, clock)
  signal.throwIfAborted()
}
