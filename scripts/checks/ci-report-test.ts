/**
 * Tests that CI counts results correctly, and distrusts a report that is missing, truncated or
 * contradicted by the exit code. Prints TAP.
 */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { countTap, countVitest, judge, summarize } from '../ci/ci-report.ts'
import { root } from '../../test-support/system.ts'

const sample = (name: string): string =>
  readFileSync(join(import.meta.dirname, 'fixtures/reports', name), 'utf8')

describe('TAP', () => {
  const nodeTest = sample('node-test.tap')
  const twoReports = sample('core-test-arm64.tap')
  const reason = 'userfaultfd: this kernel has none: Function not implemented'

  test('of node:test: tests at any depth, no suites, no lines of messages', () => {
    assert.deepEqual(countTap(nodeTest), {
      passed: 3,
      failed: 1,
      failures: ['b'],
      skipped: ['c: why # x', 'todo: later'],
      faults: [],
    })
  })

  test('two reports, one after the other', () => {
    const { passed, failed, skipped, faults } = countTap(twoReports)
    assert.deepEqual({ passed, failed, faults }, { passed: 6, failed: 0, faults: [] })
    assert.equal(skipped.length, 4)
    assert.equal(
      skipped[0],
      `tracker async, own process: misses nothing in a storm of writes: ${reason}`,
    )
  })

  test('that could not begin: skipped, with its reason', () => {
    const { failed, skipped } = countTap('1..0 # SKIP missing: g++\n')
    assert.deepEqual({ failed, skipped }, { failed: 0, skipped: ['missing: g++'] })
  })

  test('a skipped suite and a test without a reason are counted', () => {
    const suite = "ok 1 - s # SKIP no KVM\n  ---\n  type: 'suite'\n  ...\n"
    assert.deepEqual(countTap(`${suite}ok 2 - t # SKIP\n1..2\n`).skipped, [
      's: no KVM',
      't: no reason given',
    ])
  })

  test('cut off anywhere it is a failure', () => {
    const lines = nodeTest.split('\n')
    const plan = lines.indexOf('1..3')
    for (let kept = 0; kept <= plan; kept++) {
      assert.ok(countTap(lines.slice(0, kept).join('\n')).failed > 0, `${kept} lines pass for all`)
    }
    const first = 'ok 1 - replicates random writes epoch by epoch'
    for (const last of ['ok 3 - tracker sync', first, 'ok 2 - gives the same hashes']) {
      const { faults } = countTap(twoReports.slice(0, twoReports.indexOf(`\n${last}`) + 40))
      assert.equal(faults.length, 1, `${last} passes for the end`)
    }
  })

  test('none, and none of any test, are failures', () => {
    for (const output of ['', 'all is well\n', '1..0\n', 'TAP version 13\n1..0\n']) {
      const { passed, failed, faults } = countTap(output)
      assert.deepEqual(
        { passed, failed, faults: faults.length },
        { passed: 0, failed: 1, faults: 1 },
      )
    }
  })
})

describe("vitest's JSON", () => {
  const report = sample('vitest.json')

  test('tests, hooks and files that failed, and what was skipped with its reason', () => {
    assert.deepEqual(countVitest(report), {
      passed: 1,
      failed: 3,
      failures: [
        'a suite fails: AssertionError: expected 1 to be 2 // Object.is equality ' +
          'at /home/me/packages/ram/test/one.spec.ts:4:31',
      ],
      skipped: [
        'a suite is skipped: no KVM here',
        'a suite is skipped when it runs: no userfaultfd',
        'a suite is to be written',
        'a hook that fails passes, but for the hook',
      ],
      faults: [
        '/home/me/packages/ram/test/three.spec.ts failed outside of its tests',
        '/home/me/packages/ram/test/two.spec.ts failed outside of its tests',
      ],
    })
  })

  test('missing, empty, of no test, or cut off anywhere it is a failure', () => {
    const cuts = Array.from({ length: 50 }, (_, index) => Math.floor((index * report.length) / 50))
    for (const text of [
      undefined,
      '{"testResults":[]}',
      ...cuts.map((cut) => report.slice(0, cut)),
    ]) {
      const { passed, failed, faults } = countVitest(text)
      assert.deepEqual(
        { passed, failed, faults: faults.length },
        { passed: 0, failed: 1, faults: 1 },
      )
    }
  })
})

test('vitest reports the reason of a skip, and ends with what passed and failed', (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'ci-report-test-'))
  t.after(() => {
    rmSync(folder, { recursive: true })
  })
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'))
  const spec = "import { it } from 'vitest'\nit('t', ({ skip }) => skip(true, 'no KVM'))\n"
  writeFileSync(join(folder, 'a.spec.ts'), spec)
  const reporter = join(root, 'scripts/ci/vitest-skip-reasons.ts')
  const file = join(folder, 'report.json')
  const args = ['--root', folder, '--reporter=json', `--outputFile=${file}`, '--reporter', reporter]
  writeFileSync(join(folder, 'b.spec.ts'), "throw new Error('not loaded')\n")
  writeFileSync(join(folder, 'c.spec.ts'), "import { it } from 'vitest'\nit('t', () => {})\n")
  args.push('--reporter', join(root, 'scripts/ci/vitest-last-line.ts'))
  const vitest = join(root, 'node_modules/vitest/vitest.mjs')
  const { stdout } = spawnSync(process.execPath, [vitest, 'run', ...args], { encoding: 'utf8' })
  assert.match(stdout, /^skipped: t: no KVM\n1 passed, 1 failed, 1 skipped$/m)
  assert.deepEqual(countVitest(readFileSync(file, 'utf8')).skipped, ['t: no KVM'])
})

describe('a command', () => {
  const good = countTap('ok 1 - a\n1..1\n')

  test('without a report counts as one, by its exit code', () => {
    assert.equal(judge(undefined, 0).passed, 1)
    for (const code of [1, null]) assert.deepEqual(summarize([judge(undefined, code)]).isOk, false)
  })

  test('that failed without saying so in its report failed once', () => {
    assert.equal(judge(good, 0), good)
    for (const code of [1, null]) assert.deepEqual(judge(good, code).failed, 1)
    const bad = countTap('not ok 1 - a\nnot ok 2 - b\n1..2\n')
    for (const code of [0, 1]) assert.equal(judge(bad, code).failed, 2)
  })

  test('the last line sums up, and says nothing of nothing', () => {
    const skipping = countTap('ok 1 - a # SKIP no KVM\n1..1\n')
    assert.deepEqual(summarize([good, good]), { line: '2 passed, 0 failed', isOk: true })
    const line = '2 passed, 0 failed, 1 skipped'
    assert.deepEqual(summarize([good, skipping, good]), { line, isOk: true })
    assert.equal(summarize([good, countTap('')]).isOk, false)
    assert.equal(summarize([]).isOk, false)
  })
})
