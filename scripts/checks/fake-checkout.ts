/** A checkout with the real runner of scripts/ci, a manifest of three subjects, and fake tests. */
import { execFileSync, spawnSync } from 'node:child_process'
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { root } from '../../test-support/system.ts'
import type { Result } from '../ci/results.ts'

export const SCRATCH: string = mkdtempSync(join(tmpdir(), 'ci-test-'))
process.once('exit', () => rmSync(SCRATCH, { recursive: true }))

/** Vitest's report of one test that has passed. */
export const PASSING: string = JSON.stringify({
  testResults: [
    {
      name: 'x',
      status: 'passed',
      assertionResults: [{ status: 'passed', fullName: 'a', meta: {} }],
    },
  ],
})

/** Returns a fake `npm test` that writes `report` to vitest's output file. */
export function doubleOfVitest(report: string, exitCode = 0): string {
  return `import { writeFileSync } from 'node:fs'
const option = '--outputFile.json='
const file = process.argv.find((arg) => arg.startsWith(option)).slice(option.length)
writeFileSync(file, ${JSON.stringify(report)})
process.exitCode = ${exitCode}
`
}

export function copyFromRoot(paths: readonly string[], checkout: string): void {
  for (const path of paths) cpSync(join(root, path), join(checkout, path), { recursive: true })
}

const FORMS = { needs: [], short: { covers: '' }, long: { covers: '' } }
const QUICK = { covers: '', steps: [{ script: 'test', args: [], report: 'vitest' }] }
const SUBJECTS = [
  { ...FORMS, name: 'quick', packages: [], short: QUICK, isAlways: true },
  { ...FORMS, name: 'backup', packages: ['backup'] },
  { ...FORMS, name: 'lan', packages: ['gateway'] },
]

const FILES = {
  '.gitignore': 'e2e/logs\ncoverage\n',
  'docs/lan.md': '',
  'e2e/backup/one.spec.ts': "import '@mycelium/test-support/long-form'",
  'e2e/backup/same-in-both-forms.spec.ts': '',
  'e2e/lan/one.spec.ts': "import '../support/kit.ts'\nimport '@mycelium/test-support/long-form'",
  'scripts/subjects/subjects.ts': `export const SUBJECTS = ${JSON.stringify(SUBJECTS)}`,
  'e2e/support/kit.ts': `import '@mycelium/test-support/dnsmasq'
new URL('../../docs/lan.md', import.meta.url)`,
  'packages/backup/package.json': '{ "dependencies": { "@mycelium/places": "*" } }',
  'packages/backup/src/index.ts': '',
  'packages/disk/package.json': '{}',
  'packages/gateway/package.json': '{ "files": ["prebuilds"] }',
  'packages/places/package.json': '{ "peerDependencies": { "@mycelium/disk": "*" } }',
  'test-support/dnsmasq.ts': '',
}

interface Ran {
  readonly code: number | null
  readonly stdout: string
  readonly lastLine: string
}

export class FakeCheckout {
  readonly folder: string = mkdtempSync(join(SCRATCH, 'checkout-'))

  /**
   * @param programs - the code of `npm test` (`test`), of the installer (`install`), of a check
   *   without a report (`tool`), and of a further check that prints TAP (`tap`)
   */
  constructor(programs: Readonly<Record<string, string>> = {}) {
    copyFromRoot(
      ['scripts/ci', 'scripts/subjects/subject.ts', 'test-support/long-form.ts'],
      this.folder,
    )
    copyFromRoot(['test-support/system.ts', 'test-support/package-paths.ts'], this.folder)
    const coverage = "console.log('ok 1 - covered\\n1..1')"
    const all = { test: doubleOfVitest(PASSING), install: '', tool: '', coverage, ...programs }
    const names: Readonly<Record<string, string>> = { test: 'test', install: 'ci:install' }
    const scripts: Record<string, string> = {}
    for (const [name, code] of Object.entries(all)) {
      this.write(`${name}.js`, code)
      // A hash covers the files that a script names. The variable hides the fakes from it.
      scripts[names[name] ?? `check:${name}`] = `node $PWD/${name}.js`
    }
    this.write('package.json', JSON.stringify({ type: 'module', scripts }))
    this.write(
      'scripts/subjects/quick.ts',
      `import { exitCode, tap } from './subject.ts'
export const SMOKE = []
export const STATIC_CHECKS = [exitCode('check:tool'), ${'tap' in all ? "tap('check:tap')" : ''}]`,
    )
    for (const [file, text] of Object.entries(FILES)) this.write(file, text)
    this.#git('init', '--quiet')
    this.commit()
  }

  /** Makes an empty commit, and returns its id. */
  commit(): string {
    const author = ['-c', 'user.name=test', '-c', 'user.email=test@example.com']
    this.#git(...author, 'commit', '--quiet', '--no-gpg-sign', '--allow-empty', '--message=next')
    return this.#git('rev-parse', 'HEAD')
  }

  /** Writes a file, and returns a function that undoes this. */
  write(file: string, text: string): () => void {
    const path = join(this.folder, file)
    const before = existsSync(path) ? readFileSync(path) : undefined
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, text)
    return () => (before === undefined ? rmSync(path) : writeFileSync(path, before))
  }

  /** Runs a program of scripts/ci in the short form. */
  run(name: string, ...args: readonly string[]): Ran {
    return this.#run(name, args, '')
  }

  /** Runs `npm run test:long`. */
  runLong(...args: readonly string[]): Ran {
    return this.#run('test-subjects', args, '1')
  }

  results(): Readonly<Record<string, Result>> {
    const text = readFileSync(join(this.folder, 'e2e/results.json'), 'utf8')
    return JSON.parse(text) as Record<string, Result>
  }

  #git(...args: readonly string[]): string {
    return execFileSync('git', args, { cwd: this.folder, encoding: 'utf8' })
  }

  #run(name: string, args: readonly string[], MYCELIUM_LONG_TESTS: string): Ran {
    const program = join(this.folder, `scripts/ci/${name}.ts`)
    const { status, stdout } = spawnSync(process.execPath, [program, ...args], {
      encoding: 'utf8',
      env: { ...process.env, MYCELIUM_LONG_TESTS },
    })
    return { code: status, stdout, lastLine: stdout.trimEnd().split('\n').at(-1) ?? '' }
  }
}
