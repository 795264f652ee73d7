/** The recorded results in e2e/results.json: the latest one for each subject and form. */
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { FormName, Subject } from '../subjects/subject.ts'
import { root } from '../../test-support/system.ts'
import type { Counts } from './ci-report.ts'
import { commitsSinceFreeze } from './commits.ts'
import type { Sources } from './subject-hash.ts'

export type Outcome = 'passed' | 'failed' | 'skipped'

export interface Result {
  readonly outcome: Outcome
  readonly seconds: number
  /** When the run ended, in UTC. */
  readonly date: string
  /** The commit that was checked out. The hashes also cover uncommitted changes. */
  readonly commit: string
  readonly hash: string
  /** Only the result of a long form has it. */
  readonly ownHash?: string
}

/** The results by `SUBJECT FORM`, and that of the coverage gate. */
type Results = Readonly<Record<string, Result>>

/** What is known about a form or the coverage gate. */
export interface Judged {
  /** Its key in the file, such as `backup long`. */
  readonly key: string
  readonly result: Result | undefined
  /** It is `stale` if no result counts for today's sources. A failure never becomes stale. */
  readonly state: Outcome | 'stale'
  /** If true, it has passed, or it has failed with today's sources. Another run cannot help. */
  readonly isKnown: boolean
}

export interface Standing extends Judged {
  readonly subject: Subject
  readonly form: FormName
}

export const COVERAGE_KEY = 'coverage gate'
const FILE = join(root, 'e2e/results.json')

function readResults(): Results {
  return existsSync(FILE) ? (JSON.parse(readFileSync(FILE, 'utf8')) as Results) : {}
}

/** Judges the subjects that have the form. */
export function standingsOf(
  subjects: readonly Subject[],
  form: FormName,
  sources: Sources,
): Standing[] {
  const results = readResults()
  const commits = form === 'long' ? commitsSinceFreeze() : []
  return subjects
    .filter((subject) => subject[form] !== undefined)
    .map((subject) => {
      const key = `${subject.name} ${form}`
      const result = results[key]
      const { hash, ownHash } = sources.hashesOf(subject, form)
      // The long forms take too long to repeat them all after each fix for a release.
      const isKept =
        result?.outcome === 'passed' &&
        result.ownHash === ownHash &&
        commits.some((commit) => commit.startsWith(result.commit))
      return { subject, form, ...judged(key, result, isKept || result?.hash === hash) }
    })
}

export function coverageStanding(sources: Sources): Judged {
  const result = readResults()[COVERAGE_KEY]
  const standing = judged(COVERAGE_KEY, result, result?.hash === sources.hashOfProduct())
  // Its hash covers no tests, and so a new test may turn a failure into a pass.
  return { ...standing, isKnown: standing.state === 'passed' }
}

function judged(key: string, result: Result | undefined, isCurrent: boolean): Judged {
  const counts = result !== undefined && (isCurrent || result.outcome === 'failed')
  const state = counts ? result.outcome : 'stale'
  return { key, result, state, isKnown: isCurrent && state !== 'skipped' }
}

/** Judges a run. Each test of the form must have run, so a single skip prevents a pass. */
export function outcomeOf({ passed, failed, skipped }: Counts): Outcome {
  if (failed > 0) return 'failed'
  return passed === 0 || skipped.length > 0 ? 'skipped' : 'passed'
}

/**
 * Records a result. If an earlier failure stays instead, it returns the reason. A test that passes
 * with the sources with which it has failed is flaky, and its failure must stay visible.
 */
export function record(key: string, result: Result): string | undefined {
  const results = readResults()
  const before = results[key]
  if (before?.outcome === 'failed' && result.outcome !== 'failed') {
    if (result.outcome === 'skipped') return 'this run has skipped tests'
    if (before.hash === result.hash && key !== COVERAGE_KEY) {
      return 'its sources have not changed since'
    }
  }
  // Each result has a line of its own, so that git can merge the runs of several machines.
  const lines = Object.entries({ ...results, [key]: result })
    .map(([name, one]) => `  ${JSON.stringify(name)}: ${JSON.stringify(one)}`)
    .sort()
  const temporary = `${FILE}.${process.pid}`
  writeFileSync(temporary, `{\n${lines.join(',\n')}\n}\n`)
  renameSync(temporary, FILE)
  return undefined
}

/** Returns a line for a table of results. */
export function describeStanding({ key, result, state }: Judged): string {
  const start = `${key.padEnd(22)}${state.padEnd(8)}`
  if (result === undefined) return `${start}never ran`
  const { outcome, date, commit, seconds } = result
  return `${start}${outcome} on ${date.slice(0, 10)} at ${commit}, in ${seconds} s`
}
