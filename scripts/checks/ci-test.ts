/** Tests whole runs of CI and of the runner's other commands in a fake checkout. Prints TAP. */
import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { familyOf, survivors, until } from '../../packages/node/test/process-family.ts'
import { countTap } from '../ci/ci-report.ts'
import { copyFromRoot, doubleOfVitest, FakeCheckout, PASSING, SCRATCH } from './fake-checkout.ts'

const tapOf = (lines: string): string => `console.log(${JSON.stringify(lines)})`
/** A program that starts a child process. */
const PARENT = "(await import('node:child_process')).spawn('sleep', ['600'], { stdio: 'ignore' })"
/** A fake `npm test` that fails in the subject `backup` while that package has a bug. */
const FINDS_BUG = `${doubleOfVitest(PASSING)}
const source = (await import('node:fs')).readFileSync('packages/backup/src/index.ts', 'utf8')
if (source.includes('bug') && process.argv.join().includes('e2e/backup')) process.exitCode = 1`

/** Returns vitest's report of a test that has passed, and one that was skipped. */
const withSkip = (reason: string): string =>
  PASSING.replace('}]', `},{"status":"skipped","fullName":"b (${reason})","meta":{}}]`)

const namesIn = (stdout: string): string[] =>
  [...stdout.matchAll(/^(?:ok|FAILED) +\d+ s {2}(.*): /gm)].map(([, name = '']) => name).sort()

/** Returns the keys of the results that `release:ready` lists in a state. */
const keysIn = (checkout: FakeCheckout, state: string): string[] =>
  checkout.run('release-ready').stdout.match(new RegExp(`^\\w+ \\w+(?= +${state} )`, 'gm')) ?? []

describe('.ci/run', () => {
  test('passes, with the reasons of what was skipped before the last line', () => {
    const tap = tapOf('ok 1 - a\nok 2 - b # SKIP no KVM\n# say: 92 %\n1..2')
    const { code, stdout, lastLine } = new FakeCheckout({ tap }).run('ci')
    assert.deepEqual({ code, lastLine }, { code: 0, lastLine: '5 passed, 0 failed, 1 skipped' })
    assert.match(stdout, /^skipped: check:tap: b: no KVM\n5 passed/m)
    assert.match(stdout, /^ok +\d+ s {2}check:tap: 1 passed\n +92 %$/m)
  })

  const failures: Readonly<Record<string, Readonly<Record<string, string>>>> = {
    'vitest has failed': { test: doubleOfVitest(PASSING, 1) },
    'vitest writes no report': { test: '' },
    'vitest dies while it writes': { test: doubleOfVitest(PASSING.slice(0, -9)) },
    'a check fails': { tap: tapOf('not ok 1 - a\n1..1') },
    'a check ends in the middle, without a word': { tap: tapOf('ok 1 - a') },
    'a check reports nothing': { tap: 'process.exit(0)' },
    'a check is killed after its report': {
      tap: `${tapOf('ok 1 - a\n1..1')}; process.kill(process.pid, 'SIGKILL')`,
    },
  }
  for (const [what, programs] of Object.entries(failures)) {
    test(`fails when ${what}`, () => {
      const { code, lastLine } = new FakeCheckout(programs).run('ci')
      assert.equal(code, 1)
      const failed = what.startsWith('vitest') ? 3 : 1
      assert.match(lastLine, new RegExp(`^\\d passed, ${failed} failed$`))
    })
  }

  test('names what failed right before the last line, and shows its output', () => {
    const programs = { tap: tapOf('not ok 1 - a\nok 2 - b\n1..2'), tool: 'process.exit(1)' }
    const { stdout } = new FakeCheckout(programs).run('ci')
    const [last, ...named] = stdout.trimEnd().split('\n').slice(-3).toReversed()
    assert.deepEqual(named.sort(), ['failed: check:tap: a', 'failed: check:tool'])
    assert.equal(last, '4 passed, 2 failed')
    assert.match(stdout, /^FAILED .*tap: .* failed\nnot ok 1 - a\n[^]*exit code 0/m)
  })

  test('fails without running a test when its tools cannot be installed', () => {
    const install = "console.error('no mirror'); process.exit(3)"
    const { code, stdout, lastLine } = new FakeCheckout({ install }).run('ci')
    assert.deepEqual({ code, lastLine }, { code: 1, lastLine: '1 passed, 3 failed' })
    assert.match(stdout, /^no mirror$/m)
  })

  test('a report of an earlier run is not taken for one of this run', () => {
    const checkout = new FakeCheckout()
    assert.equal(checkout.run('ci').code, 0)
    checkout.write('test.js', '')
    assert.equal(checkout.run('ci').lastLine, '1 passed, 3 failed')
  })

  test('finds a bug in a package by its subject, and writes no results', () => {
    const checkout = new FakeCheckout({ test: FINDS_BUG })
    checkout.run('test-subjects')
    const recorded = checkout.results()
    checkout.write('packages/backup/src/index.ts', 'bug')
    const { code, stdout } = checkout.run('ci')
    assert.equal(code, 1)
    assert.match(stdout, /^FAILED .* s {2}backup: /m)
    assert.deepEqual(checkout.results(), recorded)
  })
})

