import type { NodeId } from '@mycelium/interface'
import type { MembersView } from './core/model.ts'
import type { PairStanding } from './core/pair-standing.ts'
import { pairWords, wordsOf } from './core/status-words.ts'
import { addressOf, isThird } from './core/witness-names.ts'
import type { GroupName } from './group.ts'
import type { Replica } from './replica.ts'

/** Where this node stands. */
export interface PrimaryStatus {
  /**
   * `client`: it keeps nothing. `searching`: it knows no group yet. `waiting`: it has offered
   * itself, and is no member yet. `member`. `removed`: an operator wants it so; it asks others.
   * `failed`: its disk takes nothing, or its log is damaged and no other node leads.
   */
  readonly phase: 'client' | 'searching' | 'waiting' | 'member' | 'removed' | 'failed'
  readonly group?: GroupName
  readonly leader?: NodeId
  readonly isLeader: boolean
  /** Of what this member has applied; absent where it keeps nothing. */
  readonly view?: MembersView
  /** Of two keepers with a place: what may die now, and why not more. */
  readonly pair?: PairStanding
  /** Ids of the places that have a third voter, if any: two while one replaces the other. */
  readonly votingPlaces?: readonly string[]
  /** Its log has stored nothing for 5 s (`hung`), or was deleted while it ran (`missing`). */
  readonly logFault?: 'hung' | 'missing'
  /** Why it has failed. */
  readonly error?: Error
  /** In words, for people. */
  readonly message: string
}

/** Of a node whose keeper runs. */
export function statusOf(keeper: Replica): PrimaryStatus {
  const view = keeper.view()
  const isMember = view.members.some(({ raftId }) => raftId === keeper.raft.id)
  const { group, leader } = view
  const phase = isMember ? 'member' : keeper.isRemoved ? 'removed' : 'waiting'
  const pair = isMember ? keeper.thirds?.standing() : undefined
  const { voters, votersOutgoing } = keeper.raft.status().membership
  const thirds = [...voters, ...votersOutgoing].filter(isThird)
  return {
    phase,
    group,
    ...(leader !== undefined && { leader }),
    isLeader: keeper.isInCharge,
    view,
    ...(pair && { pair }),
    ...(thirds.length > 0 && { votingPlaces: thirds.map((id) => addressOf(id).place) }),
    ...(keeper.isDiskHung && { logFault: 'hung' }),
    message:
      pair === undefined ? wordsOf(view, phase, (node) => keeper.isFaulty(node)) : pairWords(pair),
  }
}
