/**
 * Enforces the minimum coverage, and prints TAP. It reads the reports of vitest's workers (see
 * worker-coverage.ts), adds those of the tests' child processes (`NODE_V8_COVERAGE`, see
 * child-coverage-setup.ts), and prints the share of each package's TypeScript lines that ran.
 *
 * Searches (see vitest.config.ts) run without coverage, so lines that only they reach count as not
 * run.
 *
 * A process killed with SIGKILL leaves no report, or a truncated one. Truncated reports are skipped
 * and counted.
 */
import type { Profiler } from 'node:inspector'
import { existsSync, globSync, readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { mergeScriptCovs } from '@bcoe/v8-coverage'
import { linesRunIn, offsetsRunIn } from './bundle-coverage.ts'
import { statementsOf } from './statements.ts'
import { root } from '../../test-support/system.ts'

/** The minimum line coverage of each package, in percent. */
const GATE = 90
/** Files below this percentage are listed, so that a failure shows where to look. */
const LISTED_BELOW = 80

/** The statements of each source. */
const statements = new Map(
  globSync(join(root, 'packages/*/src/**/*.ts'))
    .sort()
    .map((file) => [file, statementsOf(readFileSync(file, 'utf8'))]),
)

/** Whether a line ran, by file and line. */
const lines = new Map(
  [...statements].map(([file, all]) => [file, new Map(all.map(({ line }) => [line, false]))]),
)

function addLine(file: string, line: number): void {
  const ofFile = lines.get(file)
  if (ofFile?.has(line)) ofFile.set(line, true)
}

function addWorkers(): void {
  const reports = globSync(join(root, 'coverage/workers/*.json'))
  if (reports.length === 0) throw new Error('coverage/workers has no report: run npm run test:all')
  for (const report of reports) {
    const ran = JSON.parse(readFileSync(report, 'utf8')) as Record<string, readonly number[]>
    for (const [file, ofFile] of Object.entries(ran)) for (const line of ofFile) addLine(file, line)
  }
}

/** Adds a source that Node ran directly. Node replaces types by spaces, so offsets stay valid. */
function addSource(file: string, coverage: Profiler.ScriptCoverage): void {
  const hasRun = offsetsRunIn(coverage)
  for (const { line, offset } of statements.get(file) ?? []) if (hasRun[offset]) addLine(file, line)
}

function addBundle(file: string, coverage: Profiler.ScriptCoverage): void {
  for (const [source, line] of linesRunIn(file, coverage)) addLine(source, line)
}

const isOurs = (file: string): boolean =>
  /^packages\/[^/]+\/(?:src\/.*\.ts|dist\/.*\.js)$/.test(relative(root, file))

/**
 * Reads a child process's report. Returns `undefined` if the process was killed while writing it.
 */
function readChildReport(file: string): readonly Profiler.ScriptCoverage[] | undefined {
  try {
    const report = JSON.parse(readFileSync(file, 'utf8')) as {
      readonly result: readonly Profiler.ScriptCoverage[]
    }
    return report.result
  } catch (error) {
    if (error instanceof SyntaxError) return undefined
    throw error
  }
}

/**
 * Adds the coverage of child processes. The reports for one script are merged first, because the
 * conversion is slow.
 */
function addChildren(): { readonly whole: number; readonly torn: number } {
  const merged = new Map<string, Profiler.ScriptCoverage>()
  const files = globSync(join(root, 'coverage/children/**/*.json'))
  let torn = 0
  for (const report of files) {
    const result = readChildReport(report)
    if (result === undefined) torn++
    for (const script of result ?? []) {
      if (!script.url.startsWith('file://') || !isOurs(fileURLToPath(script.url))) continue
      const before = merged.get(script.url)
      merged.set(script.url, mergeScriptCovs(before === undefined ? [script] : [before, script]))
    }
  }
  for (const [url, coverage] of merged) {
    const file = fileURLToPath(url)
    if (existsSync(`${file}.map`)) addBundle(file, coverage)
    else addSource(file, coverage)
  }
  return { whole: files.length - torn, torn }
}

interface Share {
  readonly covered: number
  readonly all: number
}
const percent = ({ covered, all }: Share): number => (100 * covered) / Math.max(all, 1)
const share = (flags: readonly boolean[]): Share => ({
  covered: flags.filter((hasRun) => hasRun).length,
  all: flags.length,
})

addWorkers()
const alone = percent(share([...lines.values()].flatMap((ofFile) => [...ofFile.values()])))
const children = addChildren()
const total = share([...lines.values()].flatMap((ofFile) => [...ofFile.values()]))
const reached = percent(total).toFixed(1)

for (const [file, ofFile] of lines) {
  const ofThis = share([...ofFile.values()])
  if (percent(ofThis) >= LISTED_BELOW || ofThis.all === 0) continue
  const missed = [...ofFile].filter(([, hasRun]) => !hasRun).map(([line]) => line)
  console.log(`# ${percent(ofThis).toFixed(0).padStart(3)} % ${relative(root, file)}: ${missed}`)
}
console.log(
  `# say: ${reached} % of ${total.all} lines of TypeScript ran (` +
    `gate ${GATE} % for each package; ` +
    `${alone.toFixed(1)} % without the ${children.whole} child processes; ` +
    `${children.torn} were killed while they wrote their report)`,
)
const packages = Map.groupBy([...lines], ([file]) => relative(root, file).split('/')[1])
for (const [at, [name, files]] of [...packages].entries()) {
  const ran = percent(share(files.flatMap(([, ofFile]) => [...ofFile.values()])))
  console.log(
    `${ran >= GATE ? 'ok' : 'not ok'} ${at + 1} - ${name}: ${ran.toFixed(1)} % of lines ran`,
  )
  if (ran < GATE) process.exitCode = 1
}
console.log(`1..${packages.size}`)
