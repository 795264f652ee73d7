/** Runs subjects and records their results, for `npm run test:all` and `npm run test:long`. */
import { spawnSync } from 'node:child_process'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { type FormName, tap } from '../subjects/subject.ts'
import { SUBJECTS } from '../subjects/subjects.ts'
import { IS_LONG_FORM } from '../../test-support/long-form.ts'
import { root } from '../../test-support/system.ts'
import { checkJob, type Job, plannedJob, STATIC_JOBS, subjectJob, toolsOf } from './jobs.ts'
import { describeStanding, outcomeOf, record, type Standing, standingsOf } from './results.ts'
import { Runner, type RunnerInit } from './runner.ts'
import { isKnown, planRecorded } from './schedule.ts'
import { Sources } from './subject-hash.ts'
import { testFilesOf } from './test-sets.ts'

const FORM: FormName = IS_LONG_FORM ? 'long' : 'short'
const COMMAND = IS_LONG_FORM ? 'test:long' : 'test:all'
const USAGE = `usage: npm run ${COMMAND} -- [SUBJECT]... [--resume] [--budget TIME] [--list]

Runs the ${FORM} form of the subjects (default: all), the stalest first, and records the results in
e2e/results.json. Without arguments, test:all also runs the static checks and the coverage gate.
Other arguments are filters and options for vitest, as for \`npm test\`, and record nothing.

  --resume       leave out the subjects that have passed or failed with today's sources
  --budget TIME  start only what is expected to end within this time, such as 90m or 8h
  --list         show the subjects and their results, and run nothing
  -h, --help     show this text`
const OPTIONS = {
  resume: { type: 'boolean' },
  budget: { type: 'string' },
  list: { type: 'boolean' },
  help: { type: 'boolean', short: 'h' },
} as const
const UNITS_MS: Readonly<Record<string, number>> = { s: 1000, m: 60_000, h: 3_600_000 }
const COVERAGE = join(root, 'coverage')

const { values, positionals } = parseArgs({ options: OPTIONS, strict: false })
const strangers = [
  ...positionals.filter((word) => !SUBJECTS.some(({ name }) => name === word)),
  ...Object.keys(values).filter((name) => !Object.hasOwn(OPTIONS, name)),
]
if (values.help) console.log(USAGE)
else if (strangers.length === 0) await runSubjects()
else if (Object.keys(OPTIONS).some((name) => name in values)) {
  refuse(`'${strangers[0]}' is neither a subject nor an option; --list shows the subjects`)
} else await runFiltered()

/** Installs the tools of the subjects whose files match a filter, and hands over to vitest. */
async function runFiltered(): Promise<void> {
  const isMatch = (file: string): boolean => positionals.some((filter) => file.includes(filter))
  const subjects = SUBJECTS.filter((one) => one.name === 'quick' || testFilesOf(one).some(isMatch))
  const tools = subjects.flatMap((subject) => toolsOf(subjectJob(subject, FORM)))
  const install = join(import.meta.dirname, 'install.ts')
  spawnSync(process.execPath, [install, ...new Set(tools)], { stdio: 'inherit' })
  await import('./quick-tests.ts')
}

async function runSubjects(): Promise<void> {
  const budgetMs = values.budget === undefined ? Infinity : parseBudget(String(values.budget))
  const subjects = SUBJECTS.filter(({ name }) => !positionals[0] || positionals.includes(name))
  const all = standingsOf(subjects, FORM, new Sources())
  if (values.list) return list(all)
  const standings = values.resume ? all.filter((one) => !isKnown(one)) : all
  if (standings.length === 0) return list(all)
  const jobs = planRecorded(standings, budgetMs).map(plannedJob)
  if (FORM === 'short' && process.argv.length === 2) return await runWithCoverage(jobs)
  const runner = new Runner({ onStart: recordResult })
  await runner.run(jobs)
  runner.finish()
}

async function runWithCoverage(jobs: readonly Job[]): Promise<void> {
  rmSync(COVERAGE, { recursive: true, force: true })
  const vitestEnv = {
    MYCELIUM_WORKER_COVERAGE: join(COVERAGE, 'workers'),
    MYCELIUM_CHILD_COVERAGE: join(COVERAGE, 'children'),
  }
  const runner = new Runner({ onStart: recordResult, vitestEnv })
  await runner.run([...STATIC_JOBS, ...jobs])
  await runner.run([checkJob(tap('check:coverage'))])
  runner.finish()
}

function recordResult({ subject, name }: Job): ReturnType<Required<RunnerInit>['onStart']> {
  if (subject === undefined) return () => {}
  const sources = new Sources()
  const hash = sources.hashOf(subject, FORM)
  return (counts, seconds) => {
    const date = new Date().toISOString().replace(/[.]\d+/, '')
    const result = { outcome: outcomeOf(counts), seconds, date, commit: sources.commit, hash }
    if (new Sources().hashOf(subject, FORM) !== hash) {
      console.log(`${name} is not recorded, because its sources changed while it ran`)
    } else if (!record(subject, FORM, result)) {
      console.log(`${name} stays recorded as failed, because its sources have not changed since`)
    }
  }
}

function list(standings: readonly Standing[]): void {
  for (const standing of standings) {
    const { packages, needs, [FORM]: form } = standing.subject
    const named = packages.length > 10 ? 'all' : packages.join(', ')
    const allNeeds = [...needs, ...(form.needs ?? [])].join(', ') || 'nothing'
    console.log(describeStanding(standing))
    console.log(`    ${FORM === 'long' ? 'adds ' : ''}${form.covers}`)
    console.log(`    packages: ${named}; needs: ${allNeeds}`)
  }
}

function parseBudget(text: string): number {
  const [, amount, unit = ''] = /^(\d+(?:[.]\d+)?)([smh])$/.exec(text) ?? []
  return Number(amount) * (UNITS_MS[unit] ?? refuse('--budget takes a time such as 90m or 8h'))
}

function refuse(message: string): never {
  console.error(`${COMMAND}: ${message}`)
  process.exit(2)
}
