/**
 * Runs the tests and every `check:` script of package.json, and counts what they report: tests from
 * vitest's JSON, TAP from what we wrote ourselves (`node ...`), otherwise one for each script. The
 * checks run several at a time, beside the tests that mostly wait, and are reported in their order,
 * each apart from the others. Last line: `N passed, N failed`, and `, N skipped` when something
 * could not run here; above it what was skipped and why, and what failed.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { AFTER, EARLY, FIRST, HASTY, type Tests, TESTS, TESTS_BESIDE } from './ci-order.ts'
import { type Counts, countTap, countVitest, judge, summarize } from './ci-report.ts'
import { root } from '../../test-support/system.ts'

/** `undefined`: it reports nothing, so it counts as one, by its exit code. */
type Count = (output: string) => Counts | undefined

/** Bound on one command: far above the slowest, so that a hang becomes a failure. */
const COMMAND_TIMEOUT_MS = 25 * 60_000

/** Checks at once: most of them use one processor, or wait for a disk and for processes. */
const LANES = Math.max(2, availableParallelism())

const coverage = join(root, 'coverage')
const all: Counts[] = []

/** Whatever ends the run ends the commands under way, each with all of its processes. */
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
  process.exit(1) // nobody reads the result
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
  /** It only computes: tests whose processes wait for each other go before it. */
  readonly isPatient: boolean
}

/** Linux shares processors by session, sched(7): `nice` counts only among those of one. */
function giveWay(pid: number): void {
  try {
    writeFileSync(`/proc/${pid}/autogroup`, '10')
  } catch {
    // It has ended, or this kernel shares by process.
  }
}

async function run({ name, command, args, count, env, isPatient }: Command): Promise<Ran> {
  const startMs = performance.now()
  // A process group of its own: see `underWay`.
  const line = [...(isPatient ? ['nice', '-n', '10'] : []), command, ...args]
  const child = spawn(line[0] ?? command, line.slice(1), {
    cwd: root,
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...process.env, ...env },
  })
  if (isPatient && child.pid !== undefined) giveWay(child.pid)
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

/** Says how it went, and counts it. */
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
  // What went well says nothing here.
  const rest = stdout.replaceAll(/^ *ok \d.*\n/gm, '')
  console.log([rest, stderr, `exit code ${code}`, ...faults].join('\n'))
}

function runTests({ name, projects, isMeasured, isPatient }: Tests): Promise<Ran> {
  const file = join(coverage, `vitest-${projects.join('-')}.json`)
  return run({
    name,
    command: 'npm',
    args: [
      'test',
      '--silent',
      '--',
      ...projects.map((project) => `--project=${project}`),
      ...(isMeasured ? ['--coverage'] : []),
      '--reporter=dot',
      '--reporter=json',
      '--reporter=./scripts/ci/vitest-skip-reasons.ts',
      `--outputFile.json=${file}`,
    ],
    count: () => countVitest(existsSync(file) ? readFileSync(file, 'utf8') : undefined),
    env: { MYCELIUM_CHILD_COVERAGE: join(coverage, 'children'), NO_COLOR: '1' },
    isPatient,
  })
}

/**
 * Begins the tests that leave room, and the checks in a good order, so many of these at a time as
 * there are lanes, when the `tests` have ended; one lane begins before. What each came to.
 */
function startChecks(
  scripts: Readonly<Record<string, string>>,
  tests: readonly Promise<Ran>[],
): Map<string, Promise<Ran>> {
  const names = Object.keys(scripts).filter((name) => name.startsWith('check:'))
  const results = new Map(
    [...TESTS_BESIDE.map(({ name }) => name), ...names].map((name) => [
      name,
      Promise.withResolvers<Ran>(),
    ]),
  )
  const tested = Promise.all(tests)
  void tested.then(async () => {
    for (const one of TESTS_BESIDE) results.get(one.name)?.resolve(await runTests(one))
  })
  const isThere = (name: string): boolean => results.has(name)
  const others = names.filter((name) => ![...EARLY, ...FIRST].includes(name) && !(name in AFTER))
  const left = [...FIRST.filter(isThere), ...others, ...Object.keys(AFTER).filter(isThere)]
  const work = async (queue: string[]): Promise<void> => {
    for (let name = queue.shift(); name !== undefined; name = queue.shift()) {
      await results.get(AFTER[name] ?? '')?.promise
      const count = scripts[name]?.startsWith('node ') ? countTap : () => undefined
      const args = ['--run', name]
      const isPatient = !HASTY.includes(name)
      const ran = await run({ name, command: process.execPath, args, count, isPatient })
      results.get(name)?.resolve(ran)
    }
  }
  const early = Promise.race(tests).then(() => work(EARLY.filter(isThere)))
  for (let lane = 0; lane < LANES; lane++) {
    void Promise.all([tested, lane === 0 ? early : undefined]).then(() => work(left))
  }
  return new Map([...results].map(([name, { promise }]) => [name, promise]))
}

rmSync(coverage, { recursive: true, force: true })
const { scripts } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
  readonly scripts: Readonly<Record<string, string>>
}
const tests = TESTS.map(runTests)
for (const ran of [...tests, ...startChecks(scripts, tests).values()]) report(await ran)
const { line, isOk } = summarize(all)
for (const reason of all.flatMap(({ skipped }) => skipped)) console.log(`skipped: ${reason}`)
for (const failure of all.flatMap(({ failures }) => failures)) console.log(`failed: ${failure}`)
console.log(line)
process.exitCode = isOk ? 0 : 1
