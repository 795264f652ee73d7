/**
 * Installs the programs that tests need, runs the tests and every `check:` script of package.json,
 * as ci-order.ts schedules them, and counts what they report: vitest's JSON, TAP for our own checks
 * (`node ...`), and otherwise one result for each script. The last line is `N passed, N failed`,
 * with `, N skipped` if something could not run here. The lines above it name what was skipped and
 * what failed.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import {
  AFTER,
  COMMAND_TESTS,
  EARLY,
  FIRST,
  INSTALLERS,
  NICE,
  niceOfCheck,
  NORMAL_PRIORITY,
  SEARCH_TESTS,
  SYSTEM_TESTS,
  type Tests,
  WHILE_INSTALLING,
} from './ci-order.ts'
import { type Counts, countTap, countVitest, judge, summarize } from './ci-report.ts'
import { root } from '../../test-support/system.ts'

/**
 * Parses a command's output. `undefined` means that the command has no report, and counts as one
 * result by its exit code.
 */
type Count = (output: string) => Counts | undefined

/**
 * The time limit of one command, which only turns a hang into a failure. A check at the lowest
 * priority may get almost no CPU time until all tests have ended.
 */
const COMMAND_TIMEOUT_MS = 75 * 60_000

/**
 * The number of checks of one priority that run at once. Most use one CPU, or wait.
 */
const LANES = Math.max(2, availableParallelism())

const coverage = join(root, 'coverage')
const all: Counts[] = []

/** Functions that kill the running commands with all their processes, for when the run is ended. */
const underWay = new Set<() => void>()
function endAll(): void {
  for (const end of underWay) end()
}
for (const [signal, code] of [
  ['SIGHUP', 129],
  ['SIGINT', 130],
  ['SIGTERM', 143],
] as const) {
  process.on(signal, () => {
    endAll()
    process.exit(code)
  })
}
process.stdout.on('error', () => {
  endAll()
  process.exit(1) // The reader of the output is gone.
})

interface Ran {
  readonly name: string
  readonly seconds: string
  readonly counts: Counts
  readonly stdout: string
  readonly stderr: string
  readonly code: number | null
}

interface Command {
  readonly name: string
  readonly command: string
  readonly args: readonly string[]
  readonly count: Count
  readonly env?: NodeJS.ProcessEnv
  /** Its nice value, from {@link NICE}. */
  readonly nice: number
}

/**
 * Lowers the priority of a process's session. Linux shares CPU time between sessions (sched(7)), so
 * `nice` only has an effect within one.
 */
function lowerSessionPriority(pid: number, nice: number): void {
  try {
    writeFileSync(`/proc/${pid}/autogroup`, `${nice}`)
  } catch {
    // The process has exited, or this kernel has no autogroups.
  }
}

async function run({ name, command, args, count, env, nice }: Command): Promise<Ran> {
  const startMs = performance.now()
  // The command gets its own process group, so that `underWay` can end all of it.
  const line = [...(nice > 0 ? ['nice', '-n', `${nice}`] : []), command, ...args]
  const child = spawn(line[0] ?? command, line.slice(1), {
    cwd: root,
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...process.env, ...env },
  })
  if (nice > 0 && child.pid !== undefined) lowerSessionPriority(child.pid, nice)
  const end = (): void => {
    if (child.pid !== undefined) process.kill(-child.pid, 'SIGTERM')
  }
  underWay.add(end)
  const timeout = setTimeout(end, COMMAND_TIMEOUT_MS)
  const [[code], stdout, stderr] = await Promise.all([
    once(child, 'exit') as Promise<[number | null]>,
    text(child.stdout),
    text(child.stderr),
  ])
  clearTimeout(timeout)
  underWay.delete(end)
  const seconds = ((performance.now() - startMs) / 1e3).toFixed(1).padStart(6)
  return { name, seconds, counts: judge(count(stdout), code), stdout, stderr, code }
}

