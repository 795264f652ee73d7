/**
 * Setup for vitest's workers: it makes the processes that a test starts write their coverage to the
 * directory that scripts/ci/coverage.ts merges. The variable is set only inside the worker, because
 * vitest measures the worker itself, and two collectors in one process reset each other's counters.
 */
const folder = process.env['MYCELIUM_CHILD_COVERAGE']
if (folder !== undefined) process.env['NODE_V8_COVERAGE'] = folder
