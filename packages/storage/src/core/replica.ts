/**
 * The state machine of one replica, without I/O. It fences old owners, orders requests, and decides
 * what is durable when.
 *
 * A region is marked dirty before it is written, and unmarked only when the owner knows that all
 * replicas durably hold the same data there. So two replicas can differ only where one has a mark.
 */
import type { FencingEpoch, MonotonicMs } from '@mycelium/interface'
import { RETRY_MS } from '../constants.ts'
import { isRestoredSince } from './generation.ts'
import {
  type Change,
  DONE,
  faultOf,
  type Hello,
  isFault,
  overlaps,
  type Query,
  regionsOf,
  type Reply,
  type Request,
} from './messages.ts'
import { type Procedure, Procedures } from './procedures.ts'

/** The durable header of a replica: the id of its files and the highest epoch it has promised. */
export interface ReplicaHeader {
  readonly disk: string
  readonly promised: FencingEpoch
  /**
   * The boot id under which a flush failed. Until the next boot, reads may return data that is not
   * on the disk.
   */
  readonly failedBoot: string
  /**
   * Present from the first `hello` after a restore of the leases until an owner has used the
   * replica. The restored record cannot tell whether it has writes that the others lack.
   */
  readonly mayBeAhead?: true
}

/** An operation on a replica's files. All except a `Change` are durable when they complete. */
export type DiskOperation =
  | Change
  | Query
  /**
   * Opens the replica, creating it if needed. It may be open already. If a `hello` that is not
   * outdated names its files as abandoned, it sets them aside first.
   */
  | { readonly type: 'open'; readonly sizeBytes: number; readonly hello?: Hello }
  | { readonly type: 'save'; readonly header: ReplicaHeader }
  | { readonly type: 'mark'; readonly regions: readonly number[] }
  | { readonly type: 'unmark'; readonly keep: readonly number[] }
  /**
   * Lends the disk to the fast path. Only `recall` may follow. A disk that cannot be lent simply
   * refuses the fast path's requests.
   */
  | { readonly type: 'lend'; readonly loan: number; readonly marks: ReadonlySet<number> }
  /**
   * Takes the disk back and returns the new marks. If a flush failed on the fast path, the next
   * flush fails too.
   */
  | { readonly type: 'recall' }
  | { readonly type: 'snapshot'; readonly snapshot: string }
  | { readonly type: 'flush' | 'close' | 'erase' }

export type DiskResult =
  | Reply
  | {
      readonly type: 'opened'
      readonly header: ReplicaHeader
      readonly marks: readonly number[]
      readonly keepsSnapshots: boolean
    }

export type ReplicaInput =
  | {
      readonly type: 'request'
      readonly session: number
      readonly id: number
      readonly request: Request
    }
  | { readonly type: 'ended'; readonly session: number }
  | { readonly type: 'disk'; readonly id: number; readonly result: DiskResult }
  | { readonly type: 'tick' }

export type ReplicaEffect =
  | { readonly type: 'reply'; readonly session: number; readonly id: number; readonly reply: Reply }
  | { readonly type: 'disk'; readonly id: number; readonly operation: DiskOperation }

interface Job {
  readonly session: number
  readonly id: number
  readonly request: Request | { readonly type: 'leave' }
  /** Whether nobody waits for the job any more. It then stops retrying on a full disk. */
  isAbandoned: boolean
}

const ALONE = new Set<Job['request']['type']>([
  'hello',
  'leave',
  'grow',
  'erase',
  'destroy',
  'lend',
  'snapshot',
])
const isAlone = ({ type }: Job['request']): boolean => ALONE.has(type)
const isWriting = ({ type }: Job['request']): boolean =>
  type === 'write' || type === 'zero' || type === 'unmark'

function mustFollow(later: Job['request'], earlier: Job['request']): boolean {
  if (isAlone(later) || isAlone(earlier)) return true
  if ('offset' in later && 'offset' in earlier) {
    return (isWriting(later) || isWriting(earlier)) && overlaps(later, earlier)
  }
  return isWriting(earlier) && (isWriting(later) || !('offset' in later))
}

export class ReplicaCore {
  readonly #boot: string
  readonly #regionBytes: number
  readonly #procedures = new Procedures()
  readonly #jobs = new Set<Job>()
  readonly #results = new Map<number, DiskResult>()
  readonly #effects: ReplicaEffect[] = []
  /** The header, which is known while the disk is open. */
  #header: ReplicaHeader | undefined
  #marks = new Set<number>()
  #sizeBytes = 0
  /** The session of the current owner. Only its requests are served. */
  #session: number | undefined
  #hasFailed = false
  #lastId = 0
  #now = 0
  #retryAt: MonotonicMs | undefined