/** Prints a command's result, and adds it to the totals. */
function report({ name, seconds, counts, stdout, stderr, code }: Ran): void {
  const { passed, failed, faults } = counts
  const ofThis = (what: string): string => `${name}: ${what}`
  const told = [...counts.failures, ...faults].map(ofThis)
  const failures = told.length === 0 && failed > 0 ? [name] : told
  all.push({ ...counts, failures, skipped: counts.skipped.map(ofThis) })
  const sum = `${passed} passed${failed === 0 ? '' : `, ${failed} failed`}`
  console.log(`${failed === 0 ? 'ok    ' : 'FAILED'} ${seconds} s  ${name}: ${sum}`)
  for (const [, note] of stdout.matchAll(/^# say: (.*)$/gm)) console.log(`${' '.repeat(17)}${note}`)
  if (failed === 0) return
  // The lines of passed tests are left out.
  const rest = stdout.replaceAll(/^ *ok \d.*\n/gm, '')
  console.log([rest, stderr, `exit code ${code}`, ...faults].join('\n'))
}

function runTests(tests: Tests): Promise<Ran> {
  const { name, script, projects } = tests
  const file = join(coverage, `vitest-${projects.join('-')}.json`)
  return run({
    name,
    command: process.execPath,
    args: [
      '--run',
      script,
      '--',
      ...projects.map((project) => `--project=${project}`),
      '--reporter=dot',
      '--reporter=json',
      '--reporter=./scripts/ci/vitest-skip-reasons.ts',
      `--outputFile.json=${file}`,
    ],
    count: () => countVitest(existsSync(file) ? readFileSync(file, 'utf8') : undefined),
    env: {
      MYCELIUM_WORKER_COVERAGE: join(coverage, 'workers'),
      MYCELIUM_CHILD_COVERAGE: join(coverage, 'children'),
      NO_COLOR: '1',
    },
    nice: SEARCH_TESTS.includes(tests) ? NICE.computing : NICE.normal,
  })
}

function runCheck(name: string, script: string): Promise<Ran> {
  return run({
    name,
    command: process.execPath,
    args: ['--run', name],
    count: script.startsWith('node ') ? countTap : () => undefined,
    // The type checker and the linter are Go programs. This trades their memory for CPU time.
    env: { GOGC: '400' },
    nice: niceOfCheck(name),
  })
}

/** Runs one of the installers. If it fails, the whole run ends, because tests would be skipped. */
async function install(name: string): Promise<void> {
  const command = { command: process.execPath, args: ['--run', name], count: () => undefined }
  const ran = await run({ ...command, name, nice: NICE.normal })
  if (ran.code === 0) {
    process.stderr.write(ran.stderr)
    return
  }
  report(ran)
  console.log(summarize(all).line)
  endAll()
  process.exit(1)
}

/** Starts the schedule of ci-order.ts. Returns the results in the order of the report. */
function start(scripts: Readonly<Record<string, string>>): Promise<Ran>[] {
  const checks = Object.keys(scripts).filter((name) => name.startsWith('check:'))
  const tests = [...SYSTEM_TESTS, ...SEARCH_TESTS, ...COMMAND_TESTS].map(({ name }) => name)
  const results = new Map([...tests, ...checks].map((name) => [name, Promise.withResolvers<Ran>()]))
  const runInOrder = async (list: readonly Tests[]): Promise<void> => {
    for (const one of list) results.get(one.name)?.resolve(await runTests(one))
  }
  const others = checks.filter((name) => !(name in AFTER))
  const ordered = new Set([...FIRST, ...EARLY, ...others, ...Object.keys(AFTER)])
  const waiting = new Set([...ordered].filter((name) => results.has(name)))
  const runChecks = async (mayStart: (name: string) => boolean): Promise<void> => {
    for (let name; (name = [...waiting].find(mayStart)) !== undefined;) {
      waiting.delete(name)
      await results.get(AFTER[name] ?? '')?.promise
      results.get(name)?.resolve(await runCheck(name, scripts[name] ?? ''))
    }
  }

  let isInstalling = true
  const installed = Promise.all(INSTALLERS.map(install)).then(() => (isInstalling = false))
  const searches = installed.then(() => runInOrder(SEARCH_TESTS))
  const firstPhase = installed.then(async () => {
    await runInOrder(SYSTEM_TESTS)
    void runInOrder(COMMAND_TESTS)
    // These do not wait for a free lane, so that they end before the tests with short leases start.
    void runChecks((name) => NORMAL_PRIORITY.includes(name))
  })
  const compute = async (): Promise<void> => {
    await runChecks((name) => isInstalling && WHILE_INSTALLING.includes(name))
    await Promise.race([searches, firstPhase])
    await runChecks((name) => EARLY.includes(name))
  }
  // The checks with timeouts have lanes of their own, so none waits behind one that gets idle time.
  for (let lane = 0; lane < LANES; lane++) {
    void compute()
    void firstPhase.then(() => runChecks((name) => !EARLY.includes(name)))
  }
  return [...results.values()].map(({ promise }) => promise)
}

rmSync(coverage, { recursive: true, force: true })
const { scripts } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
  readonly scripts: Readonly<Record<string, string>>
}
for (const ran of start(scripts)) report(await ran)
const { line, isOk } = summarize(all)
for (const reason of all.flatMap(({ skipped }) => skipped)) console.log(`skipped: ${reason}`)
for (const failure of all.flatMap(({ failures }) => failures)) console.log(`failed: ${failure}`)
console.log(line)
process.exitCode = isOk ? 0 : 1
