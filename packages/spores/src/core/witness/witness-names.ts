/**
 * The Raft ids of witness voters ("thirds" in the code). An id says where the voter's records are.
 */
import type { Membership, RaftId } from '@mycelium/raft/core'

const PREFIX = '@third/'

/** The format of a witness id. */
export const WITNESS_ID: RegExp = /^[0-9a-z-]{1,32}$/

export function isWitness(id: RaftId): boolean {
  return id.startsWith(PREFIX)
}

export function witnessId({ place, name }: WitnessAddress): RaftId {
  return `${PREFIX}${place}/${name}`
}

export interface WitnessAddress {
  readonly place: string
  /** A random name, which is never reused. */
  readonly name: string
}

export function addressOf(third: RaftId): WitnessAddress {
  const [, place = '', name = ''] = third.split('/')
  return { place, name }
}

/** Returns the ids that are not witness voters. */
export function machinesOf(ids: readonly RaftId[]): RaftId[] {
  return ids.filter((id) => !isWitness(id))
}

/** Returns the witness voters for which `self` may act, each with the other machine of its pair. */
export function witnessPartners(membership: Membership, self: RaftId): Map<RaftId, RaftId> {
  const partners = new Map<RaftId, RaftId>()
  for (const half of [membership.votersOutgoing, membership.voters]) {
    const third = half.find(isWitness)
    const other = machinesOf(half).find((id) => id !== self)
    if (third === undefined || other === undefined) continue
    if (half.length === 3 && half.includes(self)) partners.set(third, other)
  }
  return partners
}
