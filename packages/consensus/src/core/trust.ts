/**
 * The rules of trust, a score for each member that is derived from the log. Days are UTC days of
 * the log's time.
 */
import type { NodeId, UnixMs } from '@mycelium/interface'
import { checkType } from '@mycelium/interface/arguments'
import { DAY_MS } from '../constants.ts'
import { integer, NODE, struct, type Codec } from '../wire.ts'

export const TRUST_FOUNDER = 100
export const TRUST_NEW = 10
const TRUST_MAX = 1_000
/** Non-final work goes to members with at least this trust, while there are enough of them. */
export const TRUST_PREFERRED = 60
/** Trust above this does not soften a penalty, so building it up first buys no second fault. */
const TRUST_BEFORE_FALL_MAX = 120
const BARRED_DAYS = 2
const STRIKES_MAX = 3
const IDLE_DAYS = 30

/** A member's trust, and the state from which it evolves. */
export interface Standing {
  readonly node: NodeId
  /** The trust from 0 to 1000. 0 means a proven Byzantine fault. */
  readonly trust: number
  /** The day of the last gain, or 0 for none. */
  readonly gainedDay: number
  /** Each day after this one costs a point. */
  readonly fadesAfterDay: number
  /** How many times a final result has contradicted the member. */
  readonly strikes: number
  readonly barredUntil: UnixMs
  /** The member's faults up to this height and time are pardoned. */
  readonly pardonedHeight: number
  readonly pardonedAt: UnixMs
}

export const STANDING: Codec<Standing> = struct<Standing>({
  node: NODE,
  trust: integer(0, TRUST_MAX),
  gainedDay: integer(),
  fadesAfterDay: integer(),
  strikes: integer(0, STRIKES_MAX),
  barredUntil: integer(),
  pardonedHeight: integer(),
  pardonedAt: integer(),
})

export type TrustCause =
  | 'founder'
  | 'admitted'
  | 'agreed'
  | 'contradicted'
  | 'lied'
  | 'idle'
  | 'pardoned'

export const dayOf = (time: UnixMs): number => Math.floor(time / DAY_MS)

export function firstStanding(node: NodeId, trust: number, time: UnixMs): Standing {
  const clean = { gainedDay: 0, strikes: 0, barredUntil: 0, pardonedHeight: 0, pardonedAt: 0 }
  return { node, trust, fadesAfterDay: dayOf(time) + IDLE_DAYS, ...clean }
}

/** Returns until when a member gets no work. `Infinity` means until the members pardon it. */
export const barredUntilOf = ({ trust, strikes, barredUntil }: Standing): UnixMs =>
  trust === 0 || strikes === STRIKES_MAX ? Infinity : barredUntil

/** Returns the standing after an event, which is the same object if nothing changes. */
export function standingAfter(
  before: Standing,
  cause: Exclude<TrustCause, 'founder' | 'admitted'>,
  { height, time }: { readonly height: number; readonly time: UnixMs },
): Standing {
  const { trust, strikes } = before
  const day = dayOf(time)
  switch (cause) {
    case 'agreed':
      if (day <= before.gainedDay || time < barredUntilOf(before)) return before
      return {
        ...before,
        trust: Math.min(trust + 1, TRUST_MAX),
        gainedDay: day,
        fadesAfterDay: day + IDLE_DAYS,
      }
    case 'contradicted':
      if (barredUntilOf(before) === Infinity) return before
      return {
        ...before,
        trust: Math.max(1, Math.floor(Math.min(trust, TRUST_BEFORE_FALL_MAX) / 4)),
        strikes: strikes + 1,
        barredUntil: time + BARRED_DAYS * DAY_MS,
      }
    case 'lied':
      return trust === 0 ? before : { ...before, trust: 0 }
    case 'idle': {
      const lost = Math.min(day - before.fadesAfterDay, trust - TRUST_NEW)
      return lost > 0 ? { ...before, trust: trust - lost, fadesAfterDay: day } : before
    }
    case 'pardoned': {
      const anew = firstStanding(before.node, Math.max(trust, TRUST_NEW), time)
      return { ...anew, gainedDay: before.gainedDay, pardonedHeight: height, pardonedAt: time }
    }
  }
}

/** Converts trust to the scale of `TrustSource` in `@mycelium/identity`. */
export function identityScoreOf(trust: number): number {
  checkType('trust', trust, 'number')
  return trust === 0 ? 0 : 500 + (trust >> 1)
}
