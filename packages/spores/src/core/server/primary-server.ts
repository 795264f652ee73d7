/**
 * A replica's side of the client protocol, without I/O. It proposes requests, waits until they are
 * applied or a quorum confirms its leadership, and responds. While it leads, it also times leases.
 */
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import {
  LEASES_OPENED_KEY,
  LEASES_PREFIX,
  RANGE_ITEMS_MAX,
  SERVER_TICK_MS,
} from '../../constants.ts'
import { LEASE_TTL_MS_MAX, type LeaseClientFrame } from '@mycelium/lease/core'
import { allowedOperation, type WritePolicy } from './allowed-operation.ts'
import type { LeaderExtensions } from './leader-extensions.ts'
import { isStoreOperation } from '../protocol/extensions.ts'
import { LeaderLeases, type LeaderLeasesPorts } from './leader-leases.ts'
import type {
  Candidate,
  Command,
  CommandResult,
  LeaseId,
  MembersChange,
  MembersView,
  Operation,
  PrimaryAnswer,
  PrimaryRequest,
} from '../protocol/model.ts'
import { commandBytesOf } from '../../wire.ts'
import {
  type CommandOutcome,
  failed,
  FAILURES,
  isWritten,
  NO_EXTENSIONS,
  NOT_REPLICA,
} from '../protocol/outcomes.ts'
import { awaitsLeases, type ServedState } from './served-state.ts'
import type { LeaderSpaces } from './leader-spaces.ts'
import { TtlClocks } from './ttl-clocks.ts'
import { WatchServer } from './watch-server.ts'

export type { ServedState, WritePolicy }

/** The group's membership and its changes. See `leader-membership.ts`. */
export interface MembersPort {
  readonly group: string
  /** True while the group has too few voters to accept writes. */
  readonly lacksVoters?: boolean
  view(): MembersView
  /** Records a node's offer to be a replica. Leader only. */
  attach(from: NodeId, candidate: Candidate, now: MonotonicMs): void
  /** Returns the operation that records a change, or the reason for refusing it. Leader only. */
  change(change: MembersChange): { readonly operation: Operation } | { readonly refused: string }
}

export interface ServerPorts extends Pick<LeaderLeasesPorts, 'reply'> {
  /**
   * Appends a command to this leader's log, in the order of the calls.
   *
   * @param bytes - the encoded command, if available
   */
  propose(
    command: Command,
    bytes: Uint8Array | undefined,
    settle: (outcome: CommandOutcome) => void,
  ): void
  /**
   * Confirms a linearizable read with a quorum round that starts after the call. `settle` gets true
   * once everything acknowledged anywhere before the call is applied here, or false if that cannot
   * be known.
   */
  confirm(settle: (isConfirmed: boolean) => void): void
  answer(key: number, answers: readonly PrimaryAnswer[]): void
  /** Reports that this replica has started or stopped granting leases, for the lease clients. */
  inCharge(isInCharge: boolean): void
}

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

interface Waiting {
  readonly from: NodeId
  readonly answers: (PrimaryAnswer | undefined)[]
  open: number
}

export class PrimaryServer {
  readonly #state: ServedState
  readonly #policy: WritePolicy
  readonly #members: MembersPort
  readonly #spaces: LeaderSpaces | undefined
  readonly #extensions: LeaderExtensions | undefined
  readonly #ports: ServerPorts
  readonly #watches: WatchServer
  readonly #waiting = new Map<number, Waiting>()
  #leadership: Leadership = { isLeader: false, term: 0 }
  #ttl: TtlClocks | undefined
  #leases: LeaderLeases | undefined
  /** After a restore, the time before which no lease is granted. */
  #leasesFrom: MonotonicMs | undefined
  /** True from taking charge until the group has enough voters to grant leases. */
  #awaitsVoters = false

  constructor(
    deps: {
      readonly state: ServedState
      readonly policy: WritePolicy
      readonly members: MembersPort
      readonly spaces?: LeaderSpaces
      readonly extensions?: LeaderExtensions | undefined
    },
    ports: ServerPorts,
  ) {
    this.#state = deps.state
    this.#policy = deps.policy
    this.#members = deps.members
    this.#spaces = deps.spaces
    this.#extensions = deps.extensions
    this.#ports = ports
    this.#watches = new WatchServer(deps.state, (key, answer) => this.#answer(key, 0, answer))
  }