describe('.ci/run, ended', () => {
  for (const [signal, code, what, programs, sleepers] of [
    ['SIGTERM', 143, 'the tests', { test: PARENT }, 2],
    ['SIGINT', 130, 'the checks', { tool: PARENT, tap: PARENT }, 2],
    ['SIGHUP', 129, 'the installation', { install: PARENT }, 1],
  ] as const) {
    test(`${signal} ends ${what} under way, with all of their processes`, async () => {
      const program = join(new FakeCheckout(programs).folder, 'scripts/ci/ci.ts')
      const ci = spawn(process.execPath, [program], { stdio: 'ignore' })
      const ended = once(ci, 'exit')
      const family = await until(() => {
        const members = familyOf(ci.pid ?? assert.fail('it did not start'))
        const sleeping = members.filter(({ name }) => name === 'sleep')
        return sleeping.length === sleepers ? members : undefined
      })
      ci.kill(signal)
      assert.deepEqual(await ended, [code, null])
      assert.deepEqual(await survivors(family), [])
    })
  }
})

describe('release:ready', () => {
  test('a release is ready after both forms, until a file changes that a subject runs', () => {
    const checkout = new FakeCheckout()
    const { stdout } = checkout.run('test-subjects')
    assert.deepEqual(namesIn(stdout), ['backup', 'check:coverage', 'check:tool', 'lan', 'quick'])
    assert.match(stdout, /check:coverage: 1 passed\n5 passed, 0 failed\n$/)
    assert.equal(checkout.run('release-ready').code, 1)
    checkout.runLong()
    assert.equal(checkout.run('release-ready').code, 0)
    for (const [file, names] of [
      ['docs/unread.md', []],
      ['packages/backup/README.md', []],
      ['test-support/unused.ts', []],
      ['docs/lan.md', ['lan']],
      ['e2e/support/kit.ts', ['lan']],
      ['test-support/dnsmasq.ts', ['lan']],
      ['e2e/backup/programs/new.ts', ['backup']],
      ['packages/backup/src/index.ts', ['backup', 'coverage']],
      ['packages/disk/src/index.ts', ['backup', 'coverage']],
      ['native/src/tap.cc', ['lan', 'coverage']],
      ['scripts/build/bundle.ts', ['quick', 'backup', 'lan', 'coverage']],
      ['pnpm-lock.yaml', ['quick', 'backup', 'lan', 'coverage']],
    ] as const) {
      const undo = checkout.write(file, '// changed')
      const stale = keysIn(checkout, 'stale').map((key) => key.split(' ')[0])
      assert.deepEqual([...new Set(stale)], names, file)
      undo()
    }
    checkout.write('.changeset/fix.md', '')
    assert.equal(checkout.run('release-ready').code, 1)
  })

  test('a long form that passed since the freeze counts until its own files change', () => {
    const checkout = new FakeCheckout()
    const staleAfter = (file: string): string[] => {
      const undo = checkout.write(file, '// changed')
      const keys = keysIn(checkout, 'stale').filter((key) => key.endsWith(' long'))
      undo()
      return keys
    }
    checkout.runLong('lan')
    checkout.write('e2e/frozen-commit', checkout.commit())
    checkout.runLong('quick')
    checkout.commit()
    checkout.runLong('backup')
    assert.deepEqual(staleAfter('pnpm-lock.yaml'), ['lan long'])
    assert.deepEqual(staleAfter('packages/places/src/index.ts'), [])
    assert.deepEqual(staleAfter('packages/backup/src/index.ts'), ['backup long'])
    assert.deepEqual(staleAfter('e2e/backup/programs/new.ts'), ['backup long'])
    checkout.write('e2e/frozen-commit', checkout.commit())
    assert.deepEqual(staleAfter('packages/places/src/index.ts'), ['backup long'])
  })
})

