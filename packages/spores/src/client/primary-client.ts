import { addAbortListener } from 'node:events'
import {
  type AbortOptions,
  type Defaulted,
  type KeyRange,
  type KeyValue,
  KeyValueCompactedError,
  KeyValueLeaseNotFoundError,
  KeyValueUnavailableError,
  RANGE_LIMIT_DEFAULT,
  type RangePage,
  type ReadOptions,
  type Revision,
  type Transaction,
  type TransactionResult,
  type WatchBatch,
  type WatchOptions,
} from '@mycelium/interface'
import { ABORT_OPTIONS, checkFactory, checkType, givenOptions } from '@mycelium/interface/arguments'
import { withClockAndRandom } from '@mycelium/interface/system'
import { MEMBER_NAME_BYTES_MAX } from '../constants.ts'
import { isStoreOperation } from '../core/protocol/extensions.ts'
import type {
  Operation,
  OperationResult,
  PrimaryAnswer,
  PrimaryRequest,
} from '../core/protocol/model.ts'
import {
  checkKey,
  checkKeyRange,
  checkReadOptions,
  checkTransaction,
  checkTtl,
  checkWatchOptions,
  isLeaseId,
} from './check-arguments.ts'
import { ExtensionsOpener } from './extensions-opener.ts'
import { refusalError, storeFullError } from './failures.ts'
import { GroupCaller } from './group-caller.ts'
import { PollSlots } from './poll-slots.ts'
import type {
  GroupClientDeps,
  LeaderRequest,
  LeaderSource,
  PrimaryClient,
  PrimaryClientDeps,
  PrimaryClientInit,
} from './ports.ts'
import { REQUEST_HEAD_BYTES, WatchPoller } from './watch-poller.ts'
import { WatchFeed } from './watch-feed.ts'

/** The number of a client's watches that long-poll at once. See `PrimaryClientInit.pollsMax`. */
const POLLS_UNDER_WAY = 24
/** The maximum number of watches of one client. */
const WATCHES_MAX = 4_096

/** The encoding overhead of one comparison or mutation: its kind, lengths and revision. */
const PART_HEAD_BYTES = 24

/**
 * Creates a client of the shared state.
 *
 * @throws {RangeError} if an option is out of range
 */
export function createPrimaryClient(
  deps: Defaulted<PrimaryClientDeps>,
  init: PrimaryClientInit = {},
): PrimaryClient {
  checkFactory(
    'createPrimaryClient',
    [deps, { transport: ['request'], nodes: 'function' }],
    [init, { timeoutMs: 'number?', batchesMax: 'number?', pollsMax: 'number?' }],
  )
  return new GroupClient(withClockAndRandom(deps), init)
}

type LeaseRequest = Extract<PrimaryRequest, { readonly type: 'space-lease' }>
type RangeRequest = Extract<PrimaryRequest, { readonly type: 'range' }>

export class GroupClient implements PrimaryClient {
  readonly #deps: GroupClientDeps
  readonly #caller: GroupCaller
  readonly #extensions: ExtensionsOpener
  readonly #slots: PollSlots
  readonly #watches = new Set<WatchFeed>()
  /** The highest revision returned so far. Stale reads never go back before it. */
  #seen: Revision = 0n

  constructor(deps: GroupClientDeps, init: PrimaryClientInit) {
    this.#deps = deps
    this.#caller = new GroupCaller(deps, init)
    this.#extensions = new ExtensionsOpener(this.#caller)
    const pollsMax = init.pollsMax ?? POLLS_UNDER_WAY
    if (!Number.isSafeInteger(pollsMax) || pollsMax < 0) {
      throw new RangeError(`pollsMax must be an integer of 0 or more, got ${pollsMax}`)
    }
    this.#slots = new PollSlots(deps.clock, pollsMax)
  }

  async get(key: string, options: ReadOptions = {}): Promise<KeyValue | undefined> {
    const bytes = checkKey(key)
    const { items } = await this.#read({ range: { key }, limit: 1 }, bytes, options)
    return items[0]
  }

  async range(range: KeyRange, options: ReadOptions = {}): Promise<RangePage> {
    const bytes = checkKeyRange(range)
    const limit = options?.limit ?? RANGE_LIMIT_DEFAULT
    return await this.#read({ range: { ...range }, limit }, bytes, options)
  }

  async transact(transaction: Transaction, options: AbortOptions = {}): Promise<TransactionResult> {
    options = givenOptions('transact', options, ABORT_OPTIONS)
    const { transaction: own, bytes } = checkTransaction(transaction)
    const parts = own.compare.length + own.success.length + (own.failure?.length ?? 0)
    const operation: Operation = { type: 'transact', transaction: own }
    const result = await this.execute(operation, bytes + parts * PART_HEAD_BYTES, options)
    if (result.type !== 'transacted') throw unexpected(result)
    const { succeeded, revision } = result
    return { succeeded, revision }
  }

  async grant(ttlMs: number, options: AbortOptions = {}): Promise<{ readonly leaseId: bigint }> {
    checkTtl(ttlMs)
    options = givenOptions('grant', options, ABORT_OPTIONS)
    const result = await this.execute({ type: 'grant', ttlMs }, 0, options)
    if (result.type !== 'granted') throw unexpected(result)
    return { leaseId: result.leaseId }
  }

