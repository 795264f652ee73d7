/** What a project remembers of its guarded changes, and how their outcomes are worded. */
import type { UnixMs } from '@mycelium/interface'
import type { GuardedChange, Outcome } from './guarded-change.ts'

/** The most keys of failed candidates that a project keeps. The oldest are dropped. */
const REJECTED_MAX = 256
/** The pause before a candidate that could not start is tried again. Each try takes a snapshot. */
const RETRY_MS = 6 * 3_600_000
/** The history cuts a message at 400 characters, and must still say which version runs. */
const CAUSE_CHARS_MAX = 100

/** The obstacle to the update of a stopped project. */
export const NOT_RUNNING = 'its guest does not run'

export interface LastChange {
  readonly id: string
  readonly kind: string
  readonly label: string
  readonly keys: readonly string[]
  readonly outcome: Outcome
  readonly at: UnixMs
  /** Full sentences, as in the history. */
  readonly message: string
  /** What a person should do. It is absent if nothing has failed, or once that is dealt with. */
  readonly fix?: string | undefined
}

export interface Outcomes {
  readonly last?: LastChange | undefined
  /** The keys of the candidates that are not tried again. */
  readonly rejected?: readonly string[] | undefined
}

/** The part of a project's record that decides whether a guarded change may begin. */
export interface GuardedProject {
  readonly stage: string
  readonly underway?: unknown
  readonly pending?: unknown
  readonly guarded?: unknown
  readonly updates?: Outcomes | undefined
}

/** Returns why no candidate with these keys may begin now, if there is a reason. */
export function obstacleTo(
  { stage, underway, pending, guarded, updates = {} }: GuardedProject,
  keys: readonly string[],
  now: UnixMs,
): string | undefined {
  const { last, rejected = [] } = updates
  if (guarded !== undefined || underway !== undefined) return 'another change is under way'
  if (isHalted(updates)) return 'its last update could not be undone'
  if (stage !== 'deployed' || pending !== undefined) return 'its last change is not finished'
  if (keys.some((key) => rejected.includes(key))) return 'that version is not tried again'
  const isRecent = last?.outcome === 'not-started' && Math.abs(now - last.at) < RETRY_MS
  return isRecent && keys.some((key) => last.keys.includes(key))
    ? 'that version could not start a short while ago'
    : undefined
}

/** True while the project waits for a person, because a failed change could not be undone. */
export function isHalted({ last }: Outcomes = {}): boolean {
  return last?.outcome === 'stuck' && last.fix !== undefined
}

/** Returns what a project remembers after a change that has reached its outcome. */
export function outcomesAfter(
  { rejected }: Outcomes,
  name: string,
  change: GuardedChange,
  now: UnixMs,
): Outcomes & { readonly last: LastChange } {
  const { id, outcome = 'replaced', candidate, causes } = change
  const { kind, label, keys } = candidate
  const last = { id, kind, label, keys, outcome, at: now, ...wordsOf(name, change, outcome) }
  const hasFailed = causes.length > 0 && outcome !== 'not-started' && !change.isUntouched
  return { last, rejected: hasFailed ? withRejected(rejected, keys) : rejected }
}

/** Returns the type of the event for an outcome. */
export function eventTypeOf(outcome: Outcome): string {
  if (outcome === 'updated') return 'project.update'
  const isUndone = outcome === 'returned' || outcome === 'rolled-back'
  return isUndone ? 'project.update-undone' : 'project.update-failed'
}

/** Returns a time as the history words it. */
export function utcText(time: UnixMs): string {
  return new Date(time).toISOString().replace(/T(.{8}).*/, ' $1 UTC')
}

export function withRejected(rejected: readonly string[] = [], keys: readonly string[]): string[] {
  return [...new Set([...rejected, ...keys])].slice(-REJECTED_MAX)
}

function wordsOf(
  name: string,
  change: GuardedChange,
  outcome: Outcome,
): Pick<LastChange, 'message' | 'fix'> {
  const { candidate, baseline } = change
  const isBrief = outcome !== 'not-started' && outcome !== 'refused'
  const causes = change.causes.map((one) => (isBrief ? briefSentenceOf(one) : `${one}.`))
  const subject = `The update of ${name} to ${candidate.label}`
  const failed = `${subject} has failed: ${causes[0]}`
  const look = `see mycelium data deploy-log ${name}. That version is not tried again by itself`
  switch (outcome) {
    case 'updated':
      return { message: `The project ${name} was updated to ${candidate.label}.` }
    case 'replaced':
      return { message: `${subject} was ended by another change.` }
    case 'not-started':
    case 'refused':
      return {
        message: `${subject} has not started, so it keeps its former version: ${causes[0]}`,
        fix:
          outcome === 'refused'
            ? 'make the change yourself'
            : `see mycelium ps ${name} and mycelium data deploy-log ${name}`,
      }
    case 'returned':
      return { message: `${failed} It runs its former version again, with all data.`, fix: look }
    case 'rolled-back':
      return {
        message: `${failed} ${rollbackSentences(change)} It runs its former version again.`,
        fix: `${look}. The dropped data is in the last of: mycelium snapshot list ${name}`,
      }
    case 'stuck': {
      if (change.undoneBy === 'roll-back') {
        const message = `${failed} ${rollbackSentences(change)} It still fails: ${causes.at(-1)}`
        return { message, fix: `see mycelium logs ${name}` }
      }
      const { name: snapshot = '', time = 0 } = baseline?.snapshot ?? {}
      const attempt = causes[2] ? ` The rollback with data has failed: ${causes[2]}` : ''
      const back = change.undoneBy ? 'is back, but fails too' : 'could not be brought back'
      return {
        message: `${failed} Its former version ${back}: ${causes[1]}${attempt}`,
        fix:
          `repair it, or run within a week: mycelium rollback ${name} --to ${snapshot} ` +
          `(this drops all that was written since ${utcText(time)})`,
      }
    }
  }
}

/** Ends a cause with a period, or with an ellipsis after the last word that fits. */
function briefSentenceOf(cause: string): string {
  if (cause.length <= CAUSE_CHARS_MAX) return `${cause}.`
  const end = cause.lastIndexOf(' ', CAUSE_CHARS_MAX)
  return `${cause.slice(0, end > 0 ? end : CAUSE_CHARS_MAX)}…`
}

function rollbackSentences({ baseline }: GuardedChange): string {
  const { name = '', time = 0 } = baseline?.snapshot ?? {}
  return (
    `So has the return, and it was rolled back to ${name}, as failure_action permits. ` +
    `All that was written since ${utcText(time)} was dropped.`
  )
}
