/**
 * Setup for vitest's workers: it makes the processes that a test starts write their coverage to the
 * directory that scripts/ci/coverage.ts merges. The variable is set only inside the worker, because
 * vitest measures the worker itself, and two collectors in one process reset each other's counters.
 */
import { join, relative } from 'node:path'
import { expect } from 'vitest'

const directory = process.env['MYCELIUM_CHILD_COVERAGE']
const { testPath = '' } = expect.getState()
// Each test file has a directory of its own, which shows what that file adds to the coverage.
if (directory !== undefined) {
  process.env['NODE_V8_COVERAGE'] = join(directory, relative('packages', testPath))
}