  constructor(boot: string, regionBytes: number) {
    this.#boot = boot
    this.#regionBytes = regionBytes
  }

  get isIdle(): boolean {
    return this.#procedures.count === 0
  }

  /**
   * Whether a flush has failed. If so, keep this object: saving the failure may have failed too.
   */
  get hasFailed(): boolean {
    return this.#hasFailed
  }

  nextDeadline(): MonotonicMs | undefined {
    return this.isIdle ? undefined : this.#retryAt
  }

  step(input: ReplicaInput, now: MonotonicMs): ReplicaEffect[] {
    this.#now = now
    if (now >= (this.#retryAt ?? Infinity)) this.#retryAt = undefined
    switch (input.type) {
      case 'request':
        if (
          input.request.type === 'hello'
            ? !this.#isOutdated(input.request)
            : input.request.type === 'destroy'
        ) {
          for (const job of this.#jobs) job.isAbandoned = true
        }
        this.#add({ ...input, isAbandoned: false })
        break
      case 'ended':
        for (const job of this.#jobs) job.isAbandoned ||= job.session === input.session
        this.#add({ ...input, id: 0, request: { type: 'leave' }, isAbandoned: true })
        break
      case 'disk':
        this.#results.set(input.id, input.result)
        break
      case 'tick':
        break
    }
    while (this.#procedures.turn());
    return this.#effects.splice(0)
  }

  #isOutdated({ epoch }: Hello): boolean {
    return epoch < (this.#header?.promised ?? 0n)
  }

  #add(job: Job): void {
    const before = [...this.#jobs].filter(({ request }) => mustFollow(job.request, request))
    this.#jobs.add(job)
    this.#procedures.add(this.#run(job, before))
  }

  *#run(job: Job, before: readonly Job[]): Procedure {
    yield () => !before.some((other) => this.#jobs.has(other))
    const reply = yield* this.#serve(job)
    // End the session, because later requests would depend on the failed write.
    if (isFault(reply, 'broken') && job.session === this.#session) this.#session = undefined
    if (job.request.type !== 'leave') this.#reply(job, reply)
    if (job.request.type === 'lend' && reply.type === 'done') yield* this.#recallForNext()
    this.#jobs.delete(job)
  }

  *#recallForNext(): Procedure {
    yield () => this.#jobs.size > 1
    const recalled = yield* this.#ask({ type: 'recall' })
    if (recalled.type === 'marked') for (const region of recalled.regions) this.#marks.add(region)
  }

  #reply({ session, id }: Job, reply: Reply): void {
    this.#effects.push({ type: 'reply', session, id, reply })
  }

  *#serve(job: Job): Procedure<Reply> {
    const { request } = job
    if (request.type === 'leave') return yield* this.#leave(job)
    if (request.type === 'destroy') return yield* this.#erase(job)
    if (this.#hasFailed) return faultOf('failed')
    if (request.type === 'hello') return yield* this.#greet(job, request)
    if (job.session !== this.#session) return faultOf('broken')
    if ('offset' in request && request.offset + request.length > this.#sizeBytes) {
      return faultOf('broken')
    }
    switch (request.type) {
      case 'write':
      case 'zero': {
        const marked = yield* this.#mark(job, regionsOf(request, this.#regionBytes))
        const reply = marked.type === 'done' ? yield* this.#do(job, request) : marked
        return reply.type === 'done' ? reply : faultOf('broken')
      }
      case 'grow':
        return yield* this.#grow(job, request.sizeBytes)
      case 'flush': {
        const confirmed = yield* this.#confirm(job)
        return confirmed.type === 'done' ? yield* this.#flush(job) : confirmed
      }
      case 'snapshot':
        return yield* this.#snapshot(job, request.snapshot)
      case 'lend':
        yield* this.#ask({ ...request, marks: this.#marks })
        return DONE
      case 'marks':
        return { type: 'marked', regions: [...this.#marks] }
      case 'unmark':
        this.#marks = new Set(request.keep.filter((region) => this.#marks.has(region)))
        return yield* this.#do(job, { type: 'unmark', keep: [...this.#marks] })
      case 'erase':
        return yield* this.#erase(job)
      case 'read':
      case 'extents':
      case 'hashes':
        return yield* this.#do(job, request)
    }
  }

  *#greet(job: Job, hello: Hello): Procedure<Reply> {
    const { epoch, sizeBytes } = hello
    const opened = yield* this.#withRoom(job, { type: 'open', sizeBytes, hello })
    if (opened.type !== 'opened') return opened
    const { disk, promised, failedBoot } = (this.#header = opened.header)
    if (failedBoot === this.#boot) return faultOf('failed')
    if (this.#isOutdated(hello)) return faultOf('fenced')
    this.#session = undefined
    this.#marks = new Set(opened.marks)
    this.#sizeBytes = 0
    const mayBeAhead = opened.header.mayBeAhead ?? isRestoredSince(promised, epoch)
    const header = { disk, promised: epoch, failedBoot, ...(mayBeAhead && { mayBeAhead }) }
    this.#header = header
    let reply = epoch === promised ? DONE : yield* this.#do(job, { type: 'save', header })
    if (reply.type === 'done') reply = yield* this.#grow(job, sizeBytes)
    if (reply.type === 'done' && disk !== hello.disk && !hello.isNew) {
      reply = yield* this.#mark(job, regionsOf({ offset: 0, length: sizeBytes }, this.#regionBytes))
    }
    if (reply.type !== 'done') return reply
    this.#session = job.session
    const { keepsSnapshots } = opened
    return { type: 'welcome', disk, boot: this.#boot, keepsSnapshots, mayBeAhead }
  }

  /** An owner flushes only the replicas whose content it has made the volume's. */
  *#confirm(job: Job): Procedure<Reply> {
    if (!this.#header?.mayBeAhead) return DONE
    const { mayBeAhead: _, ...header } = this.#header
    this.#header = header
    return yield* this.#do(job, { type: 'save', header })
  }

  /** Takes a snapshot. A replica that cannot, as on a full disk, goes on without it. */
  *#snapshot(job: Job, snapshot: string): Procedure<Reply> {
    const flushed = yield* this.#flush(job)
    if (flushed.type !== 'done') return flushed
    const taken = yield* this.#ask({ type: 'snapshot', snapshot })
    return { type: 'listed', snapshots: taken.type === 'done' ? [snapshot] : [] }
  }

  *#erase(job: Job): Procedure<Reply> {
    this.#session = this.#header = undefined
    return yield* this.#do(job, { type: 'erase' })
  }

  *#leave(job: Job): Procedure<Reply> {
    if ((this.#session ?? job.session) !== job.session) return DONE
    this.#session = undefined
    // Flush before closing: the kernel reports a lost write only to those who have the file open.
    if (this.#header !== undefined && !this.#hasFailed) yield* this.#flush(job)
    this.#header = undefined
    return yield* this.#do(job, { type: 'close' })
  }

  /**
   * Grows the replica. It flushes even if the size is unchanged, because `hello` relies on that.
   */
  *#grow(job: Job, sizeBytes: number): Procedure<Reply> {
    const reply = yield* this.#do(job, { type: 'grow', sizeBytes })
    this.#sizeBytes = Math.max(this.#sizeBytes, sizeBytes)
    return reply.type === 'done' ? yield* this.#flush(job) : reply
  }

  *#mark(job: Job, wanted: readonly number[]): Procedure<Reply> {
    const regions = wanted.filter((region) => !this.#marks.has(region))
    if (regions.length === 0) return DONE
    const reply = yield* this.#do(job, { type: 'mark', regions })
    if (reply.type === 'done') for (const region of regions) this.#marks.add(region)
    return reply
  }

  /**
   * Flushes, and never retries: the kernel may drop what it could not write, and reports it once.
   */
  *#flush(job: Job): Procedure<Reply> {
    const result = yield* this.#ask({ type: 'flush' })
    if (this.#hasFailed) return faultOf('failed')
    if (result.type === 'done') return result
    this.#hasFailed = job.isAbandoned = true
    const header = this.#header && { ...this.#header, failedBoot: this.#boot }
    if (header) yield* this.#do(job, { type: 'save', header })
    return faultOf('failed')
  }

  *#do(job: Job, operation: DiskOperation): Procedure<Reply> {
    const result = yield* this.#withRoom(job, operation)
    return result.type === 'opened' ? DONE : result
  }

  *#withRoom(job: Job, operation: DiskOperation): Procedure<DiskResult> {
    for (let isFirst = true; ; isFirst = false) {
      const result = yield* this.#ask(operation)
      if (result.type !== 'fault' || result.fault !== 'full') return result
      if (isFirst && !job.isAbandoned) this.#reply(job, result)
      const at = (this.#retryAt ??= this.#now + RETRY_MS)
      yield () => job.isAbandoned || this.#now >= at
      if (job.isAbandoned) return faultOf('broken')
    }
  }

  *#ask(operation: DiskOperation): Procedure<DiskResult> {
    const id = ++this.#lastId
    this.#effects.push({ type: 'disk', id, operation })
    yield () => this.#results.has(id)
    const result = this.#results.get(id) ?? faultOf('broken')
    this.#results.delete(id)
    return result
  }
}
