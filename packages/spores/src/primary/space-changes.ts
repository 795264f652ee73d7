/** Tracks changes to key spaces from their request until this node has applied them. */
import {
  type Clock,
  KeyValueOutcomeUnknownError,
  KeyValueTooLargeError,
  KeyValueUnavailableError,
  type Random,
} from '@mycelium/interface'
import { ByteWriter } from '@mycelium/raft/core'
import type { GroupClient } from '../client/primary-client.ts'
import { CALL_TIMEOUT_MS, CALLS_WAITING_MAX, SPACE_CHANGE_BYTES_MAX } from '../constants.ts'
import { encodeSpaceChange } from '../core/spaces/change-codec.ts'
import type { SpaceChange, SpaceOutcome } from '../core/spaces/model.ts'

export interface SpaceChangesDeps {
  readonly clock: Clock
  readonly random: Random
  readonly client: Pick<GroupClient, 'execute'>
}

/** The changes that form one log entry. */
interface Entry {
  /** The tickets of the changes that are still pending. */
  readonly tickets: Set<number>
  cancelTimer?: () => void
}

interface Waiting {
  readonly entry: Entry
  readonly outcome: PromiseWithResolvers<SpaceOutcome>
}

/**
 * Batches all changes that arrive while one entry is in flight into the next, because a round of
 * replication costs as much as ten changes in it.
 */
export class SpaceChanges {
  readonly #deps: SpaceChangesDeps
  readonly #waiting = new Map<number, Waiting>()
  readonly #one = new ByteWriter()
  readonly #gathered = new ByteWriter()
  #entry: Entry = { tickets: new Set() }
  #underWay = 0
  #lastTicket: number | undefined

  constructor(deps: SpaceChangesDeps) {
    this.#deps = deps
  }

  has(ticket: number): boolean {
    return this.#waiting.has(ticket)
  }

  /** @throws `ERR_KV_TOO_LARGE`, `ERR_KV_UNAVAILABLE` */
  add(space: string, change: SpaceChange): Promise<SpaceOutcome> {
    const { random } = this.#deps
    if (this.#waiting.size >= CALLS_WAITING_MAX) {
      throw new KeyValueUnavailableError('too many calls are queued')
    }
    // A random start among 2^52 keeps tickets apart from those of other nodes and earlier runs.
    this.#lastTicket ??= random.below(2 ** 26) * 2 ** 26 + random.below(2 ** 26)
    const ticket = ++this.#lastTicket
    const bytes = encodeSpaceChange({ space, ticket, change }, this.#one)
    if (bytes.length > SPACE_CHANGE_BYTES_MAX) {
      throw new KeyValueTooLargeError('transaction', bytes.length, SPACE_CHANGE_BYTES_MAX)
    }
    if (this.#gathered.length + bytes.length > SPACE_CHANGE_BYTES_MAX) this.#send()
    if (this.#gathered.length === 0) this.#sendSoon()
    this.#gathered.raw(bytes)
    const outcome = Promise.withResolvers<SpaceOutcome>()
    this.#entry.tickets.add(ticket)
    this.#waiting.set(ticket, { entry: this.#entry, outcome })
    return outcome.promise
  }

  applied(ticket: number, outcome: SpaceOutcome): void {
    this.#take(ticket)?.resolve(outcome)
  }

  #take(ticket: number): Waiting['outcome'] | undefined {
    const waiting = this.#waiting.get(ticket)
    if (waiting === undefined) return undefined
    this.#waiting.delete(ticket)
    waiting.entry.tickets.delete(ticket)
    if (waiting.entry.tickets.size === 0) waiting.entry.cancelTimer?.()
    return waiting.outcome
  }

  #sendSoon(): void {
    setImmediate(() => {
      if (this.#underWay === 0) this.#send()
    })
  }

  #send(): void {
    if (this.#gathered.length === 0) return
    const { clock, client } = this.#deps
    const [entry, bytes] = [this.#entry, this.#gathered.result]
    this.#entry = { tickets: new Set() }
    this.#gathered.clear()
    const fail = (error: unknown): void => {
      for (const ticket of entry.tickets) this.#take(ticket)?.reject(error)
    }
    this.#underWay++
    void client
      .execute({ type: 'space', bytes }, bytes.length, {})
      .then(() => {
        if (entry.tickets.size === 0) return
        // A snapshot may skip the entry, so that this node never applies it.
        entry.cancelTimer = clock.schedule(clock.now() + CALL_TIMEOUT_MS, () => {
          fail(new KeyValueOutcomeUnknownError('this node has not seen the result'))
        })
      }, fail)
      .finally(() => {
        this.#underWay--
        this.#sendSoon()
      })
  }
}
