/**
 * Setup for vitest's workers while coverage is measured: it makes the processes that a test starts
 * write their coverage to the directory that scripts/ci/coverage.ts merges. The variable is set
 * only inside the worker, because worker-coverage.ts measures the worker itself.
 */
import { join, relative } from 'node:path'
import { expect } from 'vitest'

// V8 does not count the blocks of code that comes from the compile cache.
delete process.env['NODE_COMPILE_CACHE']
// Each test file has a directory of its own, which shows what that file adds to the coverage.
process.env['NODE_V8_COVERAGE'] = join(
  process.env['MYCELIUM_CHILD_COVERAGE'] ?? '',
  relative('.', expect.getState().testPath ?? ''),
)
