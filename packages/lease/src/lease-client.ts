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
import { decodeLeaseClientFrame, FrameCutter } from './wire.ts'

/** QEMU is killed by a signal: milliseconds, also on a busy machine. */
const STOP_BUDGET_MS = 20
/** Longer than a restart of the lease server takes. */
const UNAVAILABLE_AFTER_MS = 5_000
/** Reading it changes nothing, whether there is such a lease or not. */
const ANY_NAME = 'any'
/** Acquisitions, reads and watches under way in one client. */
export const REQUESTS_MAX = 256

export interface LeaseClientOverDeps {
  /** Must go on while the machine sleeps. @default `createUptimeClock()` */
  readonly clock: Clock
  /** For the tokens of leases, which nobody may guess. @default `createSystemRandom()` */
  readonly random?: Random
  readonly link: LeaseLinkFactory
}

export interface LeaseClientDeps {
  /** Must go on while the machine sleeps. @default `createUptimeClock()` */
  readonly clock: Clock
  /**
   * Begins a connection; the stream says `connect` when it stands.
   *
   * @default a unix socket at `socketPath`
   */
  readonly connect?: (socketPath: string) => Duplex
}

export interface LeaseClientOverInit {
  /** Who holds what this client acquires: 1 to 128 UTF-8 bytes. */
  readonly self: NodeId
  /**
   * Milliseconds that the holder needs to stop what a lease protects; `validUntil` is earlier by
   * it. Larger: safer on a slow machine. Smaller: more of the time to live is of use.
   *
   * @default 20
   */
  readonly stopBudgetMs?: number
  /**
   * Milliseconds without a link after which reads and acquisitions fail.
   *
   * @default 5_000
   */
  readonly unavailableAfterMs?: number
}

export interface LeaseClientInit extends LeaseClientOverInit {
  /** Of the lease server. */
  readonly socketPath: string
}

export interface LeaseClient extends FencingLeases, AsyncDisposable {
  /**
   * Resolves when leases are granted, however long that takes: until then `acquire` and `read`
   * wait only for so long. Rejects `ERR_LEASE_CLOSED`, or with `signal.reason`.
   */
  ready(options?: AbortOptions): Promise<void>
  acquire(name: string, init: LeaseInit, options?: AbortOptions): Promise<HeldLease>
  /**
   * Gives back what somebody else holds, who cannot any more: `message` is the `releaseMessage` of
   * its {@link HeldLease}. One that is over or unknown is given back already.
   *
   * Rejects `ERR_LEASE_FRAME` if it is none, and `ERR_LEASE_CLOSED`.
   */
  giveBack(message: Uint8Array, options?: AbortOptions): Promise<void>
  /**
   * Stops renewing (what is held is lost and runs out), ends watches, rejects what waits.
   * Idempotent.
   */
  stop(): Promise<void>
}

/**
 * The client of a lease server.
 *
 * @throws {RangeError} `self`, `socketPath` or a time is out of range
 */
export function createLeaseClient(
  deps: Defaulted<LeaseClientDeps>,
  init: LeaseClientInit,
): LeaseClient {
  const { clock, connect = (to: string) => connectSocket(to) } = withClock(deps, createUptimeClock)
  const path = socketPathOf(init.socketPath)
  const link: LeaseLinkFactory = (handlers) => new UnixLink(clock, () => connect(path), handlers)
  return new LinkedLeaseClient({ clock, link }, init)
}

/**
 * The client of whoever answers at the other end of a link: of a group of nodes, of a test.
 *
 * @throws {RangeError} `self` or a time is out of range
 */
export function createLeaseClientOver(
  deps: Defaulted<LeaseClientOverDeps>,
  init: LeaseClientOverInit,
): LeaseClient {
  return new LinkedLeaseClient(withClock(deps, createUptimeClock), init)
}

/** What may be asked any number of times: again whenever the connection comes back. */
interface Question {
  readonly request: LeaseRequest
  readonly isOver: (reply: LeaseReply) => boolean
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
  readonly #questions = new Map<number, Question>()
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

