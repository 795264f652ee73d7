import type { NodeId } from '@mycelium/interface'
import { REQUESTS_MAX } from '../../constants.ts'
import { type Change, type Fault, faultOf, isFault, type Reply, type Request } from '../messages.ts'
import type { Procedure } from '../procedures.ts'

/** The network effects of a session. Its messages arrive in order, or the session ends. */
export type SessionEffect =
  | { readonly type: 'connect'; readonly session: number; readonly node: NodeId }
  | {
      readonly type: 'send'
      readonly session: number
      readonly id: number
      readonly request: Request
    }
  | { readonly type: 'disconnect'; readonly session: number }

interface Host {
  /** A clock that stands still while the owner is stalled. */
  readonly runMs: number
  emit(effect: SessionEffect): void
}

interface Call {
  readonly request: Request
  /** The sequence number in the log, if the request is a change. */
  readonly sequence: number | undefined
  sentAt: number
  reply?: Reply
}

const ANSWERS: Partial<Record<Request['type'], Reply['type']>> = {
  hello: 'welcome',
  read: 'data',
  extents: 'layout',
  hashes: 'hashed',
  marks: 'marked',
  snapshot: 'listed',
}

/**
 * The owner's end of one connection to a replica. Any fault except `damaged` and `full` ends it.
 */
export class Session {
  readonly id: number
  readonly node: NodeId
  /**
   * From `joining` on, the replica is sent every change. Once `current`, it has or was sent all
   * data, so its later replies are up to date. One that is `ahead` waits to be set aside.
   */
  phase: 'greeting' | 'greeted' | 'ahead' | 'joining' | 'current' | 'ended' = 'greeting'
  /** Why the session ended. */
  fault: Fault | undefined
  /** The last flush round that it completed while `current`, or 0 for none. */
  round = 0
  disk = ''
  boot = ''
  keepsSnapshots = false
  /** Whether the replica may have writes of which a restored record knows nothing. */
  mayBeAhead = false
  readonly #host: Host
  readonly #sent = new Map<number, Call>()
  readonly #queued: Call[] = []
  readonly #withoutRoom = new Set<number>()
  /** The sequence numbers of unconfirmed changes, in ascending order. */
  readonly #unapplied = new Set<number>()
  #lastId = 0
  #silentSince: number | undefined

  constructor(host: Host, id: number, node: NodeId) {
    this.#host = host
    this.id = id
    this.node = node
    host.emit({ type: 'connect', session: id, node })
  }

  get isEnded(): boolean {
    return this.phase === 'ended'
  }

  /** Whether it has ended without reaching a replica that the owner could use. */
  get isUnanswered(): boolean {
    return this.disk === '' && this.fault === 'broken'
  }

  get isFull(): boolean {
    return this.#withoutRoom.size > 0
  }

  /**
   * Whether changes fill half the window. The rest is kept free, so reads can pass writes that wait
   * for disk space.
   */
  get isCongested(): boolean {
    return this.#unapplied.size >= REQUESTS_MAX / 2
  }

  /** How long the oldest request has waited, without the owner's own stalls. */
  get waitedMs(): number {
    const since = this.#silentSince ?? this.#sent.values().next().value?.sentAt
    return this.#host.runMs - (since ?? this.#host.runMs)
  }

  get isIdle(): boolean {
    return this.#sent.size === 0
  }

  /** Counts the time that the fast path already waited for this replica, until its next reply. */
  backdate(ms: number): void {
    if (!this.isEnded) this.#silentSince = this.#host.runMs - ms
  }

  /** The sequence number of the oldest change that was sent and is not confirmed. */
  get firstUnapplied(): number | undefined {
    return this.#unapplied.values().next().value
  }

  apply(change: Change, sequence: number): void {
    this.#unapplied.add(sequence)
    this.ask(change, sequence)
  }

  /**
   * Sends a request at once.
   * @returns a procedure that waits for the reply
   */
  ask(request: Request, sequence?: number): Procedure<Reply> {
    const call: Call = { request, sequence, sentAt: 0 }
    if (!this.isEnded) this.#queued.push(call)
    this.#send()
    return this.#replyTo(call)
  }

  *#replyTo(call: Call): Procedure<Reply> {
    try {
      yield () => call.reply !== undefined || this.isEnded
      return call.reply ?? faultOf('broken')
    } finally {
      // Drop a cancelled query, so a caller that gives up and retries cannot fill the queue.
      const isQuestion = call.request.type in ANSWERS
      const at = isQuestion && call.reply === undefined ? this.#queued.indexOf(call) : -1
      if (at >= 0) this.#queued.splice(at, 1)
    }
  }

  receive(id: number, reply: Reply): void {
    const call = this.#sent.get(id)
    if (call === undefined) return
    this.#silentSince = undefined
    if (isFault(reply, 'full')) return void this.#withoutRoom.add(id)
    if (!answers(reply, call.request))
      return this.end(reply.type === 'fault' ? reply.fault : 'broken')
    call.reply = reply
    this.#sent.delete(id)
    this.#withoutRoom.delete(id)
    if (call.sequence !== undefined) this.#unapplied.delete(call.sequence)
    this.#send()
  }

  end(fault: Fault): void {
    if (this.isEnded) return
    this.phase = 'ended'
    this.fault = fault
    this.#silentSince = undefined
    this.#sent.clear()
    this.#queued.length = 0
    this.#host.emit({ type: 'disconnect', session: this.id })
  }

  #send(): void {
    for (const call of this.#queued.splice(0, REQUESTS_MAX - this.#sent.size)) {
      const id = ++this.#lastId
      call.sentAt = this.#host.runMs
      this.#sent.set(id, call)
      this.#host.emit({ type: 'send', session: this.id, id, request: call.request })
    }
  }
}

function answers(reply: Reply, request: Request): boolean {
  if (request.type !== 'read') return reply.type === (ANSWERS[request.type] ?? 'done')
  return reply.type === 'data' ? reply.bytes.length === request.length : isFault(reply, 'damaged')
}

/** Sends a request to all sessions at once, and waits for every reply. */
export function* askAll(sessions: readonly Session[], request: Request): Procedure<Reply[]> {
  const replies: Reply[] = []
  for (const call of sessions.map((session) => session.ask(request))) replies.push(yield* call)
  return replies
}

export const anyEnded = (sessions: readonly Session[]): boolean =>
  sessions.some(({ isEnded }) => isEnded)
