import { addAbortListener } from 'node:events'
import { connect as connectSocket } from 'node:net'
import type { Duplex } from 'node:stream'
import {
  type AbortOptions,
  checkRealRange,
  type Clock,
  type Defaulted,
  type FencingLeases,
  type LeaseInit,
  type LeaseView,
  type NodeId,
  type Random,
} from '@mycelium/interface'
import {
  ABORT_OPTIONS,
  checkFactory,
  checkType,
  givenOptions,
  type Shape,
} from '@mycelium/interface/arguments'
import { createSystemRandom, createUptimeClock, withClock } from '@mycelium/interface/system'
import {
  LEASE_NAME_BYTES_MAX,
  LEASE_NODE_BYTES_MAX,
  LEASE_RECORD_BYTES_MAX,
  LEASE_TOKEN_BYTES,
  LEASE_TTL_MS_MAX,
  LEASE_TTL_MS_MIN,
} from './core/lease-messages.ts'
import type { LeaseReply, LeaseRequest, ReleaseRequest } from './core/lease-messages.ts'
import { tokenWith } from './core/lease-terms.ts'
import { checkOwnLeaseName } from './core/library-leases.ts'
import {
  LeaseClosedError,
  LeaseFrameError,
  LeaseOutcomeUnknownError,
  LeaseUnavailableError,
} from './errors.ts'
import { LeaseDriver, refusalError } from './held-lease.ts'
import type { HeldLease } from './held-lease.ts'
import type { LeaseLink, LeaseLinkFactory } from './lease-link.ts'
import { socketPathOf } from './socket-path.ts'
import { UnixLink } from './unix-link.ts'
import { decodeLeaseClientFrame, createFrameSplitter } from './wire.ts'

/** The default stop budget. Killing QEMU by signal takes milliseconds, even on a busy machine. */
const STOP_BUDGET_MS = 20
/** The default wait for a connection, longer than a restart of the lease server. */
const UNAVAILABLE_AFTER_MS = 5_000
/** The name that `ready` reads. A read changes nothing, whether or not the lease exists. */
const ANY_NAME = 'any'
/**
 * The maximum number of acquisitions, reads and watches in progress per client. A gateway has four
 * for each virtual IP, and one more for each list of them that is being read.
 */
export const REQUESTS_MAX = 4_096

export interface LeaseClientOverDeps {
  /**
   * A clock that keeps running during suspend.
   * @default `createUptimeClock()`
   */
  readonly clock: Clock
  /**
   * The source of lease tokens, which must be unguessable.
   * @default `createSystemRandom()`
   */
  readonly random?: Random
  readonly link: LeaseLinkFactory
}

export interface LeaseClientDeps {
  /**
   * A clock that keeps running during suspend.
   * @default `createUptimeClock()`
   */
  readonly clock: Clock
  /**
   * Opens a connection. The stream must emit `connect` when it is established.
   *
   * @default a unix socket at `socketPath`
   */
  readonly connect?: (socketPath: string) => Duplex
}

export interface LeaseClientOverInit {
  /** The holder id of this client's leases, 1 to 128 UTF-8 bytes. */
  readonly self: NodeId
  /**
   * The time that the holder needs to stop what a lease protects. It is subtracted from
   * `validUntil`. A larger value is safer on a slow machine, but leaves less of the TTL usable.
   *
   * @default 20
   */
  readonly stopBudgetMs?: number
  /**
   * How long reads and acquisitions wait without a link before they fail.
   *
   * @default 5_000
   */
  readonly unavailableAfterMs?: number
}

export interface LeaseClientInit extends LeaseClientOverInit {
  /** The path of the lease server's socket. */
  readonly socketPath: string
}