  async acquire(name: string, init: LeaseInit, options: AbortOptions = {}): Promise<HeldLease> {
    options.signal?.throwIfAborted()
    this.#begin(name)
    const { ttlMs, record, expectVersion, wait = true } = init
    checkRealRange('ttlMs', ttlMs, [LEASE_TTL_MS_MIN, LEASE_TTL_MS_MAX])
    if (!Number.isInteger(ttlMs)) throw new RangeError(`ttlMs must be an integer, got ${ttlMs}`)
    if (this.#stopBudgetMs > ttlMs / 2) {
      const budgetMs = this.#stopBudgetMs
      throw new RangeError(`ttlMs must be at least twice stopBudgetMs (${budgetMs}), got ${ttlMs}`)
    }
    checkBytes('record', record.length, 0, LEASE_RECORD_BYTES_MAX)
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
          token: this.#random.bytes(LEASE_TOKEN_BYTES),
          ttlMs,
          record: record.slice(),
          wait,
          ...(expectVersion === undefined ? {} : { expectVersion }),
        },
        stopBudgetMs: this.#stopBudgetMs,
        unavailableAfterMs: this.#unavailableAfterMs,
      },
    )
    this.#drivers.add(driver)
    this.#link.want()
    driver.onLink(this.#link.isUp)
    return await driver.acquire(options.signal)
  }

  async ready({ signal }: AbortOptions = {}): Promise<void> {
    // Whatever the answer is: who gives one about any name gives them about all.
    await this.#answerTo({ op: 'read', name: ANY_NAME }, signal)
  }

  async read(name: string, { signal }: AbortOptions = {}): Promise<LeaseView> {
    const reply = await this.#answerTo({ op: 'read', name }, signal, this.#unavailableAfterMs)
    if (reply.kind === 'view') return reply.view
    throw reply.kind === 'refused' ? readError(name, reply) : new Error(reply.kind)
  }

  async giveBack(message: Uint8Array, { signal }: AbortOptions = {}): Promise<void> {
    signal?.throwIfAborted()
    await this.#answerTo(releaseIn(message), signal)
  }

  /** Asks until there is an answer; rejects `ERR_LEASE_UNAVAILABLE` if there is none in time. */
  async #answerTo(
    request: LeaseRequest,
    signal: AbortSignal | undefined,
    timeoutMs?: number,
  ): Promise<LeaseReply> {
    signal?.throwIfAborted()
    this.#begin(request.name)
    const { promise, resolve, reject } = Promise.withResolvers<LeaseReply>()
    const end = this.#ask(request, (reply) => {
      resolve(reply)
      return true
    })
    const late = (): void => reject(new LeaseUnavailableError(request.name))
    const cancel =
      timeoutMs === undefined
        ? undefined
        : this.#clock.schedule(this.#clock.now() + timeoutMs, late)
    const abort = (): void => reject(signal?.reason)
    const close = (): void => reject(this.#stopped.signal.reason)
    signal?.addEventListener('abort', abort)
    this.#stopped.signal.addEventListener('abort', close)
    try {
      return await promise
    } finally {
      end()
      cancel?.()
      signal?.removeEventListener('abort', abort)
      this.#stopped.signal.removeEventListener('abort', close)
    }
  }

  async *watch(
    name: string,
    options: AbortOptions = {},
  ): AsyncGenerator<LeaseView, void, undefined> {
    const { signal } = options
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
    const end = this.#ask({ op: 'watch', name }, (reply) => {
      if (reply.kind === 'refused') finish({ error: readError(name, reply) })
      else if (reply.kind === 'view') newest = reply.view
      wake.resolve()
      return reply.kind === 'refused'
    })
    const abort = (): void => finish({ error: signal?.reason })
    const close = (): void => finish({})
    signal?.addEventListener('abort', abort)
    this.#stopped.signal.addEventListener('abort', close)
    try {
      for (;;) {
        if (over !== undefined && 'error' in over) throw over.error
        if (over !== undefined) return
        // After a reconnect the server begins with a view that may be known.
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
      signal?.removeEventListener('abort', abort)
      this.#stopped.signal.removeEventListener('abort', close)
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
    checkBytes('name', Buffer.byteLength(name), 1, LEASE_NAME_BYTES_MAX)
    if (this.#drivers.size + this.#questions.size >= REQUESTS_MAX) {
      throw new RangeError(`more than ${REQUESTS_MAX} requests at once, the last about ${name}`)
    }
  }

  /** @returns its end; idempotent */
  #ask(request: LeaseRequest, isOver: Question['isOver']): () => void {
    const id = ++this.#lastId
    this.#questions.set(id, { request, isOver })
    this.#link.want()
    this.#link.send({ id, request })
    return () => {
      if (this.#questions.delete(id) && request.op === 'watch') this.#link.send({ cancel: id })
    }
  }

  #onLink(isUp: boolean): void {
    for (const driver of [...this.#drivers]) driver.onLink(isUp)
    if (!isUp) return
    for (const [id, { request }] of this.#questions) this.#link.send({ id, request })
  }

  #onReply(id: number, reply: LeaseReply): void {
    const question = this.#questions.get(id)
    if (question?.isOver(reply) === true) this.#questions.delete(id)
    if (question !== undefined) return
    for (const driver of this.#drivers) {
      if (!driver.isWaitingFor(id)) continue
      driver.onReply(id, reply)
      return
    }
  }
}

/** @throws {LeaseFrameError} `ERR_LEASE_FRAME` */
function releaseIn(message: Uint8Array): ReleaseRequest {
  const [body, ...others] = new FrameCutter().push(message)
  const frame = body && decodeLeaseClientFrame(body)
  if (frame === undefined || 'cancel' in frame || frame.request.op !== 'release' || others.length) {
    throw new LeaseFrameError('it does not give back one lease')
  }
  return frame.request
}

/** A read changes nothing, so its outcome is never in doubt. */
function readError(name: string, reply: LeaseReply & { kind: 'refused' }): Error {
  const error = refusalError(name, reply.why)
  return error instanceof LeaseOutcomeUnknownError ? new LeaseUnavailableError(name) : error
}
