/**
 * Enforces the minimum coverage, and prints TAP. It reads the reports of `vitest run --coverage` in
 * coverage/, adds those of the tests' child processes (`NODE_V8_COVERAGE`, see
 * child-coverage-setup.ts), and prints the share of each package's TypeScript lines that ran.
 *
 * Searches (see vitest.config.ts) run without coverage, so lines that only they reach count as not
 * run.
 *
 * The set of lines comes from vitest, which also knows the files that never ran. A process killed
 * with SIGKILL leaves no report, or a truncated one. Truncated reports are skipped and counted.
 */
import type { Profiler } from 'node:inspector'
import { existsSync, globSync, readFileSync } from 'node:fs'
import { stripTypeScriptTypes } from 'node:module'
import { join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { mergeScriptCovs } from '@bcoe/v8-coverage'
import astV8ToIstanbul from 'ast-v8-to-istanbul'
import { parseAstAsync } from 'vitest/node'
import { linesRunIn } from './bundle-coverage.ts'
import { root } from '../../test-support/system.ts'

/** The minimum line coverage of each package, in percent. */
const GATE = 90
/** Files below this percentage are listed, so that a failure shows where to look. */
const LISTED_BELOW = 80

interface FileCoverage {
  readonly statementMap: Readonly<Record<string, { readonly start: { readonly line: number } }>>
  readonly s: Readonly<Record<string, number>>
}
type Coverage = Readonly<Record<string, FileCoverage>>

/** The execution counts, by file and line. */
const lines = new Map<string, Map<number, number>>()

function add(coverage: Coverage, isComplete: boolean): void {
  for (const [file, { statementMap, s: counts }] of Object.entries(coverage)) {
    const ofFile = lines.get(file) ?? new Map<number, number>()
    if (isComplete) lines.set(file, ofFile)
    for (const [id, { start }] of Object.entries(statementMap)) {
      const before = ofFile.get(start.line)
      if (before === undefined && !isComplete) continue
      ofFile.set(start.line, Math.max(before ?? 0, counts[id] ?? 0))
    }
  }
}

/** Reads and parses a TypeScript file that Node ran directly. */
async function readSource(file: string) {
  // Types are replaced by spaces, so all offsets stay valid.
  const code = stripTypeScriptTypes(readFileSync(file, 'utf8'))
  return { code, ast: await parseAstAsync(code) }
}

function addBundle(file: string, coverage: Profiler.ScriptCoverage): void {
  for (const [source, line] of linesRunIn(file, coverage)) {
    const ofFile = lines.get(source)
    if (ofFile?.get(line) === 0) ofFile.set(line, 1)
  }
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
async function addChildren(): Promise<{ readonly whole: number; readonly torn: number }> {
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
    else if (file.endsWith('.ts') && existsSync(file)) {
      add((await astV8ToIstanbul({ ...(await readSource(file)), coverage })) as Coverage, false)
    }
  }
  return { whole: files.length - torn, torn }
}

interface Share {
  readonly covered: number
  readonly all: number
}
const percent = ({ covered, all }: Share): number => (100 * covered) / Math.max(all, 1)
const share = (counts: readonly number[]): Share => ({
  covered: counts.filter((count) => count > 0).length,
  all: counts.length,
})

const reports = globSync(join(root, 'coverage/**/coverage-final.json'))
if (reports.length === 0) throw new Error('coverage/ has no report: run vitest with --coverage')
for (const report of reports) add(JSON.parse(readFileSync(report, 'utf8')) as Coverage, true)
const alone = percent(share([...lines.values()].flatMap((ofFile) => [...ofFile.values()])))
const children = await addChildren()
const total = share([...lines.values()].flatMap((ofFile) => [...ofFile.values()]))
const reached = percent(total).toFixed(1)

for (const [file, ofFile] of [...lines].sort(([a], [b]) => (a < b ? -1 : 1))) {
  const ofThis = share([...ofFile.values()])
  if (percent(ofThis) >= LISTED_BELOW || ofThis.all === 0) continue
  const missed = [...ofFile].filter(([, count]) => count === 0).map(([line]) => line)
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
