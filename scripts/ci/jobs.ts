/** Turns the manifest into jobs. A job is a static check, or one form of a subject. */
import { STATIC_CHECKS } from '../subjects/quick.ts'
import type { FormName, Need, Step, Subject } from '../subjects/subject.ts'
import type { Planned, Timing } from './schedule.ts'
import { stepsOf } from './test-sets.ts'

export interface Job extends Timing {
  readonly name: string
  readonly form: FormName
  readonly needs: readonly Need[]
  readonly steps: readonly Step[]
  /** It is undefined for a check. */
  readonly subject?: Subject
}

/** The tools that `npm test` installs, and on which every subject may count. */
const BASIC_TOOLS = ['qemu', 'disks', 'network', 'wasm']
const NOT_INSTALLED: readonly Need[] = ['root', 'nas']

/** Returns the arguments for install.ts. */
export function toolsOf({ subject, needs }: Job): string[] {
  const own = needs.filter((need) => !NOT_INSTALLED.includes(need))
  return subject === undefined ? own : [...BASIC_TOOLS, ...own]
}

export function plannedJob({ standing: { subject, form }, startByMs }: Planned): Job {
  return { ...subjectJob(subject, form), startByMs }
}

export function subjectJob(subject: Subject, form: FormName): Job {
  const { needs = [], isExclusive = false } = subject[form] ?? {}
  const name = form === 'short' ? subject.name : `${subject.name} (long)`
  const steps = stepsOf(subject, form)
  const timing = { isExclusive, startByMs: Infinity }
  return { name, form, needs: [...subject.needs, ...needs], steps, subject, ...timing }
}

const NEEDS_OF_CHECKS: Readonly<Record<string, readonly Need[]>> = {
  'check:format-native': ['format'],
  'check:shell': ['shell'],
}

export function checkJob(step: Step): Job {
  const needs = NEEDS_OF_CHECKS[step.script] ?? []
  const timing = { isExclusive: false, startByMs: Infinity }
  return { name: step.script, form: 'short', needs, steps: [step], ...timing }
}

export const STATIC_JOBS: readonly Job[] = STATIC_CHECKS.map(checkJob)
