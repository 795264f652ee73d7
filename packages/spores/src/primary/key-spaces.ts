/** The key space API of a replica. Changes go through the leader, and reads use the local state. */
import { type Clock, KeyValueUnavailableError, type NodeId, type Random } from '@mycelium/interface'
import { checkType, givenOptions } from '@mycelium/interface/arguments'
import { settleWithin } from '@mycelium/interface/system'
import type { GroupClient } from '../client/primary-client.ts'
import { CALL_TIMEOUT_MS, SEARCH_EVERY_MS } from '../constants.ts'
import type { PrimaryAnswer, PrimaryRequest } from '../core/protocol/model.ts'
import type { SpaceChange, SpaceOutcome, SpacesObserver, SpaceView } from '../core/spaces/model.ts'
import { Space } from '../core/spaces/space.ts'
import { isWriting, transact } from '../core/spaces/transact.ts'
import type { Replica } from '../replica/replica.ts'
import { checkSpaceChange } from './check-space-change.ts'
import { SpaceChanges } from './space-changes.ts'

export interface SpaceReadOptions {
  /**
   * Reads the local state without a quorum, once this node has caught up once.
   * @default false
   */
  readonly isStale?: boolean
}

const READ_OPTIONS = { isStale: 'boolean?' } as const

/** Callbacks that run while the state is applied. They must not throw, and may only read `view`. */
export interface SpaceListener {
  /** Called when there may be new revisions. */
  changed(): void
  /** Called just before the history before this revision is discarded. */
  forgets(revision: number): void
}

/**
 * One key space, on a node that is a replica. Calls reject with `ERR_KV_UNAVAILABLE` after 10 s.
 * Changes may also reject with `ERR_KV_OUTCOME_UNKNOWN` and `ERR_KV_TOO_LARGE`.
 */
export interface KeySpace {
  /** The current local state of the space. */
  readonly view: SpaceView
  /** The leader and term, as far as this node knows. */
  readonly leadership: { readonly leader: NodeId | undefined; readonly term: number }
  /**
   * Resolves when {@link view} includes everything that was acknowledged anywhere before the call.
   */
  catchUp(options?: SpaceReadOptions): Promise<void>
  /** Executes a change at most once, after which {@link view} includes it. Reads bypass the log. */
  execute(
    change: Exclude<SpaceChange, { readonly type: 'expire' }>,
    options?: SpaceReadOptions,
  ): Promise<SpaceOutcome>
  /**
   * Returns a lease's TTL and remaining time at the leader, or `undefined` if it is absent or
   * expiring.
   */
  timeOf(
    lease: bigint,
    options: { readonly isRenewal: boolean },
  ): Promise<{ readonly ttlSeconds: number; readonly leftMs: number } | undefined>
  /**
   * Adds a listener.
   * @returns a function that removes it
   */
  listen(listener: SpaceListener): () => void
}

export interface KeySpacesDeps {
  readonly clock: Clock
  readonly random: Random
  readonly client: Pick<GroupClient, 'ask' | 'execute'>
  replica(): Replica | undefined
  /** Sends a request in its own message, because an older version would reject the whole batch. */
  askAlone(node: NodeId, request: PrimaryRequest): Promise<PrimaryAnswer | undefined>
}

export class KeySpaces implements SpacesObserver {
  readonly #deps: KeySpacesDeps
  readonly #empty = new Space()
  readonly #changes: SpaceChanges
  readonly #listeners = new Map<string, Set<SpaceListener>>()
  #caughtUp: Replica | undefined
  #opening: Promise<void> | undefined

  constructor(deps: KeySpacesDeps) {
    this.#deps = deps
    this.#changes = new SpaceChanges(deps)
  }

