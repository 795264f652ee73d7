/**
 * A replica's side of the client protocol, without I/O. It proposes requests, waits until they are
 * applied or a quorum confirms its leadership, and responds.
 * While it leads, it also runs the leader's parts: leases, key spaces and extensions.
 */
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import { SERVER_TICK_MS } from '../../constants.ts'
import type { LeaseClientFrame } from '@mycelium/lease/core'
import { allowedOperation } from './allowed-operation.ts'
import { isStoreOperation } from '../protocol/extensions.ts'
import type {
  Command,
  CommandResult,
  LeaseId,
  MembersChange,
  PrimaryAnswer,
  PrimaryRequest,
} from '../protocol/model.ts'
import { commandBytesOf } from '../../wire.ts'
import { failed, FAILURES, NO_EXTENSIONS, NOT_REPLICA } from '../protocol/outcomes.ts'
import type { ServerDeps, ServerPorts } from './server-ports.ts'
import { LeaderTtlLeases } from './leader-ttl-leases.ts'
import { LeaseGate } from './lease-gate.ts'
import { WatchServer } from './watch-server.ts'

/** The maximum number of items in one range response. The client requests the rest. */
export const RANGE_ITEMS_MAX = 10_000

export interface Leadership {
  readonly isLeader: boolean
  readonly term: number
  readonly leader?: NodeId
}

/** A client's request, with its encoded `bytes` if available. */
export interface AskedRequest {
  readonly request: PrimaryRequest
  readonly bytes?: Uint8Array
}

type Respond = (answer: PrimaryAnswer) => void
type Execute = Extract<PrimaryRequest, { type: 'execute' }>

/** A batch of requests, of which `open` have no response yet. */
interface Waiting {
  readonly answers: (PrimaryAnswer | undefined)[]
  open: number
}

export class PrimaryServer {
  readonly #deps: ServerDeps
  readonly #ports: ServerPorts
  readonly #watches: WatchServer
  readonly #waiting = new Map<number, Waiting>()
  #leadership: Leadership = { isLeader: false, term: 0 }
  /** These two exist from taking charge until leadership is lost. */
  #ttlLeases: LeaderTtlLeases | undefined
  #leaseGate: LeaseGate | undefined

  constructor(deps: ServerDeps, ports: ServerPorts) {
    this.#deps = deps
    this.#ports = ports
    this.#watches = new WatchServer(deps.state, (key, answer) => this.#answer(key, 0, answer))
  }

  /** True if this replica leads and has applied all entries of earlier terms. */
  get isInCharge(): boolean {
    return this.#ttlLeases !== undefined
  }

  get leader(): NodeId | undefined {
    return this.#leadership.leader
  }

  // ---- events from Raft

  changed(leadership: Leadership): void {
    const before = this.#leadership
    this.#leadership = leadership
    if (before.isLeader && (!leadership.isLeader || leadership.term !== before.term)) this.#lost()
  }

