/**
 * Setup for vitest's workers: it makes the processes that a test starts write their coverage to the
 * directory that scripts/ci/coverage.ts merges. The variable is set only inside the worker, because
 * worker-coverage.ts measures the worker itself.
 */
import { join, matchesGlob, relative } from 'node:path'
import { expect } from 'vitest'
import { COMMANDS, COMPILE_CACHE, UNMEASURED_CHILDREN, UNMEASURED_DAEMONS } from './test-sets.ts'

/** Returns the Node option that runs a module's code before the program. */
const preload = (code: string): string =>
  ` --import="data:text/javascript,${encodeURIComponent(code)}"`

/** An expression that is true in a daemon. At a terminal, `join` goes on to run the node. */
const IS_DAEMON = `(process.argv.includes('up') ||
  (process.argv.includes('join') && process.getBuiltinModule('node:tty').isatty(1)))`

/**
 * Restarts a daemon in its own process without coverage, which the daemon's children inherit.
 * `v8.stopCoverage()` would make Node print an error at exit.
 */
const RESTART_DAEMON = preload(`const { argv, env, execArgv, execPath } = process
  if (env.NODE_V8_COVERAGE && ${IS_DAEMON}) {
    const line = [execPath, ...execArgv, ...argv.slice(1)]
    process.execve(execPath, line, { ...env, NODE_V8_COVERAGE: '' })
  }`)

/**
 * Lets the heaps of daemons and their child processes grow further between full collections, which
 * saves a tenth of their CPU time. V8 rejects packed bytecode once this flag is set, so a command
 * never gets it, and a daemon only after its start.
 */
const GROW_HEAP = preload(`const grow = () =>
    process.getBuiltinModule('node:v8').setFlagsFromString('--heap-growing-percent=400')
  if (${IS_DAEMON}) setTimeout(grow, 5000).unref()
  else if (process.argv.includes('internal')) grow()`)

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
  process.env['NODE_OPTIONS'] = [
    // A worker runs several files, so the options of the previous one are removed first.
    (process.env['NODE_OPTIONS'] ?? '').replace(RESTART_DAEMON, '').replace(GROW_HEAP, ''),
    UNMEASURED_DAEMONS.includes(file) ? RESTART_DAEMON : '',
    matchesGlob(file, COMMANDS) ? GROW_HEAP : '',
  ].join('')
}
