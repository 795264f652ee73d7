/** Checks that CI runs each test file once, and what `npm test` selects. Reports in TAP. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { globSync } from 'node:fs'
import { join, relative } from 'node:path'
import { test } from 'node:test'
import { root } from '../../test-support/system.ts'
import { COMMAND_TESTS, SEARCH_TESTS, SYSTEM_TESTS } from '../ci/ci-order.ts'
import { ALL, listed, QUICK_PROJECTS, SMOKE } from '../ci/test-sets.ts'

const TESTS = [...SYSTEM_TESTS, ...SEARCH_TESTS, ...COMMAND_TESTS]

const node = (...args: readonly string[]): string =>
  execFileSync(process.execPath, args, { cwd: root, encoding: 'utf8', stdio: 'pipe' })

test('CI runs each test file exactly once', () => {
  const vitest = join(root, 'node_modules/vitest/vitest.mjs')
  const files = JSON.parse(node(vitest, 'list', '--filesOnly', '--json')) as {
    readonly file: string
    readonly projectName: string
  }[]
  const inCi = TESTS.flatMap(({ projects }) => projects).flatMap((project) =>
    files.filter(({ projectName }) => projectName === project),
  )
  assert.deepEqual(
    inCi.map(({ file }) => relative(root, file)).sort(),
    globSync(ALL, { cwd: root }).sort(),
  )
})

test('CI runs the quick projects through npm test', () => {
  const quick = TESTS.filter(({ script }) => script === 'test').flatMap(({ projects }) => projects)
  assert.deepEqual(quick.sort(), QUICK_PROJECTS.toSorted())
})

test('each package that has system tests has a smoke test', () => {
  const packagesOf = (files: readonly string[]) => new Set(files.map((file) => file.split('/')[1]))
  const system = globSync('packages/*/test/**/*.node.spec.ts', { cwd: root })
  assert.deepEqual(packagesOf(SMOKE), packagesOf(system))
})

test('a listed file that does not exist is an error', () => {
  assert.throws(() => listed('ram/test/gone.node'), /packages\/ram\/test\/gone\.node\.spec\.ts/)
})

test('npm test with a filter finds a file outside the quick projects', () => {
  const file = 'packages/disk/test/private-file.node.spec.ts'
  assert.ok(!SMOKE.includes(file))
  assert.match(node('scripts/ci/quick-tests.ts', file), /^[1-9]\d* passed, 0 failed/m)
})
