/** Helpers for the tests of `PrimaryServer`. */
import type { NodeId } from '@mycelium/interface'
import type { LeaseClientFrame, LeaseReply } from '@mycelium/lease/core'
import { LeaderMembership } from '../../../src/core/membership/leader-membership.ts'
import type {
  Command,
  CommandResult,
  Operation,
  PrimaryAnswer,
  PrimaryRequest,
} from '../../../src/core/protocol/model.ts'
import type { CommandOutcome } from '../../../src/core/protocol/outcomes.ts'
import { PrimaryServer } from '../../../src/core/server/primary-server.ts'
import { Kit } from '../state/state-kit.ts'

export const [SELF, OTHER, CLIENT] = ['self', 'other', 'client'] as NodeId[] as [
  NodeId,
  NodeId,
  NodeId,
]
export const GROUP = '0.0123456789abcdef'
export const NOT_LEADER = { type: 'failed', why: { code: 'not-leader' } } as const

export interface Proposal {
  readonly command: Command
  readonly bytes: Uint8Array | undefined
  readonly settle: (outcome: CommandOutcome) => void
}

/** A server with a real state, whose log, quorum and policy the test controls. */
export class ServerScene {
  readonly kit: Kit
  readonly server: PrimaryServer
  /** The unsettled proposals, in order. */
  readonly proposals: Proposal[] = []
  /** The unconfirmed quorum rounds, in order. */
  readonly rounds: ((isConfirmed: boolean) => void)[] = []
  readonly answers = new Map<number, readonly PrimaryAnswer[]>()
  readonly replies: { readonly to: NodeId; readonly reply: LeaseReply }[] = []
  readonly charges: boolean[] = []
  /** The operations that the policy was asked about. */
  readonly asked: Operation[] = []
  /** The policy's reason for refusing, if it refuses. */
  reason: string | undefined
  mayKeep = true
  now = 0
  #term = 0
  #isLeader = false
  #lastKey = 0

  constructor(kit = new Kit()) {
    this.kit = kit
    const membership = { voters: [`${SELF}/1`], votersOutgoing: [], learners: [`${OTHER}/1`] }
    const members = new LeaderMembership(
      {
        group: GROUP,
        state: kit.state,
        status: () => ({
          self: `${SELF}/1`,
          isLeader: this.#isLeader,
          term: this.#term,
          lastIndex: 1,
          membership: { ...membership, learnersNext: [], autoLeave: false },
          progress: new Map(),
        }),
        items: (prefix) => kit.state.range({ prefix }, { limit: Infinity }).items,
      },
      { change: () => {}, handOver: () => {} },
      { votersMax: 3, replaceAfterMs: 60_000 },
    )
    const policy = {
      refusal: (_: NodeId, operation: Operation): string | undefined => {
        this.asked.push(operation)
        return this.reason
      },
      membersRefusal: (): string | undefined => this.reason,
      mayKeep: (): boolean => this.mayKeep,
    }
    this.server = new PrimaryServer(
      { state: kit.state, policy, members },
      {
        propose: (command, bytes, settle) => void this.proposals.push({ command, bytes, settle }),
        confirm: (settle) => void this.rounds.push(settle),
        answer: (key, answers) => void this.answers.set(key, answers),
        reply: (to, { reply }) => void this.replies.push({ to, reply }),
        inCharge: (isInCharge) => void this.charges.push(isInCharge),
      },
    )
  }

  /** Returns a scene whose server is the serving leader of an empty state. */
  static inCharge(kit?: Kit): ServerScene {
    const scene = new ServerScene(kit)
    scene.lead(1)
    scene.begin()
    return scene
  }

  lead(term: number): void {
    this.#isLeader = true
    this.#term = term
    this.server.changed({ isLeader: true, term, leader: SELF })
  }

  follow(term: number, leader?: NodeId): void {
    this.#isLeader = false
    this.#term = term
    this.server.changed({ isLeader: false, term, ...(leader && { leader }) })
  }

  /** Applies the empty entry with which every leader starts its term. */
  begin(term = this.#term): void {
    this.server.applied(term, undefined, this.now)
  }

  /** @returns the key under which the response appears */
  ask(...requests: PrimaryRequest[]): number {
    const key = ++this.#lastKey
    const asked = requests.map((request) => ({ request }))
    this.server.request(key, CLIENT, asked, this.now)
    return key
  }

  /** Returns the response to one request, or `undefined` if there is none yet. */
  answer(key: number): PrimaryAnswer | undefined {
    return this.answers.get(key)?.[0]
  }

  /** Applies the oldest proposal, as made in `term`. */
  apply(term = this.#term): CommandResult {
    const { command, settle } = this.next()
    const result = this.applied(command, term)
    settle({ kind: 'applied', result })
    return result
  }

  /** Applies a command that this server did not propose. */
  applied(command: Command, term = this.#term): CommandResult {
    const result = this.kit.apply(command)
    this.server.applied(term, result, this.now)
    return result
  }

  /** Settles the oldest proposal as dropped, or with an unknown outcome. */
  lose(kind: 'dropped' | 'unknown'): void {
    this.next().settle({ kind })
  }

  next(): Proposal {
    const proposal = this.proposals.shift()
    if (proposal === undefined) throw new Error('nothing is proposed')
    return proposal
  }

  hear(isConfirmed = true): void {
    const round = this.rounds.shift()
    if (round === undefined) throw new Error('nothing is to be confirmed')
    round(isConfirmed)
  }

  tick(now: number): void {
    this.now = now
    this.server.tick(now)
  }

  frame(from: NodeId, frame: LeaseClientFrame): void {
    this.server.leaseFrame(from, frame, this.now)
  }
}
