/** Decides what `up` and `join` do besides running the node, and what they ask first. */
import { isTemporaryPath } from './systemd-unit.ts'

export interface Situation {
  readonly isMember: boolean
  /** True if a person can answer: the command runs in the foreground of a terminal. */
  readonly isAttended: boolean
  /** True if systemd started this very process. */
  readonly isUnit: boolean
  /** True with `--yes`, which stands for Enter at each question. */
  readonly isAgreed?: boolean
}

/** The answer to an offer. `agreed` accepts it if it is possible, whereas `true` demands it. */
export type Answer = boolean | 'ask' | 'agreed'

/**
 * Returns whether `up` creates a network. A unit never does: if it started before its data disk is
 * mounted, it would create a second, empty one.
 */
export function creates(situation: Situation, hasFlag: boolean): boolean {
  const { isMember, isAttended, isUnit, isAgreed = false } = situation
  return !isMember && !isUnit && (hasFlag || isAgreed || isAttended)
}

/**
 * Returns the answer to an offer, or `ask`. Only a new node's owner is asked, and an offer that
 * nobody answers is declined.
 *
 * @param flag - the answer on the command line
 */
export function answerOf(flag: boolean | undefined, situation: Situation): Answer {
  const { isMember, isAttended, isAgreed } = situation
  return flag ?? (!isMember && (isAgreed ? 'agreed' : isAttended && 'ask'))
}

/**
 * Returns whether a process is in the foreground process group of its terminal.
 * @param stat - its `/proc/PID/stat`, in which the name may contain anything (proc_pid_stat(5))
 */
export function isForeground(stat: string): boolean {
  const [, , group, , , terminalGroup] = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  return group !== undefined && group === terminalGroup
}

export interface Machine {
  readonly hasSystemd: boolean
  readonly isRoot: boolean
  /** The Node binary and the script. */
  readonly program: readonly string[]
  readonly dataFolder: string
  /** True if the unit is installed already, for another data directory. */
  readonly hasOtherUnit: boolean
}

/** Returns why the node cannot be installed as a service, or undefined if it can. */
export function obstacleOf(machine: Machine): string | undefined {
  if (!machine.hasSystemd) return 'this machine does not run systemd'
  if (!machine.isRoot) return 'installing a service needs root'
  const temporary = machine.program.find(isTemporaryPath)
  if (temporary !== undefined) {
    return `${temporary} is in a temporary place: install the command with npm install --global`
  }
  if (isTemporaryPath(machine.dataFolder)) return `${machine.dataFolder} is in a temporary place`
  if (!machine.hasOtherUnit) return undefined
  return 'the installed unit runs another node: mycelium install --systemd replaces it'
}
