/** Tests whole runs of CI in a fake checkout: its result, its order and its end. Prints TAP. */
import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { getPriority, tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { familyOf, survivors, until } from '../../packages/node/test/process-family.ts'
import {
  AFTER,
  COMMAND_TESTS,
  EARLY,
  FIRST,
  INSTALLERS,
  NICE,
  NORMAL_PRIORITY,
  SEARCH_TESTS,
  SYSTEM_TESTS,
} from '../ci/ci-order.ts'
import { countTap } from '../ci/ci-report.ts'
import { root } from '../../test-support/system.ts'

const TESTS = [...SYSTEM_TESTS, ...SEARCH_TESTS, ...COMMAND_TESTS]

const scratch = mkdtempSync(join(tmpdir(), 'ci-test-'))
after(() => {
  rmSync(scratch, { recursive: true })
})

/**
 * Returns a fake `npm test` that writes `report` to vitest's output file and exits with `exitCode`.
 */
function doubleOfVitest(report: string, exitCode = 0): string {
  return `import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
const option = '--outputFile.json='
const file = process.argv.find((arg) => arg.startsWith(option)).slice(option.length)
mkdirSync(dirname(file), { recursive: true })
writeFileSync(file, ${JSON.stringify(report)})
process.exitCode = ${exitCode}
`
}

/** A condition for the fake `npm test`: true for the tests that run beside the checks. */
const IF_BESIDE = "if (process.argv.includes('--project=commands'))"

const status = (name: string) => ({ status: name, fullName: `it ${name}`, meta: {} })
const passing = JSON.stringify({
  testResults: [{ name: 'x', status: 'passed', assertionResults: [status('passed')] }],
})

/** A fake `npm test` that starts a child process. */
const PARENT = `import { spawn } from 'node:child_process'
spawn('sleep', ['600'], { stdio: 'ignore' })
`

/** The same as an expression, for use inside a block. */
const BESIDE_PARENT =
  "(await import('node:child_process')).spawn('sleep', ['600'], { stdio: 'ignore' })"

/**
 * A prelude for fake checks: `say` prints a result, and `until` waits a bounded time for a file.
 */
const MEETING = `import { existsSync, writeFileSync } from 'node:fs'
import { setTimeout } from 'node:timers/promises'
const say = (isOk, name) => console.log(\`\${isOk ? 'ok' : 'not ok'} 1 - \${name}\\n1..1\`)
const until = async (file, looks = 500) => {
  for (let look = 0; look < looks && !existsSync(file); look++) await setTimeout(20)
}
`

function copyFromRoot(paths: readonly string[], checkout: string): void {
  for (const path of paths) cpSync(join(root, path), join(checkout, path), { recursive: true })
}

let checkouts = 0
/**
 * Creates a checkout in which the program `test` is `npm test`, `install` is the first installer,
 * and each other is `check:NAME`.
 */
function createCheckout(programs: Readonly<Record<string, string>>, tool = 'true'): string {
  const checkout = join(scratch, String(++checkouts))
  copyFromRoot(['scripts/ci', 'test-support'], checkout)
  // `check:tool` is a check that prints no report.
  const scripts: Record<string, string> = {
    test: 'node test.js',
    'test:all': 'node test.js',
    'check:tool': tool,
    ...Object.fromEntries(INSTALLERS.map((name) => [name, 'true'])),
  }
  for (const [name, code] of Object.entries(programs)) {
    writeFileSync(join(checkout, `${name}.js`), code)
    if (name === 'install') scripts[INSTALLERS[0] ?? ''] = 'node install.js'
    else if (name !== 'test') scripts[`check:${name}`] = `node ${name}.js`
  }
  writeFileSync(join(checkout, 'package.json'), JSON.stringify({ type: 'module', scripts }))
  return checkout
}

function runCi(programs: Readonly<Record<string, string>>, tool?: string) {
  const ci = join(createCheckout(programs, tool), 'scripts/ci/ci.ts')
  const { status: code, stdout } = spawnSync(process.execPath, [ci], { encoding: 'utf8' })
  return { code, stdout, lastLine: stdout.trimEnd().split('\n').at(-1) }
}

const vitest = doubleOfVitest(passing)

describe('scripts/ci/ci.ts', () => {
  test('passes, with the reasons of what was skipped before the last line', () => {
    const tap = "console.log('ok 1 - a\\nok 2 - b # SKIP no KVM\\n# say: 92 %\\n1..2')"
    const { code, stdout, lastLine } = runCi({ test: vitest, tap })
    assert.deepEqual({ code, lastLine }, { code: 0, lastLine: '8 passed, 0 failed, 1 skipped' })
    assert.match(stdout, /^skipped: check:tap: b: no KVM\n8 passed/m)
    assert.match(stdout, /^ok +\d+\.\d s {2}check:tap: 1 passed\n +92 %$/m)
  })

  const failures: Readonly<Record<string, Readonly<Record<string, string>>>> = {
    'vitest has failed': { test: doubleOfVitest(passing, 1) },
    'vitest writes no report': { test: '' },
    'vitest dies while it writes': { test: doubleOfVitest(passing.slice(0, -9)) },
    'a check fails': { test: vitest, tap: "console.log('not ok 1 - a\\n1..1')" },
    'a check ends in the middle, without a word': { test: vitest, tap: "console.log('ok 1 - a')" },
    'a check reports nothing': { test: vitest, tap: 'process.exit(0)' },
    'a check is killed after its report': {
      test: vitest,
      tap: "console.log('ok 1 - a\\n1..1'); process.kill(process.pid, 'SIGKILL')",
    },
  }
  for (const [what, programs] of Object.entries(failures)) {
    test(`fails when ${what}`, () => {
      const { code, lastLine } = runCi(programs)
      assert.equal(code, 1)
      const failed = what.startsWith('vitest') ? TESTS.length : 1
      assert.match(lastLine ?? '', new RegExp(`^\\d passed, ${failed} failed$`))
    })
  }

  test('names what failed right before the last line', () => {
    const tap = "console.log('not ok 1 - a\\nok 2 - b\\n1..2')"
    const { stdout } = runCi({ test: vitest, tap, silent: 'process.exit(0)' }, 'false')
    const names = ['tool', 'tap: a', 'silent: TAP with 0 of unknown tests']
    const last = names.map((name) => `failed: check:${name}\n`).join('')
    assert.ok(stdout.endsWith(`\n${last}7 passed, 3 failed\n`), stdout)
  })

  test('fails when only the tests beside the checks fail', () => {
    const { code, stdout } = runCi({ test: `${vitest}${IF_BESIDE} process.exitCode = 1` })
    assert.equal(code, 1)
    assert.match(stdout, /^FAILED .* s {2}test:all \(commands\): 1 passed, 1 failed$/m)
  })

  test('fails without running a test when an installer fails', () => {
    const install = "console.error('no mirror'); process.exit(3)"
    const { code, stdout, lastLine } = runCi({ test: vitest, install })
    assert.deepEqual({ code, lastLine }, { code: 1, lastLine: '0 passed, 1 failed' })
    assert.match(stdout, /^no mirror$/m)
  })

  test('a report of an earlier run is not taken for one of this run', () => {
    const checkout = createCheckout({ test: '' })
    mkdirSync(join(checkout, 'coverage'))
    for (const { projects } of TESTS) {
      writeFileSync(join(checkout, `coverage/vitest-${projects.join('-')}.json`), passing)
    }
    const { status: code } = spawnSync(process.execPath, [join(checkout, 'scripts/ci/ci.ts')])
    assert.equal(code, 1)
  })
})

describe('the order of the checks', () => {
  test('several run at the same time, and are reported in their order, each apart', () => {
    const { code, stdout } = runCi({
      test: vitest,
      slow: `${MEETING}await until('quick')\nsay(existsSync('quick'), 'slow')`,
      quick: `${MEETING}say(false, 'quick')\nwriteFileSync('quick', '')`,
    })
    assert.equal(code, 1)
    const [, report = ''] = stdout.split('check:tool: 1 passed\n')
    assert.match(
      report,
      /^ok .* s {2}check:slow: 1 passed\nFAILED .*quick: .* failed\nnot ok 1 - quick\n[^]*code 0\n/,
    )
  })

  test('only those that need no installed program run during the installation', () => {
    const { code, lastLine } = runCi({
      // The wait is long, because check:lint has the lowest priority.
      install:
        `${MEETING}await until('lint', 30_000)\n` +
        "if (existsSync('lint')) writeFileSync('done', '')",
      test: `${vitest}if (!(await import('node:fs')).existsSync('done')) process.exitCode = 1`,
      lint: `${MEETING}say(true, 'lint')\nwriteFileSync('lint', '')`,
      native: `${MEETING}say(existsSync('done'), 'native')`,
    })
    assert.deepEqual({ code, lastLine }, { code: 0, lastLine: '9 passed, 0 failed' })
  })

  test('what looks at the work of another check waits for its end', () => {
    const { code, lastLine } = runCi({
      test: vitest,
      prebuilds: `${MEETING}say(existsSync('arm64'), 'prebuilds')`,
      // This waits long enough for the other checks to finish first.
      arm64: `${MEETING}await until('never', 20)\nsay(true, 'arm64')\nwriteFileSync('arm64', '')`,
    })
    assert.deepEqual({ code, lastLine }, { code: 0, lastLine: '9 passed, 0 failed' })
  })

  test('tests that mostly wait run beside the checks; coverage waits for their end', () => {
    const { code, lastLine } = runCi({
      test:
        `${vitest}${IF_BESIDE} {\n` +
        "  const { existsSync } = await import('node:fs')\n" +
        '  const look = () => new Promise((next) => setTimeout(next, 20))\n' +
        "  for (let looks = 0; looks < 500 && !existsSync('quick'); looks++) await look()\n" +
        "  if (!existsSync('quick')) process.exitCode = 1\n" +
        '  for (let looks = 0; looks < 15; looks++) await look()\n' +
        "  writeFileSync('commands', '')\n}",
      quick: `${MEETING}writeFileSync('quick', '')\nsay(true, 'quick')`,
      coverage: `${MEETING}say(existsSync('commands'), 'coverage')`,
    })
    assert.deepEqual({ code, lastLine }, { code: 0, lastLine: '9 passed, 0 failed' })
  })

  test('checks and searches leave the processors to tests whose processes wait', () => {
    const where = join(scratch, 'priorities')
    const note = (name: string): string =>
      `const { getPriority } = await import('node:os')\n` +
      `;(await import('node:fs')).appendFileSync('${where}', ${name} + \` \${getPriority()}\\n\`)\n`
    runCi({
      test: `${vitest}${note("process.argv.find((arg) => arg.startsWith('--project='))")}`,
      quick: `${MEETING}${note("'check'")}say(true, 'quick')`,
    })
    const [own, patient] = [getPriority(), Math.min(19, getPriority() + NICE.withTimeouts)]
    assert.deepEqual(readFileSync(where, 'utf8').trim().split('\n').sort(), [
      `--project=busy-system ${own}`,
      `--project=commands ${own}`,
      `--project=light-commands ${own}`,
      `--project=long-searches ${NICE.computing}`,
      `--project=searches ${NICE.computing}`,
      `--project=unit ${own}`,
      `check ${patient}`,
    ])
  })
})

describe('the list of tests and checks', () => {
  const LAST_BESIDE = COMMAND_TESTS.at(-1)?.name

  test('is of checks that there are', () => {
    const manifest = readFileSync(join(root, 'package.json'), 'utf8')
    const { scripts } = JSON.parse(manifest) as { readonly scripts: Readonly<object> }
    const named = [INSTALLERS, EARLY, FIRST, NORMAL_PRIORITY, ...Object.entries(AFTER)].flat()
    assert.deepEqual(
      named.filter((name) => !(name in scripts) && name !== LAST_BESIDE),
      [],
    )
  })

  test('has each begin after those that it waits for', () => {
    const early = [LAST_BESIDE, ...EARLY, ...FIRST]
    for (const awaited of Object.values(AFTER)) assert.ok(early.includes(awaited), awaited)
    for (const waiting of Object.keys(AFTER)) assert.ok(!early.includes(waiting), waiting)
  })
})

describe('scripts/ci/ci.ts, ended', () => {
  // The same code handles all signals, so each signal is tested in a different phase.
  for (const [signal, code, what, programs, sleepers] of [
    ['SIGTERM', 143, 'the tests', { test: PARENT }, 2],
    ['SIGINT', 130, 'the checks', { test: vitest, a: PARENT, b: PARENT }, 2],
    [
      'SIGHUP',
      129,
      'the tests beside the checks',
      { test: `${vitest}${IF_BESIDE} {${BESIDE_PARENT}}` },
      1,
    ],
  ] as const) {
    test(`${signal} ends ${what} under way, with all of their processes`, async () => {
      const checkout = createCheckout(programs)
      const ci = spawn(process.execPath, [join(checkout, 'scripts/ci/ci.ts')], { stdio: 'ignore' })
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

describe('check:prebuilds', () => {
  test('says for each package that there is nothing for an architecture', () => {
    const names = ['ram', 'rhizomorph', 'endophyte', 'images', 'gateway', 'storage', 'cni', 'node']
    const checkout = join(scratch, 'prebuilds')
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
          `not built here: node scripts/build/prebuild.ts ${other}`,
      ),
    )
    assert.equal(code, 0)
  })
})
