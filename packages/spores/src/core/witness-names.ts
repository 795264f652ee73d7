/** Third voters among the members. Their names say where their records are. */
import type { Membership, RaftId } from '@mycelium/raft/core'

const PREFIX = '@third/'

/** What the id of a place looks like. */
export const PLACE_ID: RegExp = /^[0-9a-z-]{1,32}$/

export function isThird(id: RaftId): boolean {
  return id.startsWith(PREFIX)
}

export function thirdId({ place, name }: ThirdAddress): RaftId {
  return `${PREFIX}${place}/${name}`
}

export interface ThirdAddress {
  readonly place: string
  /** Random, and never used twice. */
  readonly name: string
}

export function addressOf(third: RaftId): ThirdAddress {
  const [, place = '', name = ''] = third.split('/')
  return { place, name }
}

export function machinesOf(ids: readonly RaftId[]): RaftId[] {
  return ids.filter((id) => !isThird(id))
}

/** The third voters for which `self` may speak, each with the other of its pair. */
export function seatsOf(membership: Membership, self: RaftId): Map<RaftId, RaftId> {
  const seats = new Map<RaftId, RaftId>()
  for (const half of [membership.votersOutgoing, membership.voters]) {
    const third = half.find(isThird)
    const other = machinesOf(half).find((id) => id !== self)
    if (third === undefined || other === undefined) continue
    if (half.length === 3 && half.includes(self)) seats.set(third, other)
  }
  return seats
}
