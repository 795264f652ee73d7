/**
 * One member's knowledge of the others. It asks each connected member for its note, and derives
 * from the notes who stays and leaves, whom to dial, and whether this member is ready.
 */
import type { Clock, Logger, MemberCheck, MessageTransport, NodeId } from '@mycelium/interface'
import { pause, unlessAborted, withTimeout } from '@mycelium/interface/system'
import {
  groupOf,
  linkedOf,
  listingOf,
  type MemberNote,
  nodesOf,
  replicasOf,
  type Survey,
  votersOf,
} from '../core/membership/listing.ts'
import { obstacleOf, pairObstacle, type Wanted } from '../core/membership/readiness.ts'
import type { Listing } from '../core/membership/plan-removals.ts'
import { SporesWireError } from '../errors.ts'
import type { PrimaryStatus } from '../primary/primary-status.ts'
import type { OwnGroup } from '../group/rival-groups.ts'
import { MemberHolds } from './member-holds.ts'
import { decodeMemberNote, encodeMemberNote } from './note-wire.ts'
import { MEMBERS_MAX } from './store-config.ts'

/** The interval of the requests while a member leaves, or a caller waits. */
const BUSY_POLL_MS = 250
/** The interval otherwise. A new list comes with a new connection, which is asked at once. */
const IDLE_POLL_MS = 2_000
/** How long a member may take to answer before it counts as unreachable. */
const ANSWER_MS_MAX = 2_000

/** The request for a note. An empty request is that of `Bootstrap`. */
const NOTE_REQUEST: Uint8Array = Uint8Array.of(1)

export interface RosterDeps {
  readonly clock: Clock
  readonly logger?: Logger
  /** The other members answer {@link NOTE_REQUEST} on it. */
  readonly transport: MessageTransport
  /** Returns `undefined` while this member has no replica. */
  ownGroup(): OwnGroup | undefined
  status(): Pick<PrimaryStatus, 'pair' | 'phase'>
  /** Sets the members to dial. */
  link(peers: readonly NodeId[]): void
}

export class Roster {
  readonly #deps: RosterDeps
  readonly #list: readonly NodeId[]
  readonly #witness: string | undefined
  readonly #holds = new MemberHolds()
  readonly #notes = new Map<NodeId, MemberNote>()
  readonly #answering = new Set<NodeId>()
  /** The members whose last note was malformed, which is logged once. */
  readonly #malformed = new Set<NodeId>()
  readonly #asking = new Map<NodeId, Promise<void>>()
  /** What each waiting call of `ready` wants. */
  readonly #waiting = new Set<Wanted>()
  #isRemoved = false

  constructor(deps: RosterDeps, { list, witness }: Pick<MemberNote, 'list' | 'witness'>) {
    this.#deps = deps
    this.#list = list
    this.#witness = witness
  }

