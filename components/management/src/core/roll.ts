/**
 * A roll brings every machine to a numbered target, one machine at a time, and stops at the first
 * try that fails. It does not know what the target is. All of its state is one record, so that any
 * manager can go on where another one stopped.
 */

/** One machine's try. The machine has the turn from before it is written until it is removed. */
export interface RollStep {
  /** It is unique, so that the outcome of an earlier try is never taken for this one's. */
  readonly id: string
  readonly node: string
  readonly target: number
}

export interface Roll {
  readonly target: number
  /** The last target that every reachable machine accepted. Others catch up when they return. */
  readonly finished: number
  readonly step?: RollStep | undefined
  /** Why no further machine gets the target. Only a new target clears it. */
  readonly stop?: { readonly node: string; readonly reason: string } | undefined
}

/** What a machine says about itself. */
export interface RollReport {
  /** The target that `needsTry` is about. */
  readonly target: number
  readonly needsTry: boolean
  /** Its last try, once that is over. Without `failure`, it has passed. */
  readonly lastTry?: { readonly id: string; readonly failure?: string | undefined } | undefined
}

export interface RollMachine {
  readonly node: string
  readonly vote: 'none' | 'voter' | 'leader'
  readonly isReachable: boolean
  readonly report?: RollReport | undefined
}

/** What a manager knows. It may be out of date. */
export interface RollView {
  /** All members. */
  readonly machines: readonly RollMachine[]
  /** The machine that has the turn for this roll, if any. */
  readonly turn: string | undefined
  /** True while reachable machines still have time to report. Older versions never do. */
  readonly awaitsReports: boolean
  /** True while the manager has just started, and may not yet reach every running machine. */
  readonly awaitsConnections: boolean
  /** True if the machine of the step should have reported its outcome long ago. */
  readonly isOverdue: boolean
}

export type RollMove =
  /** Nothing is left to do, until a machine returns or the target changes. */
  | { readonly type: 'rest' }
  | { readonly type: 'wait' }
  /** If the machine may go now, take its turn, and then write {@link withStep}. */
  | { readonly type: 'begin'; readonly node: string }
  | { readonly type: 'take-turn' | 'end-turn'; readonly node: string }
  | { readonly type: 'write'; readonly roll: Roll }

export const NO_ROLL: Roll = { target: 0, finished: 0 }

/** A failure costs least on a machine without a vote, and most on the leader. */
const ORDER = { none: 0, voter: 1, leader: 2 } as const

/** Returns the manager's next move. A write must fail if the roll has changed since it was read. */
export function nextRollMove(roll: Roll, view: RollView): RollMove {
  // A manager may have stopped between the turn and the step, in either order.
  const { turn } = view
  if (turn !== undefined && turn !== roll.step?.node) return { type: 'end-turn', node: turn }
  if (roll.step) return moveInStep(roll, roll.step, view)
  if (roll.stop) return { type: 'rest' }
  const { machines, awaitsReports, awaitsConnections } = view
  const isFinished = roll.finished === roll.target
  const hasReported = ({ report }: RollMachine): boolean => report?.target === roll.target
  const isAwaited = (one: RollMachine): boolean =>
    one.isReachable ? awaitsReports && !hasReported(one) : awaitsConnections
  if (!isFinished && machines.some(isAwaited)) return { type: 'wait' }
  const [next] = machines
    .filter((one) => one.isReachable && hasReported(one) && one.report?.needsTry)
    .toSorted((a, b) => ORDER[a.vote] - ORDER[b.vote] || (a.node < b.node ? -1 : 1))
  if (next) return { type: 'begin', node: next.node }
  if (isFinished) return { type: 'rest' }
  return { type: 'write', roll: { ...roll, finished: roll.target } }
}

function moveInStep(roll: Roll, { id, node }: RollStep, view: RollView): RollMove {
  const end = (reason: string | undefined): RollMove => {
    const stop = reason === undefined ? undefined : { node, reason }
    return { type: 'write', roll: { ...roll, step: undefined, stop } }
  }
  const machine = view.machines.find((one) => one.node === node)
  const lastTry = machine?.report?.lastTry
  if (lastTry?.id === id) return end(lastTry.failure)
  // The try may be why the machine is silent, so no other machine may follow it.
  if (view.isOverdue) return end('it has not come back from its try')
  return view.turn === node ? { type: 'wait' } : { type: 'take-turn', node }
}

export function withStep(roll: Roll, step: Omit<RollStep, 'target'>): Roll {
  return { ...roll, step: { ...step, target: roll.target } }
}

/** Returns the roll towards the next target. A running try goes on, and its failure stops this. */
export function withNextTarget(roll: Roll): Roll {
  return { ...roll, target: roll.target + 1, stop: undefined }
}

/** Returns the step that a machine has to try, once it has the turn. It tries no step twice. */
export function dueStep(
  { step }: Roll,
  { node, lastTry }: Pick<RollMachine, 'node'> & Pick<RollReport, 'lastTry'>,
): RollStep | undefined {
  return step?.node === node && step.id !== lastTry?.id ? step : undefined
}