  /** True if this replica leads and has applied all entries of earlier terms. */
  get isInCharge(): boolean {
    return this.#ttl !== undefined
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
    this.#spaces?.lost()
    this.#extensions?.lost()
    this.#ttl = undefined
    this.#leasesFrom = undefined
    this.#awaitsVoters = false
    if (this.#leases === undefined) return
    this.#leases = undefined
    this.#ports.inCharge(false)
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
    if (isOwn && this.#ttl === undefined) this.#takeCharge(now)
    if (result?.type === 'result') this.#watchLeases(result.result, now)
  }

  /** Handles the replacement of the state by a snapshot. */
  restored(): void {
    this.#watches.restored()
  }

  #watchLeases(result: Extract<CommandResult, { type: 'result' }>['result'], now: number): void {
    if (result.type !== 'granted' || this.#ttl === undefined) return
    const ttlMs = this.#state.ttlMsOf(result.leaseId)
    if (ttlMs !== undefined) this.#ttl.granted(result.leaseId, ttlMs, now)
  }

  /**
   * Runs once an entry of this term is applied, and with it all that earlier leaders acknowledged.
   */
  #takeCharge(now: MonotonicMs): void {
    const isThere = (id: LeaseId): boolean => this.#state.ttlMsOf(id) !== undefined
    this.#ttl = new TtlClocks(this.#state.leases(), now, isThere)
    this.#spaces?.takeCharge(now)
    this.#extensions?.takeCharge(now)
    this.#beginLeases(now)
  }

  #beginLeases(now: MonotonicMs): void {
    this.#awaitsVoters = this.#members.lacksVoters === true
    if (this.#awaitsVoters) return
    // After a restore, a lease that the backup does not know of may be held until it expires.
    if (awaitsLeases(this.#state)) this.#leasesFrom = now + LEASE_TTL_MS_MAX
    else this.#openLeases(now)
  }

  #openLater(now: MonotonicMs): void {
    if (this.#leasesFrom === undefined || now < this.#leasesFrom) return
    this.#leasesFrom = undefined
    const { epochFloor } = this.#state
    const value = new TextEncoder().encode(String(epochFloor))
    const success = [{ type: 'put', key: LEASES_OPENED_KEY, value } as const]
    const operation: Operation = { type: 'transact', transaction: { compare: [], success } }
    const ttl = this.#ttl
    this.#ports.propose({ type: 'server', operation }, undefined, (outcome) => {
      if (this.#ttl !== ttl || outcome.kind === 'unknown') return
      if (isWritten(outcome)) this.#openLeases(now)
      else this.#leasesFrom = now
    })
  }

  #openLeases(now: MonotonicMs): void {
    const { epochFloor } = this.#state
    const { items } = this.#state.range({ prefix: LEASES_PREFIX }, { limit: Infinity })
    const leases: LeaderLeases = new LeaderLeases(
      {
        propose: (operation, settle) =>
          this.#ports.propose({ type: 'server', operation }, undefined, (outcome) => {
            if (this.#leases === leases && outcome.kind !== 'unknown') {
              settle(isWritten(outcome))
            }
          }),
        confirm: (then) =>
          this.#ports.confirm((isConfirmed) => {
            // A confirmation in a later term says nothing about what this leader promised.
            if (isConfirmed && this.#leases === leases) then()
          }),
        reply: (to, frame) => this.#ports.reply(to, frame),
        leasesMaxOf: (node) => this.#policy.leasesMaxOf?.(node),
      },
      items,
      { epochFloor, now },
    )
    this.#leases = leases
    this.#ports.inCharge(true)
  }

  // ---- clients

  /** Handles a batch of one client's requests, which are answered together under the new `key`. */
  request(key: number, from: NodeId, requests: readonly AskedRequest[], now: MonotonicMs): void {
    const answers = requests.map(() => undefined)
    this.#waiting.set(key, { from, answers, open: requests.length })
    requests.forEach((asked, at) => this.#one({ key, at, from }, asked, now))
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

  #one(
    { key, at, from }: { readonly key: number; readonly at: number; readonly from: NodeId },
    { request, bytes }: AskedRequest,
    now: MonotonicMs,
  ): void {
    const answer = (what: PrimaryAnswer): void => this.#answer(key, at, what)
    switch (request.type) {
      case 'open-session':
        return this.#propose({ ...request, node: from }, bytes, answer)
      case 'execute': {
        // A follower may lack the facts that decide who may write.
        if (!this.#leadership.isLeader) return answer(this.#notLeader())
        const allowed = allowedOperation(this.#policy, from, request.operation)
        if (typeof allowed === 'string') return answer(failed({ code: 'denied', reason: allowed }))
        if (isStoreOperation(allowed) && !this.#extensions) return answer(NO_EXTENSIONS)
        if (this.#members.lacksVoters) return answer(failed({ code: 'busy' }))
        const operation = isStoreOperation(allowed)
          ? this.#extensions?.stamp(allowed, now)
          : allowed
        if (operation === undefined) return answer(failed({ code: 'busy' }))
        const command = { ...request, operation, type: 'client', node: from } as const
        return this.#propose(command, operation === request.operation ? bytes : undefined, answer)
      }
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
        return answer({ type: 'members', view: this.#members.view() })
      case 'attach':
        if (!this.#leadership.isLeader) return answer(this.#notLeader())
        return this.#attach(from, request.candidate, answer, now)
      case 'change-members':
        if (!this.#leadership.isLeader) return answer(this.#notLeader())
        return this.#changeMembers(from, request.change, answer)
      case 'spaces':
      case 'space-lease':
        if (!this.#spaces || this.#policy.mayKeep?.(from) === false) return answer(NOT_REPLICA)
        return this.#spaces.request(request, answer, now)
      case 'extensions':
        return answer(this.#extensions?.request(request.isWanted, now) ?? NO_EXTENSIONS)
    }
  }

  #attach(
    from: NodeId,
    candidate: Candidate,
    answer: (what: PrimaryAnswer) => void,
    now: MonotonicMs,
  ): void {
    if (this.#policy.mayKeep?.(from) === false) {
      return answer(NOT_REPLICA)
    }
    this.#members.attach(from, candidate, now)
    answer({ type: 'attached', group: this.#members.group })
  }

  #changeMembers(from: NodeId, change: MembersChange, answer: (what: PrimaryAnswer) => void): void {
    const denied = this.#policy.membersRefusal(from, change)
    if (denied !== undefined) return answer(failed({ code: 'denied', reason: denied }))
    const outcome = this.#members.change(change)
    if ('refused' in outcome) return answer(failed({ code: 'refused', reason: outcome.refused }))
    const command: Command = { type: 'server', operation: outcome.operation }
    this.#ports.propose(command, undefined, ({ kind }) => {
      answer(kind === 'applied' ? { type: 'done' } : failed(FAILURES[kind]))
    })
  }

  #propose(
    command: Extract<Command, { type: 'open-session' | 'client' }>,
    request: Uint8Array | undefined,
    answer: (what: PrimaryAnswer) => void,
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
    const { revision: newest, compactRevision } = this.#state
    if (revision !== undefined) {
      if (revision > newest) return failed({ code: 'future-revision', revision: newest })
      if (revision < compactRevision) return failed({ code: 'compacted', compactRevision })
    }
    const options = {
      limit: Math.min(limit, RANGE_ITEMS_MAX),
      ...(revision !== undefined && { revision }),
    }
    const { items, more } = this.#state.range(range, options)
    return { type: 'range', items, more, revision: newest }
  }

  /**
   * Renews a TTL lease as of `now`, if a quorum confirms that this replica was in charge
   * throughout.
   */
  #keepAlive(
    { leaseId, from }: { readonly leaseId: LeaseId; readonly from: NodeId },
    answer: (what: PrimaryAnswer) => void,
    now: MonotonicMs,
  ): void {
    const ttl = this.#ttl
    if (ttl === undefined) return answer(this.#notLeader())
    this.#ports.confirm((isConfirmed) => {
      if (!isConfirmed || this.#ttl !== ttl) return answer(this.#notLeader())
      if (this.#state.isLeaseOfAnother(leaseId, from)) {
        return answer(
          failed({ code: 'denied', reason: `lease ${leaseId} belongs to another node` }),
        )
      }
      const isAlive = ttl.keepAlive(leaseId, this.#state.ttlMsOf(leaseId), now)
      answer(isAlive ? { type: 'alive' } : failed({ code: 'lease-not-found', leaseId }))
    })
  }

  #notLeader(): PrimaryAnswer {
    const { leader, isLeader } = this.#leadership
    return failed({ code: 'not-leader', ...(leader && !isLeader && { leader }) })
  }

  // ---- leases

  leaseFrame(from: NodeId, frame: LeaseClientFrame, now: MonotonicMs): void {
    this.#leases?.frame(from, frame, now)
  }

  /** Handles a node's disconnection. */
  gone(node: NodeId, now: MonotonicMs): void {
    this.#leases?.gone(node, now)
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
    if (this.#awaitsVoters) this.#beginLeases(now)
    this.#openLater(now)
    this.#leases?.tick(now)
    this.#endLeases(now)
    this.#spaces?.tick(now)
    this.#extensions?.tick(now)
    this.#watches.tick(now)
  }

  #endLeases(now: MonotonicMs): void {
    const ttl = this.#ttl
    if (ttl === undefined) return
    for (const leaseId of ttl.due(now)) {
      const operation: Operation = { type: 'revoke', leaseId }
      this.#ports.propose({ type: 'server', operation }, undefined, ({ kind }) => {
        if (kind === 'applied') ttl.ended(leaseId)
        else if (kind === 'dropped') ttl.retry(leaseId)
      })
    }
  }

  /** Returns the next tick's time. A waiter for a lease is served exactly at its expiry. */
  nextDeadline(now: MonotonicMs): MonotonicMs {
    return Math.min(now + SERVER_TICK_MS, this.#leases?.nextDeadline() ?? Infinity)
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
