/**
 * Decides who may become the primary of a replicated memory, from the record of its lease.
 *
 * The record lists the holders: the processes whose image has every acknowledged update. A primary
 * acknowledges an update only when all holders have it, and removes the others from the record
 * first. Only a holder may take over, and only if the record has not changed since it was read. So
 * a former primary acknowledges nothing more, whatever its clock says: its successor is a holder
 * that no longer answers it, and it cannot change the record without the lease. For the same
 * reason, a holder may seize the lease at any moment, even from a primary that is alive.
 */
import type { NodeId } from '@mycelium/interface'
import { FrameError } from '../errors.ts'

/** One process of a member. Memory dies with its process, so a member's id alone proves nothing. */
export interface Holder {
  readonly member: NodeId
  /** A random name, which is new at each start. */
  readonly incarnation: string
}

/** The record of the lease. There is none until the first primary has found its standbys. */
export interface HolderRecord {
  readonly bytes: number
  /** It is empty once all holders are known to have lost their image. */
  readonly holders: readonly Holder[]
  /** How often the memory has started again with zeros, if ever. */
  readonly resets?: number | undefined
  /** The program's address at a primary. An older release keeps it when it takes the lease. */
  readonly primary?: { readonly member: NodeId; readonly address: string } | undefined
}

/** What a process does next. */
export type Move =
  /** It waits for the lease, and then starts with zeros. */
  | 'found'
  /** It waits for the lease, and then continues from its image. */
  | 'campaign'
  /** It removes its dead predecessor from the record, so that a total loss becomes known. */
  | 'withdraw'
  /** It only receives from the primary, if there is one. */
  | 'follow'
  /** It reports that the memory is lost. */
  | 'fail'

/** The state of the lease, and the process that reads it. */
export interface Situation {
  readonly record: HolderRecord | undefined
  readonly isLeaseFree: boolean
  readonly self: Holder
  readonly whenLost: 'fail' | 'reset'
}

/** Returns what the process `self` does next. */
export function moveOf({ record, isLeaseFree, self, whenLost }: Situation): Move {
  if (record === undefined) return 'found'
  const { holders } = record
  if (includesHolder(holders, self)) return 'campaign'
  if (holders.length === 0 && whenLost === 'reset') return 'found'
  if (!isLeaseFree) return 'follow'
  if (holders.length === 0) return 'fail'
  return holders.some(({ member }) => member === self.member) ? 'withdraw' : 'follow'
}

/** Returns the record with which a member takes the lease for a move. */
export function claimOf(
  record: HolderRecord | undefined,
  move: Move,
  own: { readonly member: NodeId; readonly bytes: number; readonly address: string | undefined },
): HolderRecord {
  const { member, bytes, address } = own
  const primary = address === undefined || move === 'withdraw' ? undefined : { member, address }
  if (record === undefined) return { bytes, holders: [], primary }
  return { ...record, primary, ...(move === 'found' && { resets: (record.resets ?? 0) + 1 }) }
}

/** What a process knows while members restart or leave. */
export interface Change {
  readonly record: HolderRecord | undefined
  readonly self: Holder
  readonly leaving: readonly NodeId[]
  /** The holders connected to `self`, if it has the lease. The record may also name dead ones. */
  readonly connected: readonly NodeId[] | undefined
}

/** Returns what must happen before the next member stops or the leaving ones are removed. */
export function waitOf({ record, self, leaving, connected }: Change): string | undefined {
  if (record === undefined || record.holders.length === 0) return undefined
  const members = record.holders.map(({ member }) => member)
  const isHolder = includesHolder(record.holders, self)
  if (!leaving.includes(self.member)) {
    if (isHolder) return undefined
    return `has not reached ${self.member} yet, and its last holders are ${members.join(', ')}`
  }
  const isKept = (connected ?? members).some((member) => !leaving.includes(member))
  return isKept || !isHolder ? undefined : 'is held only by members that are leaving'
}

/**
 * Returns true if `next` leaves the memory to leaving members alone, whereas `holders` does not.
 * The removal of those members may already be decided.
 */
export function isLeftToLeaving(
  { holders }: HolderRecord,
  next: readonly Holder[],
  leaving: readonly NodeId[],
): boolean {
  const isLeaving = ({ member }: Holder): boolean => leaving.includes(member)
  return next.every(isLeaving) && !holders.every(isLeaving)
}

/** Returns true if a list has this very process. */
export function includesHolder(
  holders: readonly Holder[],
  { member, incarnation }: Holder,
): boolean {
  return holders.some((other) => other.member === member && other.incarnation === incarnation)
}

/** Returns true if both lists have the same holders, in any order. */
export function sameHolders(one: readonly Holder[], other: readonly Holder[]): boolean {
  return one.length === other.length && one.every((holder) => includesHolder(other, holder))
}

/** Returns the record without any process of `member`. */
export function withoutMember(record: HolderRecord, member: NodeId): HolderRecord {
  return { ...record, holders: record.holders.filter((holder) => holder.member !== member) }
}

/** Encodes a record as JSON. With 17 holders whose ids have 128 bytes, it fits a lease's 4 KiB. */
export function encodeRecord(record: HolderRecord): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(record))
}

/**
 * Decodes the record of the lease `name`.
 * @throws {FrameError} if another program has written it
 */
export function decodeRecord(name: string, encoded: Uint8Array): HolderRecord | undefined {
  if (encoded.length === 0) return undefined
  try {
    const record = JSON.parse(new TextDecoder().decode(encoded)) as HolderRecord
    const { bytes, holders, resets = 0, primary } = record
    const isValid = holders.every(
      ({ member, incarnation }) => typeof member === 'string' && typeof incarnation === 'string',
    )
    const hasAddress = primary === undefined || typeof primary.address === 'string'
    if (isValid && hasAddress && [bytes, resets].every(Number.isSafeInteger)) return record
    throw new TypeError('a field has a wrong type')
  } catch (cause) {
    throw new FrameError(`the lease ${name} does not belong to a replicated memory`, { cause })
  }
}
