/**
 * Setup for vitest's workers: it makes the processes that a test starts write their coverage to the
 * directory that scripts/ci/coverage.ts merges. The variable is set only inside the worker, because
 * worker-coverage.ts measures the worker itself.
 */
import { join, matchesGlob, relative } from 'node:path'
import { expect } from 'vitest'
import { COMPILE_CACHE, UNMEASURED_CHILDREN, UNMEASURED_DAEMONS } from './test-sets.ts'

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

const file = relative('.', expect.getState().testPath ?? '')
const isMeasured = !UNMEASURED_CHILDREN.some((pattern) => matchesGlob(file, pattern))
// V8 does not count the blocks of code that comes from the compile cache.
if (isMeasured) delete process.env['NODE_COMPILE_CACHE']
else process.env['NODE_COMPILE_CACHE'] = COMPILE_CACHE

const directory = process.env['MYCELIUM_CHILD_COVERAGE']
if (directory !== undefined) {
  // Each test file has a directory of its own, which shows what that file adds to the coverage.
  if (isMeasured) process.env['NODE_V8_COVERAGE'] = join(directory, file)
  else delete process.env['NODE_V8_COVERAGE']
  // A worker runs several files, so the option of the previous one is removed first.
  const others = (process.env['NODE_OPTIONS'] ?? '').replace(PRELOAD, '')
  process.env['NODE_OPTIONS'] = UNMEASURED_DAEMONS.includes(file) ? others + PRELOAD : others
}