export interface LeaseClient extends FencingLeases, AsyncDisposable {
  /**
   * Resolves when the grantor responds. Unlike `acquire` and `read`, it has no timeout. Rejects
   * with `ERR_LEASE_CLOSED` or `signal.reason`.
   */
  ready(options?: AbortOptions): Promise<void>
  acquire(name: string, init: LeaseInit, options?: AbortOptions): Promise<HeldLease>
  /**
   * Releases a lease on behalf of a holder that no longer can. `message` is the `releaseMessage` of
   * its {@link HeldLease}. An ended or unknown lease counts as released.
   *
   * Rejects with `ERR_LEASE_FRAME` for any other message, and with `ERR_LEASE_CLOSED`.
   */
  giveBack(message: Uint8Array, options?: AbortOptions): Promise<void>
  /**
   * Stops the client: held leases are lost and left to expire, watches end, and pending calls
   * reject. Idempotent.
   */
  stop(): Promise<void>
}

/**
 * Creates a client of a lease server.
 *
 * @throws {RangeError} `self`, `socketPath` or a time is out of range
 */
export function createLeaseClient(
  deps: Defaulted<LeaseClientDeps>,
  init: LeaseClientInit,
): LeaseClient {
  checkFactory(
    'createLeaseClient',
    [deps, { clock: 'object?', connect: 'function?' }],
    [init, { ...CLIENT_INIT, socketPath: 'string' }],
  )
  const { clock, connect = (to: string) => connectSocket(to) } = withClock(deps, createUptimeClock)
  const path = socketPathOf(init.socketPath)
  const link: LeaseLinkFactory = (handlers) => new UnixLink(clock, () => connect(path), handlers)
  return new LinkedLeaseClient({ clock, link }, init)
}

/**
 * Creates a client of any grantor behind a link, such as a replicated group or a test double.
 *
 * @throws {RangeError} `self` or a time is out of range
 */
export function createLeaseClientOver(
  deps: Defaulted<LeaseClientOverDeps>,
  init: LeaseClientOverInit,
): LeaseClient {
  checkFactory('createLeaseClientOver', [deps, { link: 'function' }], [init, CLIENT_INIT])
  return new LinkedLeaseClient(withClock(deps, createUptimeClock), init)
}

/** An idempotent request, which is sent again whenever the connection returns. */
interface RetriedRequest {
  readonly request: LeaseRequest
  readonly isOver: (reply: LeaseReply) => boolean
}

const CLIENT_INIT: Shape<LeaseClientOverInit> = {
  self: 'string',
  stopBudgetMs: 'number?',
  unavailableAfterMs: 'number?',
}

const LEASE_INIT: Shape<LeaseInit> = {
  ttlMs: 'number',
  record: 'bytes',
  expectVersion: 'bigint|number?',
  wait: 'boolean?',
  lasts: 'boolean?',
  renewsLate: 'boolean?',
  seize: 'boolean?',
  acceptsTransfer: 'boolean?',
}

function checkBytes(what: string, bytes: number, min: number, max: number): void {
  if (bytes < min || bytes > max) {
    throw new RangeError(`${what} must have ${min} to ${max} bytes, got ${bytes}`)
  }
}

class LinkedLeaseClient implements LeaseClient {
  readonly #clock: Clock
  readonly #random: Random
  readonly #self: NodeId
  readonly #stopBudgetMs: number
  readonly #unavailableAfterMs: number
  readonly #link: LeaseLink
  readonly #drivers = new Set<LeaseDriver>()
  readonly #retriedRequests = new Map<number, RetriedRequest>()
  readonly #stopped = new AbortController()
  #lastId = 0

  constructor(deps: LeaseClientOverDeps, init: LeaseClientOverInit) {
    const { self } = init
    checkBytes('self', Buffer.byteLength(self), 1, LEASE_NODE_BYTES_MAX)
    this.#clock = deps.clock
    this.#random = deps.random ?? createSystemRandom()
    this.#self = self
    this.#stopBudgetMs = init.stopBudgetMs ?? STOP_BUDGET_MS
    this.#unavailableAfterMs = init.unavailableAfterMs ?? UNAVAILABLE_AFTER_MS
    checkRealRange('stopBudgetMs', this.#stopBudgetMs, [0, LEASE_TTL_MS_MAX / 2])
    checkRealRange('unavailableAfterMs', this.#unavailableAfterMs, [0, 2 ** 31])
    this.#link = deps.link({
      onUp: () => this.#onLink(true),
      onDown: () => this.#onLink(false),
      onFrame: ({ id, reply }) => this.#onReply(id, reply),
    })
  }

