/** The record of which machine is being worked on, and the changes that keep it to one. */

/** The right to disturb one machine. It never expires: only its owner or a user ends it. */
export interface Turn {
  readonly node: string
  /** What is done to the machine: `drain`, `reboot`, `settings` or `upgrade`. */
  readonly purpose: string
}

/** A machine that is out of service, or on its way out or back. */
export interface Drain {
  readonly node: string
  /** A `shutdown` has no turn, because nobody can make it wait. */
  readonly purpose: 'drain' | 'reboot' | 'shutdown'
  readonly phase: 'draining' | 'drained' | 'resuming'
  readonly isForGood: boolean
  /** The names of the losses that the user has accepted. */
  readonly accepted: readonly string[]
  /** What is to be brought back. An entry is written before its move begins. */
  readonly moved: readonly string[]
  /** What the manager waits for. It is absent until the manager has checked. */
  readonly waits?: readonly string[] | undefined
  /** The machine is back when this has changed: its boot id, or for a shutdown its daemon's id. */
  readonly before?: string | undefined
}

/** A reboot that has not begun. */
export interface Reboot {
  readonly node: string
  /** The boot that is to end. A machine that has booted since then is left alone. */
  readonly bootId: string
  readonly accepted: readonly string[]
}

/** The time of day in which machines that ask for a reboot get one. */
export interface RebootWindow {
  /** The first minute and the one after the last, as `HH:MM`. */
  readonly from: string
  readonly to: string
  readonly timeZone: string
  readonly accepted: readonly string[]
}

export interface TurnRecord {
  readonly turn?: Turn | undefined
  readonly drains: readonly Drain[]
  /** The reboots to come, in their order. */
  readonly queue?: readonly Reboot[] | undefined
  readonly window?: RebootWindow | undefined
  /** Why the next reboot does not begin although the turn is free. */
  readonly rebootWaits?: readonly string[] | undefined
}

export const NO_TURN: TurnRecord = { drains: [] }

/** Returns true if the record has this very turn. */
export function hasTurn({ turn }: TurnRecord, { node, purpose }: Turn): boolean {
  return turn?.node === node && turn.purpose === purpose
}

/** Returns the record with the turn, or undefined while another machine or purpose has it. */
export function withTurn(record: TurnRecord, turn: Turn): TurnRecord | undefined {
  if (hasTurn(record, turn)) return record
  return record.turn ? undefined : { ...record, turn: { node: turn.node, purpose: turn.purpose } }
}

/** Returns the record without this turn. Any other turn stays. */
export function withoutTurn(record: TurnRecord, turn: Turn): TurnRecord {
  return hasTurn(record, turn) ? { ...record, turn: undefined } : record
}

export function drainIn({ drains }: TurnRecord, node: string): Drain | undefined {
  return drains.find((one) => one.node === node)
}

/** Returns the record with this drain in place of any other of its machine. */
export function withDrain(record: TurnRecord, drain: Drain): TurnRecord {
  const others = record.drains.filter(({ node }) => node !== drain.node)
  return { ...record, drains: [...others, drain].sort((a, b) => (a.node < b.node ? -1 : 1)) }
}

/** Returns the record in which the machine is in service, and the turn of its drain has ended. */
export function withoutDrain(record: TurnRecord, node: string): TurnRecord {
  const drain = drainIn(record, node)
  if (drain === undefined) return record
  return { ...withoutTurn(record, drain), drains: record.drains.filter((one) => one !== drain) }
}

/** Returns the machine, and all others that may be switched off at any time. */
export function leavingWith({ drains }: TurnRecord, node: string): readonly string[] {
  return [node, ...drains.filter(({ phase }) => phase !== 'resuming').map((one) => one.node)]
}
