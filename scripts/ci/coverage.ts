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
import { LineCoverage } from './line-coverage.ts'
import { root } from '../../test-support/system.ts'

/** The minimum line coverage of each package, in percent. */
const GATE = 90

const lines = new LineCoverage('{packages,components}/*/src')

/** Adds a source that Node ran directly. Node replaces types by spaces, so offsets stay valid. */
function addSource(file: string, coverage: Profiler.ScriptCoverage): void {
  const hasRun = offsetsRunIn(coverage)
  for (const { line, offset } of lines.statementsIn(file)) if (hasRun[offset]) lines.add(file, line)
}

function addBundle(file: string, coverage: Profiler.ScriptCoverage): void {
  for (const [source, line] of linesRunIn(file, coverage)) lines.add(source, line)
}

const isOurs = (file: string): boolean =>
  /^(?:packages|components)\/[^/]+\/(?:src\/.*\.ts|dist\/.*\.js)$/.test(relative(root, file))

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

if (lines.addWorkers(join(root, 'coverage/workers')) === 0)
  throw new Error('coverage/workers has no report: run npm run test:all')
const alone = lines.share().percent
const children = addChildren()
const total = lines.share()
const reached = total.percent.toFixed(1)

lines.printGaps()
console.log(
  `# say: ${reached} % of ${total.all} lines of TypeScript ran (` +
    `gate ${GATE} % for each package; ` +
    `${alone.toFixed(1)} % without the ${children.whole} child processes; ` +
    `${children.torn} were killed while they wrote their report)`,
)
const packages = Map.groupBy(lines.files, (file) => relative(root, file).split('/')[1])
for (const [at, [name, files]] of [...packages].entries()) {
  const ran = lines.share(files).percent
  console.log(
    `${ran >= GATE ? 'ok' : 'not ok'} ${at + 1} - ${name}: ${ran.toFixed(1)} % of lines ran`,
  )
  if (ran < GATE) process.exitCode = 1
}
console.log(`1..${packages.size}`)