describe('the recorded results', () => {
  test('a failure stays until the form passes with other sources', () => {
    const checkout = new FakeCheckout({ test: doubleOfVitest(PASSING, 1) })
    const runBackup = (): string => checkout.run('test-subjects', '--resume', 'backup').stdout
    runBackup()
    checkout.write('test.js', doubleOfVitest(PASSING))
    assert.match(checkout.run('test-subjects', 'backup').stdout, /stays .* have not changed/)
    assert.deepEqual(namesIn(runBackup()), [])
    checkout.write('packages/backup/src/index.ts', 'fixed')
    assert.deepEqual(keysIn(checkout, 'failed'), ['backup short'])
    checkout.write('test.js', doubleOfVitest(withSkip('no QEMU')))
    assert.match(runBackup(), /stays recorded as failed, because this run has skipped tests/)
    checkout.write('test.js', doubleOfVitest(PASSING))
    runBackup()
    assert.deepEqual(keysIn(checkout, 'failed'), [])
  })

  test('a resumed run measures only the missing subjects, and then runs the coverage gate', () => {
    const checkout = new FakeCheckout()
    const resume = (...args: string[]): string[] =>
      namesIn(checkout.run('test-subjects', '--resume', ...args).stdout)
    assert.deepEqual(resume('lan'), ['lan'])
    assert.deepEqual(resume('--budget', '0s'), [])
    const undo = checkout.write('coverage.js', tapOf('not ok 1 - backup\n1..1'))
    assert.deepEqual(resume(), ['backup', 'check:coverage', 'lan', 'quick'])
    assert.deepEqual(keysIn(checkout, 'failed'), ['coverage gate'])
    undo()
    checkout.write('e2e/backup/two.spec.ts', '')
    assert.deepEqual(resume(), ['backup', 'check:coverage'])
    assert.deepEqual(resume(), [])
    checkout.write('packages/backup/src/index.ts', 'changed')
    assert.deepEqual(resume(), ['backup', 'check:coverage', 'lan', 'quick'])
  })

  test('a skip is no pass, unless the short form skips a test of the long one', () => {
    const outcomesWith = (reason: string): unknown[] => {
      const checkout = new FakeCheckout({ test: doubleOfVitest(withSkip(reason)) })
      checkout.run('test-subjects', 'lan')
      checkout.runLong('lan')
      return ['lan short', 'lan long'].map((key) => checkout.results()[key]?.outcome)
    }
    assert.deepEqual(outcomesWith('no QEMU'), ['skipped', 'skipped'])
    assert.deepEqual(outcomesWith('only in the long form'), ['passed', 'skipped'])
  })

  test('the tests still run if a tool cannot be installed, and the output says why', () => {
    const install = "console.error('no micromamba'); process.exit(3)"
    const { stdout } = new FakeCheckout({ install }).run('test-subjects', 'lan')
    assert.match(stdout, /lan: 1 passed\nno micromamba\n/)
  })

  test('a run whose sources change meanwhile is not recorded', () => {
    const edits = `${doubleOfVitest(PASSING)}writeFileSync('docs/lan.md', 'edited')`
    const checkout = new FakeCheckout({ test: edits })
    assert.match(checkout.run('test-subjects', 'lan').stdout, /lan short is not recorded/)
    assert.ok(!existsSync(join(checkout.folder, 'e2e/results.json')))
  })
})

describe('test:long', () => {
  test('a long form leaves out the files that would only repeat the short form', () => {
    const test = `${doubleOfVitest(PASSING, 1)}console.log(process.argv.join(' '))`
    const filesIn = ({ stdout }: { stdout: string }): unknown => stdout.match(/[\w-]+(?=[.]spec)/g)
    const checkout = new FakeCheckout({ test })
    assert.deepEqual(filesIn(checkout.runLong('backup')), ['one'])
    assert.deepEqual(filesIn(checkout.run('test-subjects', 'backup')), [
      'one',
      'same-in-both-forms',
    ])
  })

  test('resumes, keeps to a budget, and refuses an unknown subject', () => {
    const checkout = new FakeCheckout()
    checkout.runLong('lan')
    assert.match(
      checkout.runLong('--budget', '0s').stdout,
      /^left for lack of time: .*lan \(long\)$/m,
    )
    assert.deepEqual(namesIn(checkout.runLong('--resume').stdout), [
      'backup (long)',
      'quick (long)',
    ])
    assert.equal(checkout.runLong('--budget', 'soon').code, 2)
    assert.equal(checkout.runLong('--resume', 'lam').code, 2)
  })
})

describe('check:prebuilds', () => {
  test('says for each package that there is nothing for an architecture', () => {
    const names = ['ram', 'rhizomorph', 'endophyte', 'images', 'gateway', 'storage', 'cni', 'node']
    const checkout = join(SCRATCH, 'prebuilds')
    copyFromRoot(['scripts', 'test-support'], checkout)
    for (const name of names) {
      const folder = `packages/${name}`
      const notices = 'THIRD-PARTY-NOTICES.txt'
      copyFromRoot([`${folder}/prebuilds/linux-${process.arch}`, `${folder}/${notices}`], checkout)
      const manifest = {
        name: `@mycelium/${name}`,
        version: '0.0.0',
        files: ['prebuilds', notices],
      }
      writeFileSync(join(checkout, folder, 'package.json'), JSON.stringify(manifest))
    }
    writeFileSync(join(checkout, 'pnpm-workspace.yaml'), "packages: ['packages/*']\n")
    const program = join(checkout, 'scripts/checks/prebuilds-test.ts')
    const { status: code, stdout } = spawnSync(process.execPath, [program], { encoding: 'utf8' })
    const other = process.arch === 'x64' ? 'arm64' : 'x64'
    assert.deepEqual(
      countTap(stdout).skipped.filter((line) => line.includes('not built')),
      names.map(
        (name) =>
          `packages/${name}/prebuilds/linux-${other}: ` +
          `not built here: npm run build:native -- ${other}`,
      ),
    )
    assert.equal(code, 0)
  })
})
