/** The recorded results in e2e/results.json: the latest one for each subject and form. */
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { FormName, Subject } from '../subjects/subject.ts'
import { root } from '../../test-support/system.ts'
import type { Counts } from './ci-report.ts'
import type { Sources } from './subject-hash.ts'

export type Outcome = 'passed' | 'failed' | 'skipped'

export interface Result {
  readonly outcome: Outcome
  readonly seconds: number
  /** When the run ended, in UTC. */
  readonly date: string
  /** The commit that was checked out. The hash also covers uncommitted changes. */
  readonly commit: string
  readonly hash: string
}

/** The results by `SUBJECT FORM`. */
type Results = Readonly<Record<string, Result>>

/** A form of a subject, with what is known about it. */
export interface Standing {
  readonly subject: Subject
  readonly form: FormName
  readonly result: Result | undefined
  /** The outcome with today's sources. It is `stale` if they have changed since, or none exists. */
  readonly state: Outcome | 'stale'
}

const FILE = join(root, 'e2e/results.json')

function readResults(): Results {
  return existsSync(FILE) ? (JSON.parse(readFileSync(FILE, 'utf8')) as Results) : {}
}

export function standingsOf(
  subjects: readonly Subject[],
  form: FormName,
  sources: Sources,
): Standing[] {
  const results = readResults()
  return subjects.map((subject) => {
    const result = results[`${subject.name} ${form}`]
    const isCurrent = result?.hash === sources.hashOf(subject, form)
    return { subject, form, result, state: isCurrent ? result.outcome : 'stale' }
  })
}

/** Judges a run. Each test of the form must have run, so a single skip prevents a pass. */
export function outcomeOf({ passed, failed, skipped }: Counts): Outcome {
  if (failed > 0) return 'failed'
  return passed === 0 || skipped.length > 0 ? 'skipped' : 'passed'
}

/**
 * Records a result, and returns true. It returns false if the same sources have failed before,
 * because a test that then passes is flaky, and its failure must stay visible.
 */
export function record(subject: Subject, form: FormName, result: Result): boolean {
  const key = `${subject.name} ${form}`
  const results = readResults()
  const before = results[key]
  if (before?.outcome === 'failed' && before.hash === result.hash)
    return result.outcome === 'failed'
  // Each result has a line of its own, so that git can merge the runs of several machines.
  const lines = Object.entries({ ...results, [key]: result })
    .map(([name, one]) => `  ${JSON.stringify(name)}: ${JSON.stringify(one)}`)
    .sort()
  const temporary = `${FILE}.${process.pid}`
  writeFileSync(temporary, `{\n${lines.join(',\n')}\n}\n`)
  renameSync(temporary, FILE)
  return true
}

/** Returns a line for a table of results. */
export function describeStanding({ subject, form, result, state }: Standing): string {
  const start = `${subject.name.padEnd(16)}${form.padEnd(6)}${state.padEnd(8)}`
  if (result === undefined) return `${start}never ran`
  const { outcome, date, commit, seconds } = result
  return `${start}${outcome} on ${date.slice(0, 10)} at ${commit}, in ${seconds} s`
}