  #lost(): void {
    this.#deps.spaces?.lost()
    this.#deps.extensions?.lost()
    const gate = this.#leaseGate
    this.#ttlLeases = undefined
    this.#leaseGate = undefined
    gate?.end()
  }

  /**
   * Handles an applied log entry.
   *
   * @param result - undefined if the entry holds no command
   */
  applied(term: number, result: CommandResult | undefined, now: MonotonicMs): void {
    const { isLeader, term: ownTerm } = this.#leadership
    const isOwn = isLeader && term === ownTerm
    if (result !== undefined) this.#watches.applied()
    if (isOwn && this.#ttlLeases === undefined) this.#takeCharge(now)
    if (result?.type === 'result') this.#ttlLeases?.applied(result.result, now)
  }

  /** Handles the replacement of the state by a snapshot. */
  restored(): void {
    this.#watches.restored()
  }

  /**
   * Runs once an entry of this term is applied, and with it all that earlier leaders acknowledged.
   */
  #takeCharge(now: MonotonicMs): void {
    this.#ttlLeases = new LeaderTtlLeases(this.#deps.state, this.#ports, now)
    this.#deps.spaces?.takeCharge(now)
    this.#deps.extensions?.takeCharge(now)
    this.#leaseGate = new LeaseGate(this.#deps, this.#ports)
    this.#leaseGate.begin(now)
  }

  // ---- clients

  /** Handles a batch of one client's requests, which are answered together under the new `key`. */
  request(key: number, from: NodeId, requests: readonly AskedRequest[], now: MonotonicMs): void {
    const answers = requests.map(() => undefined)
    this.#waiting.set(key, { answers, open: requests.length })
    requests.forEach((asked, at) => this.#dispatch({ key, at, from }, asked, now))
    if (requests.length === 0) this.#finish(key)
  }

  /** Sends watches to the other replicas while this one cannot apply what is committed. */
  setBehind(isBehind: boolean): void {
    this.#watches.setBehind(isBehind)
  }

  /** Drops a batch that nobody waits for. Its proposals continue. */
  cancel(key: number): void {
    this.#waiting.delete(key)
    this.#watches.cancel(key)
  }

  #dispatch(
    { key, at, from }: { readonly key: number; readonly at: number; readonly from: NodeId },
    { request, bytes }: AskedRequest,
    now: MonotonicMs,
  ): void {
    const answer = (what: PrimaryAnswer): void => this.#answer(key, at, what)
    const { policy, members, spaces, extensions } = this.#deps
    switch (request.type) {
      case 'open-session':
        return this.#propose({ ...request, node: from }, bytes, answer)
      case 'execute':
        return this.#execute({ request, bytes, from }, answer, now)
      case 'range':
        if (!request.isLinearizable) return answer(this.#range(request))
        return this.#ports.confirm((isConfirmed) => {
          answer(isConfirmed ? this.#range(request) : this.#notLeader())
        })
      case 'keep-alive':
        return this.#keepAlive({ leaseId: request.leaseId, from }, answer, now)
      case 'poll': {
        // Only a poll that is alone in its batch may wait, or it would delay the others.
        const mayWait = this.#waiting.get(key)?.answers.length === 1
        const found = this.#watches.poll({ key, mayWait }, request, now)
        return found && answer(found)
      }
      case 'members':
        return answer({ type: 'members', view: members.view() })
      case 'attach':
        if (!this.#leadership.isLeader) return answer(this.#notLeader())
        if (policy.mayKeep?.(from) === false) return answer(NOT_REPLICA)
        members.attach(from, request.candidate, now)
        return answer({ type: 'attached', group: members.group })
      case 'change-members':
        if (!this.#leadership.isLeader) return answer(this.#notLeader())
        return this.#changeMembers(from, request.change, answer)
      case 'spaces':
      case 'space-lease':
        if (!spaces || policy.mayKeep?.(from) === false) return answer(NOT_REPLICA)
        return spaces.request(request, answer, now)
      case 'extensions':
        return answer(extensions?.request(request.isWanted, now) ?? NO_EXTENSIONS)
    }
  }

  #execute(
    { request, bytes, from }: { request: Execute; bytes: Uint8Array | undefined; from: NodeId },
    answer: Respond,
    now: MonotonicMs,
  ): void {
    const { policy, members, extensions } = this.#deps
    // A follower may lack the facts that decide who may write.
    if (!this.#leadership.isLeader) return answer(this.#notLeader())
    const allowed = allowedOperation(policy, from, request.operation)
    if (typeof allowed === 'string') return answer(failed({ code: 'denied', reason: allowed }))
    if (isStoreOperation(allowed) && !extensions) return answer(NO_EXTENSIONS)
    if (members.lacksVoters) return answer(failed({ code: 'busy' }))
    const operation = isStoreOperation(allowed) ? extensions?.stamp(allowed, now) : allowed
    if (operation === undefined) return answer(failed({ code: 'busy' }))
    const command = { ...request, operation, type: 'client', node: from } as const
    return this.#propose(command, operation === request.operation ? bytes : undefined, answer)
  }

  #changeMembers(from: NodeId, change: MembersChange, answer: Respond): void {
    const denied = this.#deps.policy.membersRefusal(from, change)
    if (denied !== undefined) return answer(failed({ code: 'denied', reason: denied }))
    const outcome = this.#deps.members.change(change)
    if ('refused' in outcome) return answer(failed({ code: 'refused', reason: outcome.refused }))
    const command: Command = { type: 'server', operation: outcome.operation }
    this.#ports.propose(command, undefined, ({ kind }) => {
      answer(kind === 'applied' ? { type: 'done' } : failed(FAILURES[kind]))
    })
  }

  #propose(
    command: Extract<Command, { type: 'open-session' | 'client' }>,
    request: Uint8Array | undefined,
    answer: Respond,
  ): void {
    if (!this.#leadership.isLeader) return answer(this.#notLeader())
    const bytes = request && commandBytesOf(request, command.node)
    this.#ports.propose(command, bytes, (outcome) => {
      if (outcome.kind !== 'applied') return answer(failed(FAILURES[outcome.kind]))
      const { result } = outcome
      if (result.type === 'session' || result.type === 'result') answer(result)
      else answer(failed({ code: 'refused', reason: 'no request' }))
    })
  }

  #range({ range, revision, limit }: Extract<PrimaryRequest, { type: 'range' }>): PrimaryAnswer {
    const { revision: newest, compactRevision } = this.#deps.state
    if (revision !== undefined) {
      if (revision > newest) return failed({ code: 'future-revision', revision: newest })
      if (revision < compactRevision) return failed({ code: 'compacted', compactRevision })
    }
    const options = {
      limit: Math.min(limit, RANGE_ITEMS_MAX),
      ...(revision !== undefined && { revision }),
    }
    const { items, more } = this.#deps.state.range(range, options)
    return { type: 'range', items, more, revision: newest }
  }

  /**
   * Renews a TTL lease as of `now`, if a quorum confirms that this replica was in charge
   * throughout.
   */
  #keepAlive(
    { leaseId, from }: { readonly leaseId: LeaseId; readonly from: NodeId },
    answer: Respond,
    now: MonotonicMs,
  ): void {
    const leases = this.#ttlLeases
    if (leases === undefined) return answer(this.#notLeader())
    this.#ports.confirm((isConfirmed) => {
      const isValid = isConfirmed && this.#ttlLeases === leases
      answer(isValid ? leases.keepAlive(leaseId, from, now) : this.#notLeader())
    })
  }

  #notLeader(): PrimaryAnswer {
    const { leader, isLeader } = this.#leadership
    return failed({ code: 'not-leader', ...(leader && !isLeader && { leader }) })
  }

  // ---- leases

  leaseFrame(from: NodeId, frame: LeaseClientFrame, now: MonotonicMs): void {
    this.#leaseGate?.leases?.frame(from, frame, now)
  }

  /** Handles a node's disconnection. */
  gone(node: NodeId, now: MonotonicMs): void {
    this.#leaseGate?.leases?.gone(node, now)
  }

  // ---- timers

  /**
   * Responds to the due polls. It runs at the end of each turn, so they get all its changes at
   * once.
   */
  flush(): void {
    this.#watches.flush()
  }

  /** Runs the timers. Call it at {@link nextDeadline}. */
  tick(now: MonotonicMs): void {
    this.#leaseGate?.tick(now)
    this.#ttlLeases?.tick(now)
    this.#deps.spaces?.tick(now)
    this.#deps.extensions?.tick(now)
    this.#watches.tick(now)
  }

  /** Returns the next tick's time. A waiter for a lease is served exactly at its expiry. */
  nextDeadline(now: MonotonicMs): MonotonicMs {
    return Math.min(now + SERVER_TICK_MS, this.#leaseGate?.leases?.nextDeadline() ?? Infinity)
  }

  #answer(key: number, at: number, answer: PrimaryAnswer): void {
    const waiting = this.#waiting.get(key)
    if (waiting === undefined || waiting.answers[at] !== undefined) return
    waiting.answers[at] = answer
    waiting.open--
    if (waiting.open === 0) this.#finish(key)
  }

  #finish(key: number): void {
    const waiting = this.#waiting.get(key)
    if (waiting === undefined) return
    this.#waiting.delete(key)
    this.#ports.answer(key, waiting.answers as readonly PrimaryAnswer[])
  }
}
