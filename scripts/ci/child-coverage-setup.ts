/**
 * Setup for vitest's workers: it makes the processes that a test starts write their coverage to the
 * directory that scripts/ci/coverage.ts merges. The variable is set only inside the worker, because
 * vitest measures the worker itself, and two collectors in one process reset each other's counters.
 */
import { join, relative } from 'node:path'
import { expect } from 'vitest'
import { UNMEASURED_DAEMONS } from './test-sets.ts'

/**
 * A module that restarts a daemon in its own process without coverage, which the daemon's children
 * inherit. `v8.stopCoverage()` would make Node print an error at exit.
 */
const RESTART_DAEMON = `const { argv, env, execArgv, execPath } = process
  if (env.NODE_V8_COVERAGE && argv.includes('up')) {
    const line = [execPath, ...execArgv, ...argv.slice(1)]
    process.execve(execPath, line, { ...env, NODE_V8_COVERAGE: '' })
  }`
const PRELOAD = ` --import="data:text/javascript,${encodeURIComponent(RESTART_DAEMON)}"`

const directory = process.env['MYCELIUM_CHILD_COVERAGE']
if (directory !== undefined) {
  const file = relative('.', expect.getState().testPath ?? '')
  // Each test file has a directory of its own, which shows what that file adds to the coverage.
  process.env['NODE_V8_COVERAGE'] = join(directory, file)
  // A worker runs several files, so the option of the previous one is removed first.
  const others = (process.env['NODE_OPTIONS'] ?? '').replace(PRELOAD, '')
  process.env['NODE_OPTIONS'] = UNMEASURED_DAEMONS.includes(file) ? others + PRELOAD : others
}