  async acquire(name: string, given: LeaseInit, options?: AbortOptions): Promise<HeldLease> {
    const { signal } = givenOptions('acquire', options, ABORT_OPTIONS)
    signal?.throwIfAborted()
    this.#begin(name)
    const init = givenOptions('acquire', given, LEASE_INIT)
    const { ttlMs, record, expectVersion, wait = true, lasts = false, seize = false } = init
    checkRealRange('ttlMs', ttlMs, [LEASE_TTL_MS_MIN, LEASE_TTL_MS_MAX])
    if (!Number.isInteger(ttlMs)) throw new RangeError(`ttlMs must be an integer, got ${ttlMs}`)
    if (this.#stopBudgetMs > ttlMs / 2) {
      const budgetMs = this.#stopBudgetMs
      throw new RangeError(`ttlMs must be at least twice stopBudgetMs (${budgetMs}), got ${ttlMs}`)
    }
    checkBytes('record', record.length, 0, LEASE_RECORD_BYTES_MAX)
    if (seize && expectVersion === undefined) throw new RangeError('seize needs expectVersion')
    if (expectVersion === undefined) checkOwnLeaseName(name)
    const driver = new LeaseDriver(
      {
        clock: this.#clock,
        nextId: () => ++this.#lastId,
        send: (id, request) => this.#link.send({ id, request }),
        cancel: (id) => this.#link.send({ cancel: id }),
        ended: () => this.#drivers.delete(driver),
      },
      {
        request: {
          name,
          holder: this.#self,
          token: tokenWith({ ...init, lasts, seize }, this.#random.bytes(LEASE_TOKEN_BYTES)),
          ttlMs,
          record: new Uint8Array(record),
          wait: Boolean(wait),
          ...(expectVersion === undefined ? {} : { expectVersion }),
        },
        stopBudgetMs: this.#stopBudgetMs,
        unavailableAfterMs: this.#unavailableAfterMs,
      },
    )
    this.#drivers.add(driver)
    this.#link.want()
    driver.onLink(this.#link.isUp)
    return await driver.acquire(signal)
  }

  async ready(options?: AbortOptions): Promise<void> {
    const { signal } = givenOptions('ready', options, ABORT_OPTIONS)
    // Any reply will do, because a grantor that serves one name serves all.
    await this.#awaitReply({ op: 'read', name: ANY_NAME }, signal)
  }

  async read(name: string, options?: AbortOptions): Promise<LeaseView> {
    const { signal } = givenOptions('read', options, ABORT_OPTIONS)
    const reply = await this.#awaitReply({ op: 'read', name }, signal, this.#unavailableAfterMs)
    if (reply.kind === 'view') return reply.view
    throw reply.kind === 'refused' ? readError(name, reply) : new Error(reply.kind)
  }

  async giveBack(message: Uint8Array, options?: AbortOptions): Promise<void> {
    checkType('message', message, 'bytes')
    const { signal } = givenOptions('giveBack', options, ABORT_OPTIONS)
    signal?.throwIfAborted()
    await this.#awaitReply(releaseIn(message), signal)
  }

  /** Retries a request until it gets a reply. Rejects with `ERR_LEASE_UNAVAILABLE` on timeout. */
  async #awaitReply(
    request: LeaseRequest,
    signal: AbortSignal | undefined,
    timeoutMs?: number,
  ): Promise<LeaseReply> {
    signal?.throwIfAborted()
    this.#begin(request.name)
    const { promise, resolve, reject } = Promise.withResolvers<LeaseReply>()
    const end = this.#sendRetried(request, (reply) => {
      resolve(reply)
      return true
    })
    const late = (): void => reject(new LeaseUnavailableError(request.name))
    const cancel =
      timeoutMs === undefined
        ? undefined
        : this.#clock.schedule(this.#clock.now() + timeoutMs, late)
    const { signal: stopped } = this.#stopped
    using _aborted = signal && addAbortListener(signal, () => reject(signal.reason))
    using _stopped = addAbortListener(stopped, () => reject(stopped.reason))
    try {
      return await promise
    } finally {
      end()
      cancel?.()
    }
  }

  async *watch(
    name: string,
    options: AbortOptions = {},
  ): AsyncGenerator<LeaseView, void, undefined> {
    const { signal } = givenOptions('watch', options, ABORT_OPTIONS)
    signal?.throwIfAborted()
    this.#begin(name)
    let newest: LeaseView | undefined
    let shown = -1n
    let over: { readonly error?: unknown } | undefined
    let wake = Promise.withResolvers<void>()
    const finish = (how: { readonly error?: unknown }): void => {
      over ??= how
      wake.resolve()
    }
    const end = this.#sendRetried({ op: 'watch', name }, (reply) => {
      if (reply.kind === 'refused') finish({ error: readError(name, reply) })
      else if (reply.kind === 'view') newest = reply.view
      wake.resolve()
      return reply.kind === 'refused'
    })
    using _aborted = signal && addAbortListener(signal, () => finish({ error: signal.reason }))
    using _stopped = addAbortListener(this.#stopped.signal, () => finish({}))
    try {
      for (;;) {
        if (over !== undefined && 'error' in over) throw over.error
        if (over !== undefined) return
        // After a reconnect, the server starts with a view that may be a duplicate.
        if (newest !== undefined && newest.version > shown) {
          shown = newest.version
          yield newest
          continue
        }
        await wake.promise
        wake = Promise.withResolvers<void>()
      }
    } finally {
      end()
    }
  }

  async stop(): Promise<void> {
    if (!this.#stopped.signal.aborted) {
      const error = new LeaseClosedError('lease client')
      this.#stopped.abort(error)
      for (const driver of [...this.#drivers]) driver.close(error)
    }
    await this.#link.close()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  #begin(name: string): void {
    this.#stopped.signal.throwIfAborted()
    checkType('name', name, 'string')
    checkBytes('name', Buffer.byteLength(name), 1, LEASE_NAME_BYTES_MAX)
    if (this.#drivers.size + this.#retriedRequests.size >= REQUESTS_MAX) {
      throw new RangeError(`more than ${REQUESTS_MAX} requests at once, the last about ${name}`)
    }
  }

  /** Sends an idempotent request. Returns a function that cancels it and is safe to repeat. */
  #sendRetried(request: LeaseRequest, isOver: RetriedRequest['isOver']): () => void {
    const id = ++this.#lastId
    this.#retriedRequests.set(id, { request, isOver })
    this.#link.want()
    this.#link.send({ id, request })
    return () => {
      if (this.#retriedRequests.delete(id) && request.op === 'watch')
        this.#link.send({ cancel: id })
    }
  }

  #onLink(isUp: boolean): void {
    for (const driver of [...this.#drivers]) driver.onLink(isUp)
    if (!isUp) return
    for (const [id, { request }] of this.#retriedRequests) this.#link.send({ id, request })
  }

  #onReply(id: number, reply: LeaseReply): void {
    const retried = this.#retriedRequests.get(id)
    if (retried?.isOver(reply) === true) this.#retriedRequests.delete(id)
    if (retried !== undefined) return
    for (const driver of this.#drivers) {
      if (!driver.isWaitingFor(id)) continue
      driver.onReply(id, reply)
      return
    }
  }
}

/** @throws {LeaseFrameError} `ERR_LEASE_FRAME` */
function releaseIn(message: Uint8Array): ReleaseRequest {
  const [body, ...others] = createFrameSplitter().push(message)
  const frame = body && decodeLeaseClientFrame(body)
  if (frame === undefined || 'cancel' in frame || frame.request.op !== 'release' || others.length) {
    throw new LeaseFrameError('it is not a single release request')
  }
  return frame.request
}

/** A read changes nothing, so its outcome is never in doubt. */
function readError(name: string, reply: LeaseReply & { kind: 'refused' }): Error {
  const error = refusalError(name, reply.why)
  return error instanceof LeaseOutcomeUnknownError ? new LeaseUnavailableError(name) : error
}
