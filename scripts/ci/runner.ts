/**
 * Runs jobs and prints their results. The last line is `N passed, N failed`, with `, N skipped` if
 * something could not run here. The lines above it name what was left, skipped and failed.
 */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join, relative } from 'node:path'
import type { Step } from '../subjects/subject.ts'
import { EXIT_MACHINE_LACKS, root } from '../../test-support/system.ts'
import {
  addCounts,
  type Counts,
  countTap,
  countVitest,
  judge,
  skippedWith,
  summarize,
} from './ci-report.ts'
import { type Job, toolsOf } from './jobs.ts'
import { type Ended, runScript, type Script } from './run-script.ts'
import { runInLanes } from './schedule.ts'

export type OnEnd = (counts: Counts, seconds: number) => void

export interface RunnerInit {
  /** If true, a job fails if its tools cannot be installed. Otherwise its tests skip themselves. */
  readonly isInstallationRequired?: boolean
  /** Further environment variables for the steps that run vitest. */
  readonly vitestEnv?: NodeJS.ProcessEnv
  /** It is called before a job's steps, and returns a function that gets their result. */
  readonly onStart?: (job: Job) => OnEnd
}

const LOGS = join(root, 'e2e/logs')
/** The time limit of an installation, and of each step of a short form. */
const SHORT_MS_MAX = 30 * 60_000
/** The time limit of all steps of a long form together. */
const LONG_MS_MAX = 2 * 3_600_000
const ONLY_LONG = /only in the long form/
const IS_ROOT = process.getuid?.() === 0

export class Runner {
  readonly #init: RunnerInit
  readonly #all: Counts[] = []
  readonly #left: string[] = []
  /** The installation that includes each tool. */
  readonly #installations = new Map<string, Promise<Ended>>()

  constructor(init: RunnerInit = {}) {
    this.#init = init
    mkdirSync(LOGS, { recursive: true })
  }

  async run(jobs: readonly Job[]): Promise<void> {
    // The downloads for the first subjects happen while the static checks use the CPUs.
    const early = jobs.filter(({ subject }) => subject?.isAlways)
    void this.#install(early.flatMap(toolsOf))
    const left = await runInLanes(jobs, {
      count: Math.max(2, availableParallelism() >> 1),
      elapsedMs: () => performance.now(),
      run: (job) => this.#runJob(job),
    })
    this.#left.push(...left.map(({ name }) => name))
  }

