/**
 * The steps of drains and reboots. Each is decided from the record and from what has just been
 * checked, so that any node can take the next one.
 */
import type { Verdict } from './losses.ts'
import {
  type Drain,
  drainIn,
  type Reboot,
  type TurnRecord,
  withDrain,
  withoutDrain,
  withoutTurn,
  withTurn,
} from './turn.ts'

/** The most causes of a wait that the record holds, and the length limit of each. */
export const WAITS_MAX = 16
const WAIT_CHARS_MAX = 400

export interface NamedLoss {
  readonly name: string
  readonly message: string
}

/** What a machine says about itself. */
export interface MachineState {
  readonly bootId: string
  /** An id that changes with each start of its daemon. */
  readonly runId: string
  /** True once it knows of its drain, and so offers nothing new. */
  readonly isClosed: boolean
}

/** What the manager has just found. `machine` is absent if that is unreachable. */
export type DrainFinding =
  | { readonly type: 'revoked' }
  | { readonly type: 'failed'; readonly why: string }
  | {
      readonly type: 'leaving'
      readonly machine: MachineState | undefined
      readonly verdict: Verdict<NamedLoss>
    }
  | { readonly type: 'returning'; readonly waits: readonly string[] }

export interface Step {
  /** The next record. It must be stored, with compare-and-swap, before the action begins. */
  readonly record: TurnRecord
  /** `move` calls the `drain` hooks of the components. */
  readonly action?: 'move' | 'reboot'
}

/** Returns the losses that the user has not accepted. */
export function unaccepted<Loss extends NamedLoss>(
  losses: readonly Loss[],
  accepted: readonly string[],
): readonly Loss[] {
  return losses.filter(({ name }) => !accepted.includes(name))
}

/**
 * Returns the record in which a drain begins, or begins again with further accepted losses. It is
 * undefined while another machine or purpose has the turn.
 */
export function beginDrain(
  record: TurnRecord,
  wish: Pick<Drain, 'node' | 'purpose' | 'isForGood' | 'accepted' | 'before'>,
): TurnRecord | undefined {
  const earlier = drainIn(record, wish.node)
  const going = earlier?.phase === 'resuming' ? undefined : earlier
  // A shutdown changes nothing about a machine that is on its way out anyway.
  if (wish.purpose === 'shutdown' && going) return record
  const next =
    wish.purpose === 'shutdown' ? withoutDrain(record, wish.node) : withTurn(record, wish)
  return (
    next &&
    withDrain(next, {
      ...wish,
      phase: 'draining',
      isForGood: wish.isForGood || going?.isForGood === true,
      accepted: [...new Set([...(going?.accepted ?? []), ...wish.accepted])],
      moved: earlier?.moved ?? [],
    })
  )
}

/** Returns the record in which a machine resumes, or undefined while another has the turn. */
export function beginResume(record: TurnRecord, drain: Drain): TurnRecord | undefined {
  const next = drain.purpose === 'shutdown' ? record : withTurn(record, drain)
  return next && withDrain(next, { ...drain, phase: 'resuming', waits: undefined })
}

/**
 * Decides the next step of one drain.
 * @param failure - why the last action has failed, which is shown among the waits
 */
export function stepDrain(
  record: TurnRecord,
  drain: Drain,
  finding: DrainFinding,
  failure?: string,
): Step {
  const waitFor = (waits: readonly string[]): Step => ({
    record: withDrain(record, { ...drain, waits: bounded(waits) }),
  })
  switch (finding.type) {
    case 'revoked':
      return { record: withoutDrain(record, drain.node) }
    case 'failed':
      // A machine that is being switched off fails the check before it counts as unreachable.
      return drain.phase === 'drained' ? { record } : waitFor([describeFailure(finding.why)])
    case 'returning':
      if (finding.waits.length > 0) return waitFor(finding.waits)
      return { record: withoutDrain(record, drain.node) }
    case 'leaving':
      return stepOut(
        record,
        drain,
        finding,
        failure === undefined ? [] : [describeFailure(failure)],
      )
  }
}

