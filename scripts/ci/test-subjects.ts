/** Runs subjects and records their results, for `npm run test:all` and `npm run test:long`. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { type FormName, tap } from '../subjects/subject.ts'
import { SUBJECTS } from '../subjects/subjects.ts'
import { IS_LONG_FORM } from '../../test-support/long-form.ts'
import { COVERAGE_ENV, CoverageReports } from './coverage-reports.ts'
import { checkJob, type Job, plannedJob, STATIC_JOBS, subjectJob, toolsOf } from './jobs.ts'
import {
  COVERAGE_KEY,
  coverageStanding,
  describeStanding,
  outcomeOf,
  record,
  type Result,
  type Standing,
  standingsOf,
} from './results.ts'
import { type OnEnd, Runner } from './runner.ts'
import { planRecorded } from './schedule.ts'
import { Sources } from './subject-hash.ts'
import { testFilesOf } from './test-sets.ts'

const FORM: FormName = IS_LONG_FORM ? 'long' : 'short'
const COMMAND = IS_LONG_FORM ? 'test:long' : 'test:all'
const USAGE = `usage: npm run ${COMMAND} -- [SUBJECT]... [--resume] [--budget TIME] [--list]

Runs the ${FORM} form of the subjects (default: all), and records the results in e2e/results.json.
Without a subject, test:all also runs the coverage gate, and without any argument the static checks.
Other arguments are filters and options for vitest, as for \`npm test\`, and record nothing.

  --resume       leave out the subjects that have passed, or have failed with today's sources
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
  const sources = new Sources()
  const all = standingsOf(subjects, FORM, sources)
  if (values.list) return list(all)
  const needsGate = !values.resume || !coverageStanding(sources).isKnown
  if (FORM === 'short' && !positionals[0] && needsGate) return await runWithGate(all, budgetMs)
  const standings = all.filter(({ isKnown }) => !values.resume || !isKnown)
  if (positionals[0] && all.length === 0) refuse(`${positionals[0]} has no long form`)
  if (standings.length === 0) return list(all)
  const runner = new Runner({ onStart: recordForm })
  await runner.run(planRecorded(standings, budgetMs).map(plannedJob))
  runner.finish()
}

/** Runs short forms with coverage, and then the gate if all subjects have been measured. */
async function runWithGate(all: readonly Standing[], budgetMs: number): Promise<void> {
  const sources = new Sources()
  const hash = sources.hashOfProduct()
  const reports = new CoverageReports(hash, values.resume === true)
  const gate = checkJob(tap('check:coverage'))
  const onStart = (job: Job): OnEnd => {
    if (job === gate) return recorder(COVERAGE_KEY, (now) => ({ hash: now.hashOfProduct() }))
    const onEnd = recordForm(job)
    return (counts, seconds) => {
      if (job.subject !== undefined) reports.add(job.subject)
      onEnd(counts, seconds)
    }
  }
  const runner = new Runner({ onStart, vitestEnv: COVERAGE_ENV })
  const standings = all.filter(
    (one) => !values.resume || !one.isKnown || reports.lacks(one.subject),
  )
  const jobs = planRecorded(standings, budgetMs).map(plannedJob)
  await runner.run([...(process.argv.length === 2 ? STATIC_JOBS : []), ...jobs])
  if (new Sources().hashOfProduct() !== hash) {
    console.log('The coverage gate did not run, because the packages changed during the run.')
  } else if (SUBJECTS.some((subject) => reports.lacks(subject))) {
    console.log('The coverage gate needs all subjects. Run the others with --resume.')
  } else await runner.run([gate])
  runner.finish()
}

function recordForm({ subject }: Job): OnEnd {
  if (subject === undefined) return () => {}
  return recorder(`${subject.name} ${FORM}`, (sources) => {
    const { hash, ownHash } = sources.hashesOf(subject, FORM)
    return FORM === 'long' ? { hash, ownHash } : { hash }
  })
}

/** Returns a function that records the result of a job which starts now. */
function recorder(
  key: string,
  hashesOf: (now: Sources) => Pick<Result, 'hash' | 'ownHash'>,
): OnEnd {
  const sources = new Sources()
  const hashes = hashesOf(sources)
  return (counts, seconds) => {
    if (hashesOf(new Sources()).hash !== hashes.hash) {
      return console.log(`${key} is not recorded, because its sources changed while it ran`)
    }
    const date = new Date().toISOString().replace(/[.]\d+/, '')
    const { commit } = sources
    const why = record(key, { outcome: outcomeOf(counts), seconds, date, commit, ...hashes })
    if (why !== undefined) console.log(`${key} stays recorded as failed, because ${why}`)
  }
}

function list(standings: readonly Standing[]): void {
  for (const standing of standings) {
    const { packages, needs, [FORM]: form } = standing.subject
    const named = packages.length > 10 ? 'all' : packages.join(', ')
    const allNeeds = [...needs, ...(form?.needs ?? [])].join(', ') || 'nothing'
    console.log(describeStanding(standing))
    console.log(`    ${FORM === 'long' ? 'adds ' : ''}${form?.covers}`)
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