  /** Prints the totals, and sets the exit code. */
  finish(): void {
    const { skipped, failures } = addCounts(this.#all)
    if (this.#left.length > 0) console.log(`left for lack of time: ${this.#left.join(', ')}`)
    for (const reason of skipped) console.log(`skipped: ${reason}`)
    for (const failure of failures) console.log(`failed: ${failure}`)
    const { line, isOk } = summarize(this.#all)
    console.log(line)
    process.exitCode = isOk ? 0 : 1
  }

  async #runJob(job: Job): Promise<void> {
    const log = join(LOGS, `${job.name.replaceAll(/\W+/g, '-').replace(/-$/, '')}.log`)
    writeFileSync(log, '')
    const failed = (await this.#install(toolsOf(job))).find(({ code }) => code !== 0)
    if (failed !== undefined && this.#init.isInstallationRequired) {
      const failures = ['its tools were not installed']
      this.#report(job.name, { ...judge(undefined, failed.code), failures }, 0, [failed.stderr])
      return
    }
    const onEnd = this.#init.onStart?.(job)
    const startMs = performance.now()
    const parts = job.needs.includes('root') && !IS_ROOT ? [skippedWith('it needs root')] : []
    const outputs = [failed?.stderr.trim() ?? '']
    for (const step of job.steps) {
      const restMs = Math.max(1, startMs + LONG_MS_MAX - performance.now())
      const timeoutMs = job.form === 'long' ? restMs : SHORT_MS_MAX
      const { counts, ended } = await this.#runStep(job, step, { log, timeoutMs })
      parts.push(job.steps.length === 1 ? counts : named(step.script, counts))
      outputs.push(describeStep(counts, ended, log))
    }
    const all = addCounts(parts)
    // What only the long form has is no skip of the short form.
    const skipped = all.skipped.filter((reason) => job.form === 'long' || !ONLY_LONG.test(reason))
    const seconds = Math.round((performance.now() - startMs) / 1000)
    this.#report(job.name, { ...all, skipped }, seconds, outputs)
    onEnd?.({ ...all, skipped }, seconds)
  }

  async #runStep(
    job: Job,
    step: Step,
    { log, timeoutMs }: Pick<Script, 'log' | 'timeoutMs'>,
  ): Promise<{ counts: Counts; ended: Ended }> {
    const isVitest = step.report === 'vitest'
    const json = log.replace(/log$/, 'json')
    rmSync(json, { force: true })
    const reporters = ['verbose', 'json', './scripts/ci/vitest-skip-reasons.ts']
    const options = [...reporters.map((name) => `--reporter=${name}`), `--outputFile.json=${json}`]
    const ended = await runScript({
      script: step.script,
      args: [...step.args, ...(isVitest ? options : [])],
      env: {
        MYCELIUM_LONG_TESTS: job.form === 'long' ? '1' : '',
        NO_COLOR: '1',
        // The type checker and the linter are Go programs. This trades their memory for CPU time.
        ...(job.subject === undefined && { GOGC: '400' }),
        ...(isVitest && this.#init.vitestEnv),
      },
      timeoutMs,
      log,
    })
    // Root can install everything, so for root a missing tool is a failure.
    if (ended.code === EXIT_MACHINE_LACKS && !IS_ROOT) {
      return { counts: skippedWith(ended.stderr.trim().split('\n').at(-1) ?? ''), ended }
    }
    const readJson = (): string | undefined =>
      existsSync(json) ? readFileSync(json, 'utf8') : undefined
    const count = {
      vitest: () => countVitest(readJson()),
      tap: () => countTap(ended.stdout),
      'exit code': () => undefined,
    }[step.report]
    return { counts: judge(count(), ended.code), ended }
  }

  /** Installs each tool once. with-node.sh makes concurrent installations wait for each other. */
  #install(tools: readonly string[]): Promise<Ended[]> {
    const missing = [...new Set(tools)].filter((tool) => !this.#installations.has(tool))
    if (missing.length > 0) {
      const init = { env: {}, timeoutMs: SHORT_MS_MAX, log: join(LOGS, 'install.log') }
      const installation = runScript({ ...init, script: 'ci:install', args: missing })
      for (const tool of missing) this.#installations.set(tool, installation)
    }
    return Promise.all(tools.flatMap((tool) => this.#installations.get(tool) ?? []))
  }

  #report(name: string, counts: Counts, seconds: number, outputs: readonly string[]): void {
    const { passed, failed } = counts
    this.#all.push(named(name, counts))
    const sum = `${passed} passed${failed === 0 ? '' : `, ${failed} failed`}`
    const start = `${failed === 0 ? 'ok    ' : 'FAILED'} ${String(seconds).padStart(5)} s`
    console.log([`${start}  ${name}: ${sum}`, ...outputs.filter((text) => text !== '')].join('\n'))
  }
}

/** Puts a name before each skip and failure. A failure that has no words gets the name alone. */
function named(name: string, counts: Counts): Counts {
  const prefixed = (what: string): string => `${name}: ${what}`
  const told = [...counts.failures, ...counts.faults].map(prefixed)
  const failures = told.length === 0 && counts.failed > 0 ? [name] : told
  return { ...counts, failures, faults: [], skipped: counts.skipped.map(prefixed) }
}

/** Returns the notes of a step that passed, or the output of one that failed. */
function describeStep({ failed, faults }: Counts, ended: Ended, log: string): string {
  const notes = [...ended.stdout.matchAll(/^ *# say: (.*)$/gm)].map(([, note = '']) => note)
  if (failed === 0) return notes.map((note) => `${' '.repeat(16)}${note}`).join('\n')
  // The lines of passed and skipped tests are left out.
  const rest = ended.stdout.replaceAll(/^ *(?:ok \d|[✓↓] ).*\n/gm, '')
  const end = `exit code ${ended.code}; the whole output is in ${relative(root, log)}`
  return [rest, ended.stderr, end, ...faults].join('\n')
}