  space(name: string): KeySpace {
    const { replica, client } = this.#deps
    const own = (): Space => replica()?.state.spaces?.get(name) ?? this.#empty
    const listeners = this.#listeners.getOrInsertComputed(name, () => new Set())
    return {
      get view() {
        return own()
      },
      get leadership() {
        return { leader: replica()?.server.leader, term: replica()?.raft.state.term ?? 0 }
      },
      catchUp: async (options) => {
        await this.#catchUp(givenOptions('catchUp', options, READ_OPTIONS))
      },
      execute: async (change, options) => {
        checkSpaceChange(change)
        const given = givenOptions('execute', options, READ_OPTIONS)
        if (change.type !== 'transact' || isWriting(change)) return await this.#change(name, change)
        await this.#catchUp(given)
        return transact(own(), change, { roomBytes: 0, isRead: true })
      },
      timeOf: async (lease, options) => {
        checkType('lease', lease, 'bigint')
        const { isRenewal } = givenOptions('timeOf', options, { isRenewal: 'boolean' })
        if (!this.#isOpen) await this.#catchUp()
        if (!this.#isOpen) return undefined
        const answer = await client.ask({ type: 'space-lease', space: name, lease, isRenewal })
        if (answer.type === 'space-lease') return answer.time
        throw new KeyValueUnavailableError(`unexpected response: ${answer.type}`)
      },
      listen: (listener) => {
        // A listener that throws would do so while the log is applied.
        checkType('listener', listener, ['changed', 'forgets'])
        listeners.add(listener)
        return () => void listeners.delete(listener)
      },
    }
  }

  // ---- events from the state

  isAwaited(ticket: number): boolean {
    return this.#changes.has(ticket)
  }

  applied(space: string, ticket: number, outcome: SpaceOutcome): void {
    this.#changes.applied(ticket, outcome)
    for (const listener of this.#listeners.get(space) ?? []) listener.changed()
  }

  forgets(space: string, revision: number): void {
    for (const listener of this.#listeners.get(space) ?? []) listener.forgets(revision)
  }

  /** Handles the replacement of the state by a snapshot. */
  restored(): void {
    for (const listeners of this.#listeners.values()) for (const one of listeners) one.changed()
  }

  // ---- requests

  get #isOpen(): boolean {
    return this.#deps.replica()?.state.spaces !== undefined
  }

  #replica(): Replica {
    const replica = this.#deps.replica()
    if (replica === undefined) throw new KeyValueUnavailableError('this node is not a replica')
    return replica
  }

  async #catchUp({ isStale = false }: SpaceReadOptions = {}): Promise<void> {
    const replica = this.#replica()
    if (isStale && this.#caughtUp === replica) return
    const { clock } = this.#deps
    const outcome = new Promise((resolve) => replica.raft.whenReadable(resolve))
    const isReadable = (await settleWithin(CALL_TIMEOUT_MS, outcome, clock)) === 'readable'
    if (!isReadable || replica !== this.#deps.replica()) {
      throw new KeyValueUnavailableError('no majority confirms that this replica is current')
    }
    this.#caughtUp = replica
  }

  async #change(space: string, change: SpaceChange): Promise<SpaceOutcome> {
    if (!this.#isOpen) {
      await (this.#opening ??= this.#open().finally(() => (this.#opening = undefined)))
    }
    return await this.#changes.add(space, change)
  }

  async #open(): Promise<void> {
    const { clock, askAlone } = this.#deps
    const deadline = clock.now() + CALL_TIMEOUT_MS
    for (;;) {
      const { leader } = this.#replica().server
      const answer = leader && (await askAlone(leader, { type: 'spaces', isWanted: true }))
      if (answer?.type === 'done') await this.#catchUp()
      if (this.#isOpen) return
      if (clock.now() >= deadline) throw new KeyValueUnavailableError(whyClosed(leader, answer))
      await new Promise<void>((resolve) => clock.schedule(clock.now() + SEARCH_EVERY_MS, resolve))
    }
  }
}

function whyClosed(leader: NodeId | undefined, answer: PrimaryAnswer | undefined): string {
  if (leader === undefined) return 'this node knows no leader'
  const why = answer?.type === 'failed' && 'reason' in answer.why ? answer.why.reason : undefined
  return why ?? `update or start its leader, which is older or unreachable: ${leader}`
}