  listing(): Listing {
    return listingOf(this.#survey())
  }

  /** Returns the members that may lead now or later: the voters, and then those of the list. */
  contacts(): readonly NodeId[] {
    const voters = nodesOf(votersOf(groupOf(this.#survey())))
    return [...new Set([...voters, ...this.#list])].slice(0, MEMBERS_MAX)
  }

  hasFailed(node: NodeId): boolean {
    return this.#notes.get(node)?.hasFailed === true
  }

  hold(check: MemberCheck): Disposable {
    return this.#holds.add(check)
  }

  /** Returns this member's note, encoded. */
  note(): Uint8Array {
    const hasFailed = this.#deps.status().phase === 'failed'
    return encodeMemberNote({ ...this.#survey().own, hasFailed })
  }

  /** True if this member is no replica, and the lists keep it from becoming one. */
  get isRemoved(): boolean {
    return this.#isRemoved
  }

  /** What `ready` waits for, or would wait for. */
  get obstacle(): string | undefined {
    const [wanted = { voters: 1 }] = this.#waiting
    const obstacles = [this.#obstacleOf(wanted), this.#holds.obstacle]
    return obstacles.filter((one) => one !== undefined).join(': ') || undefined
  }

  /** The connected members whose list differs from this one's. */
  get differing(): readonly NodeId[] {
    const own = this.#list.join()
    return [...this.#answering].filter(
      (peer) => (this.#notes.get(peer)?.list.join() ?? own) !== own,
    )
  }

  /** Follows the other members until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, transport } = this.#deps
    transport.addEventListener('peer:up', ({ detail }) => void this.#ask(detail.peer), { signal })
    transport.addEventListener('peer:down', ({ detail }) => this.#lose(detail.peer), { signal })
    while (!signal.aborted) {
      const { leaving } = this.#update()
      for (const peer of transport.peers()) void this.#ask(peer)
      if (leaving.length > 0) void this.#holds.check(leaving)
      else if (this.#waiting.size === 0) this.#holds.reset()
      await pause(leaving.length > 0 ? BUSY_POLL_MS : IDLE_POLL_MS, signal, clock)
    }
  }

  /**
   * Resolves when the next member may be stopped. Rejects with `signal.reason`.
   *
   * @param available - waits until keys and leases can be used
   */
  async ready(
    { voters, signal }: { readonly voters: number; readonly signal: AbortSignal },
    available: (signal: AbortSignal) => Promise<void>,
  ): Promise<void> {
    const ended = new AbortController()
    const either = AbortSignal.any([signal, ended.signal])
    // The leader may not accept a member that has left, so that one does not wait for it.
    await Promise.race([available(either), this.#untilLeft(either)]).finally(() => ended.abort())
    await this.settled({ voters, signal }, async () => {
      await unlessAborted(this.#holds.check(this.listing().leaving), signal)
      return this.#holds.obstacle !== undefined
    })
  }

  /** Like {@link ready}, without the wait for keys, leases and holds. */
  async settled(
    { voters, signal }: { readonly voters: number; readonly signal: AbortSignal },
    isHeld?: () => Promise<boolean>,
  ): Promise<void> {
    // An answer that is already on its way may be older than this call.
    await unlessAborted(Promise.all(this.#asking.values()), signal)
    await this.#askAll(signal)
    const wanted = { voters, position: groupOf(this.#survey()) }
    this.#waiting.add(wanted)
    try {
      while (!this.#hasLeft && ((await isHeld?.()) || this.#obstacleOf(wanted) !== undefined)) {
        await pause(BUSY_POLL_MS, signal, this.#deps.clock)
        await this.#askAll(signal)
      }
    } finally {
      this.#waiting.delete(wanted)
    }
  }

  /** True if this member was opened in order to leave, and has been removed. */
  get #hasLeft(): boolean {
    return this.#isRemoved && !this.#list.includes(this.#deps.transport.self)
  }

  async #untilLeft(signal: AbortSignal): Promise<void> {
    while (!this.#hasLeft) {
      await pause(BUSY_POLL_MS, signal, this.#deps.clock)
      signal.throwIfAborted()
    }
  }

  #obstacleOf(wanted: Wanted): string | undefined {
    const survey = this.#survey()
    return obstacleOf(survey, wanted) ?? pairObstacle(survey, this.#deps.status().pair)
  }

  #update(): Listing {
    const survey = this.#survey()
    const listing = listingOf(survey)
    const isKnown = [...listing.staying, ...listing.leaving].includes(survey.self)
    this.#isRemoved = !isKnown && replicasOf(groupOf(survey)).length > 0
    this.#deps.link(linkedOf(survey))
    return listing
  }

  #survey(): Survey {
    const { transport, ownGroup } = this.#deps
    const found = ownGroup()
    const replica = found && {
      group: found.group,
      raftId: found.raft.id,
      applied: found.raft.applied,
      voters: found.raft.membership.voters,
      votersOutgoing: found.raft.membership.votersOutgoing,
      learners: found.raft.membership.learners,
    }
    const { released } = this.#holds
    const own = {
      list: this.#list,
      witness: this.#witness,
      peers: transport.peers(),
      released,
      replica,
    }
    return { self: transport.self, own, notes: this.#notes, answering: this.#answering }
  }

  async #askAll(signal: AbortSignal): Promise<void> {
    const asked = this.#deps.transport.peers().map((peer) => this.#ask(peer))
    await unlessAborted(Promise.all(asked), signal)
  }

  /** Only one request to a member is open at a time, so that its notes stay in order. */
  async #ask(peer: NodeId): Promise<void> {
    const asking = this.#asking.get(peer) ?? this.#request(peer)
    this.#asking.set(peer, asking)
    await asking
  }

  async #request(peer: NodeId): Promise<void> {
    const { clock, logger, transport } = this.#deps
    try {
      const answer = await withTimeout({ clock, ms: ANSWER_MS_MAX }, (signal) =>
        transport.request(peer, NOTE_REQUEST, { signal }),
      )
      const note = decodeMemberNote(answer)
      if (note === undefined) this.#notes.delete(peer)
      else this.#notes.set(peer, note)
      this.#malformed.delete(peer)
      this.#answering.add(peer)
      this.#update()
    } catch (error) {
      this.#lose(peer)
      // The links report why a request has failed.
      if (!(error instanceof SporesWireError) || this.#malformed.has(peer)) return
      this.#malformed.add(peer)
      logger?.log('warn', `${peer} counts as unreachable: ${error.message}`, { peer })
    } finally {
      this.#asking.delete(peer)
    }
  }

  /** A member that is away keeps its list, but may return with other holds. */
  #lose(peer: NodeId): void {
    this.#answering.delete(peer)
    const note = this.#notes.get(peer)
    if (note !== undefined) this.#notes.set(peer, { ...note, released: [] })
  }
}