function stepOut(
  record: TurnRecord,
  drain: Drain,
  { machine, verdict }: Extract<DrainFinding, { type: 'leaving' }>,
  failures: readonly string[],
): Step {
  const { node, purpose, before, accepted } = drain
  const now = purpose === 'shutdown' ? machine?.runId : machine?.bootId
  if (before !== undefined && now !== undefined && now !== before)
    return { record: withDrain(record, { ...drain, phase: 'resuming', waits: undefined }) }
  if (machine === undefined && drain.phase === 'drained') return { record }
  const refused = purpose === 'shutdown' ? [] : unaccepted(verdict.losses, accepted)
  const waits = [
    ...describeRefusal(refused),
    ...(machine === undefined && purpose === 'reboot' ? [`${node} to be reachable`] : []),
    ...(machine?.isClosed === false ? [`${node} to learn of its drain`] : []),
    ...verdict.waits,
  ]
  if (waits.length > 0) {
    const mayMove = refused.length === 0 && verdict.waits.length > 0
    const moved = [...new Set([...drain.moved, ...(mayMove ? verdict.moving : [])])]
    const next = withDrain(record, {
      ...drain,
      phase: 'draining',
      moved,
      waits: bounded([...failures, ...waits]),
    })
    return { record: next, ...(mayMove && { action: 'move' }) }
  }
  const next = withDrain(record, {
    ...drain,
    phase: 'drained',
    waits: bounded(purpose === 'reboot' ? failures : []),
  })
  if (purpose === 'reboot') return { record: next, action: 'reboot' }
  return { record: drain.isForGood ? withoutTurn(next, drain) : next }
}

/**
 * Decides whether the next reboot begins. The turn must be free.
 * @param absent - the full nodes that are unreachable, and not drained for good
 */
export function stepReboot(
  record: TurnRecord,
  reboot: Reboot,
  finding: Exclude<DrainFinding, { type: 'returning' }>,
  absent: readonly string[],
): TurnRecord {
  const { node, bootId, accepted } = reboot
  const queue = record.queue?.filter((one) => one.node !== node)
  const rest = { ...record, queue: queue?.length ? queue : undefined, rebootWaits: undefined }
  if (finding.type === 'revoked' || drainIn(record, node)?.isForGood) return rest
  if (finding.type === 'failed')
    return { ...record, rebootWaits: bounded([describeFailure(finding.why)]) }
  const { machine, verdict } = finding
  if (machine && machine.bootId !== bootId) return rest
  const waits = [
    ...[...new Set([...absent, ...(machine ? [] : [node])])].map((one) => `${one} to be reachable`),
    ...describeRefusal(unaccepted(verdict.losses, accepted)),
  ]
  if (waits.length > 0) return { ...record, rebootWaits: bounded(waits) }
  const wish = { node, purpose: 'reboot', isForGood: false, accepted, before: bootId } as const
  return beginDrain(rest, wish) ?? record
}

/**
 * Returns the reboot that is due while the turn is free.
 * @param asking - the machines whose system asks for a reboot
 * @param timeOfDay - `HH:MM` in the window's time zone
 */
export function nextReboot(
  record: TurnRecord,
  asking: readonly Pick<Reboot, 'node' | 'bootId'>[],
  timeOfDay: string,
): Reboot | undefined {
  const { turn, queue: [queued] = [], window } = record
  if (turn) return undefined
  if (queued ?? !window) return queued
  const [hasBegun, hasEnded] = [timeOfDay >= window.from, timeOfDay >= window.to]
  const isOpen = window.from < window.to ? hasBegun && !hasEnded : hasBegun || !hasEnded
  const first = asking.find(({ node }) => drainIn(record, node) === undefined)
  return isOpen && first ? { ...first, accepted: window.accepted } : undefined
}

/** Returns true if a machine may obey a request to reboot. A deposed manager may send one. */
export function mayReboot(record: TurnRecord, node: string, bootId: string): boolean {
  const { purpose, phase, before } = drainIn(record, node) ?? {}
  return purpose === 'reboot' && phase === 'drained' && before === bootId
}

/** Returns one wait for all losses, since they mostly have one cause. */
function describeRefusal(losses: readonly NamedLoss[]): string[] {
  const [first, ...rest] = losses
  if (first === undefined) return []
  const names = [...new Set(losses.map(({ name }) => name))].join()
  const more = rest.length > 0 ? ` (--plan shows ${rest.length} more)` : ''
  return [`--accept ${names} or a remedy, because otherwise ${first.message}${more}`]
}

function describeFailure(why: string): string {
  return `another attempt, because ${why}`
}

function bounded(all: readonly string[]): readonly string[] {
  const waits = [...new Set(all)].map((text) => text.slice(0, WAIT_CHARS_MAX))
  if (waits.length <= WAITS_MAX) return waits
  return [...waits.slice(0, WAITS_MAX - 1), `${waits.length - WAITS_MAX + 1} more`]
}