  async keepAlive(leaseId: bigint, options: AbortOptions = {}): Promise<void> {
    checkType('leaseId', leaseId, 'bigint|number')
    options = givenOptions('keepAlive', options, ABORT_OPTIONS)
    this.#caller.throwIfClosed()
    options.signal?.throwIfAborted()
    if (!isLeaseId(leaseId)) throw new KeyValueLeaseNotFoundError(leaseId)
    await this.#caller.ask({
      request: { type: 'keep-alive', leaseId },
      bytes: REQUEST_HEAD_BYTES,
      isChange: true,
      accept: ({ type }) => type === 'alive',
      signal: options.signal,
    })
  }

  async revoke(leaseId: bigint, options: AbortOptions = {}): Promise<void> {
    checkType('leaseId', leaseId, 'bigint|number')
    options = givenOptions('revoke', options, ABORT_OPTIONS)
    this.#caller.throwIfClosed()
    options.signal?.throwIfAborted()
    if (!isLeaseId(leaseId)) return
    try {
      await this.execute({ type: 'revoke', leaseId }, 0, options)
    } catch (error) {
      if (!(error instanceof KeyValueLeaseNotFoundError)) throw error
    }
  }

  async *watch(
    range: KeyRange,
    options: WatchOptions = {},
  ): AsyncGenerator<WatchBatch, void, undefined> {
    const bytes = checkKeyRange(range)
    const { from, signal } = checkWatchOptions(options)
    this.#caller.throwIfClosed()
    signal?.throwIfAborted()
    if (this.#watches.size >= WATCHES_MAX) {
      throw new KeyValueUnavailableError(`there are ${WATCHES_MAX} watches already`)
    }
    const deps = { caller: this.#caller, random: this.#deps.random, slots: this.#slots }
    const feed = new WatchFeed(new WatchPoller(deps, { ...range }, bytes), from)
    this.#watches.add(feed)
    using _ = signal && addAbortListener(signal, () => feed.abort(signal.reason))
    try {
      for (;;) {
        const batch = await feed.read()
        if (batch === undefined) return
        this.#saw(batch.revision)
        yield batch
      }
    } finally {
      feed.end()
      this.#watches.delete(feed)
    }
  }

  get leaders(): LeaderSource {
    return this.#caller
  }

  async ask(
    request: LeaderRequest | LeaseRequest,
    options: AbortOptions = {},
  ): Promise<PrimaryAnswer> {
    return await this.#caller.ask({
      request,
      bytes: REQUEST_HEAD_BYTES + 2 * MEMBER_NAME_BYTES_MAX,
      isChange: request.type === 'change-members',
      accept: () => true,
      takesFailures: true,
      signal: options.signal,
    })
  }

  /** Forgets the session and the revisions of a group whose history the next one does not have. */
  forgetGroup(): void {
    for (const feed of this.#watches) feed.abort(new KeyValueCompactedError(this.#seen, 0n))
    this.#seen = 0n
    this.#caller.abandonSession()
  }

  async close(): Promise<void> {
    for (const feed of this.#watches) feed.end()
    this.#caller.close()
    await Promise.resolve()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }

  #saw(revision: Revision): void {
    if (revision > this.#seen) this.#seen = revision
  }

  async execute(
    operation: Operation,
    bytes: number,
    { signal }: AbortOptions,
  ): Promise<OperationResult> {
    if (isStoreOperation(operation) && !this.#extensions.isOpen) await this.#extensions.open(signal)
    const result = await this.#caller.execute(operation, bytes, signal)
    if (result.type === 'refused') {
      if (result.why.code !== 'full' || !this.#deps.isStore)
        throw refusalError(result.why, operation)
      // The refusal does not say what the quota is. It stands even if this request fails.
      const asked = this.ask({ type: 'members' }, signal && { signal })
      throw storeFullError(await asked.catch(() => undefined))
    }
    if ('revision' in result) this.#saw(result.revision)
    return result
  }

  async #read(
    what: Pick<RangeRequest, 'range' | 'limit'>,
    rangeBytes: number,
    options: ReadOptions,
  ): Promise<RangePage> {
    const { revision, signal, consistency = 'linearizable' } = checkReadOptions(options)
    const request: RangeRequest = {
      type: 'range',
      ...what,
      isLinearizable: consistency === 'linearizable',
      ...(revision !== undefined && { revision }),
    }
    const bytes = REQUEST_HEAD_BYTES + rangeBytes
    const answer =
      consistency === 'linearizable'
        ? await this.#askLeader(request, bytes, signal)
        : await this.#askStale(request, bytes, signal)
    if (answer.type !== 'range') throw unexpected(answer)
    const asOf = revision ?? answer.revision
    this.#saw(asOf)
    return { items: answer.items, more: answer.more, revision: asOf }
  }

  async #askLeader(
    request: RangeRequest,
    bytes: number,
    signal: AbortSignal | undefined,
  ): Promise<PrimaryAnswer> {
    const accept = ({ type }: PrimaryAnswer): boolean => type === 'range'
    return await this.#caller.ask({ request, bytes, isChange: false, accept, signal })
  }

  async #askStale(
    request: RangeRequest,
    bytes: number,
    signal: AbortSignal | undefined,
  ): Promise<PrimaryAnswer> {
    const answer = await this.#caller.askAny({
      request,
      bytes,
      isChange: false,
      takesFailures: true,
      // Reject a response from a replica that is behind what this client has already seen.
      accept: (given) =>
        given.type !== 'range' || request.revision !== undefined || given.revision >= this.#seen,
      signal,
    })
    if (answer.type !== 'failed') return answer
    // The replica refused, and only the leader knows whether that is final.
    return await this.#askLeader({ ...request, isLinearizable: true }, bytes, signal)
  }
}

export function unexpected({ type }: { readonly type: string }): Error {
  return new KeyValueUnavailableError(`unexpected response: ${type}`)
}
