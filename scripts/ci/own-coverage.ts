/**
 * Measures packages by their own tests alone, and prints TAP. The arguments name packages, or
 * components as in `backup/component`. Without any, it checks those of `OWN_COVERAGE`.
 *
 * Only the lines that run in vitest's workers count, so starting a daemon adds nothing. Each
 * package gets a run of its own, because a worker runs the top level of a module only once.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { OWN_COVERAGE } from '../subjects/own-coverage.ts'
import { packagePath } from '../../test-support/package-paths.ts'
import { root } from '../../test-support/system.ts'
import { countVitest } from './ci-report.ts'
import { LineCoverage } from './line-coverage.ts'

/** The minimum line coverage, in percent. */
const GATE = 80
const VITEST = join(root, 'node_modules/vitest/vitest.mjs')
/** The projects of vitest.config.ts whose coverage is measured. */
const PROJECTS = ['unit', 'smoke', 'system'].map((name) => `--project=${name}`)

/** Runs the tests of a package, and returns the result's line of TAP. */
function measure(given: string): { readonly isOk: boolean; readonly text: string } {
  const [name = '', part = OWN_COVERAGE[name] ?? '.'] = given.split('/')
  const reports = join(root, 'coverage/own', name)
  rmSync(reports, { recursive: true, force: true })
  const tests = `${join(packagePath(name), 'test', part)}/`
  const json = `${reports}.json`
  rmSync(json, { force: true })
  const reporters = ['--reporter=default', '--reporter=json', `--outputFile.json=${json}`]
  const { status } = spawnSync(
    process.execPath,
    [VITEST, 'run', ...PROJECTS, ...reporters, tests],
    {
      cwd: root,
      stdio: ['ignore', process.stderr, process.stderr],
      env: {
        ...process.env,
        MYCELIUM_WORKER_COVERAGE: reports,
        MYCELIUM_CHILD_COVERAGE: join(reports, 'children'),
      },
    },
  )
  const sources = join(packagePath(name), 'src', part)
  const lines = new LineCoverage(sources)
  lines.addWorkers(reports)
  lines.printGaps()
  const { all, percent } = lines.share()
  const text = `${sources}: its own tests ran ${percent.toFixed(1)} % of ${all} lines`
  if (status === 0) return { isOk: percent >= GATE, text }
  const { failures, faults } = countVitest(
    existsSync(json) ? readFileSync(json, 'utf8') : undefined,
  )
  const reasons = [...failures, ...faults].join('; ') || 'an error was not handled'
  return { isOk: false, text: `${text}, and failed: ${reasons}` }
}

const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(OWN_COVERAGE)
for (const [at, name] of names.entries()) {
  const { isOk, text } = measure(name)
  console.log(`${isOk ? 'ok' : 'not ok'} ${at + 1} - ${text}`)
  if (!isOk) process.exitCode = 1
}
console.log(`1..${names.length}`)
