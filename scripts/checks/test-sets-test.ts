/** Checks the subjects against the repository, and what `npm test` selects. Prints TAP. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import {
  globSync,
  mkdirSync,
  mkdtempDisposableSync,
  readdirSync,
  readFileSync,
  writeFileSync,
} from 'node:fs'
import { join, relative } from 'node:path'
import { test } from 'node:test'
import { SMOKE, STATIC_CHECKS } from '../subjects/quick.ts'
import { FORMS } from '../subjects/subject.ts'
import { SUBJECTS } from '../subjects/subjects.ts'
import { PACKAGE_NAMES } from '../../test-support/package-paths.ts'
import { root } from '../../test-support/system.ts'
import { References } from '../ci/references.ts'
import { Sources } from '../ci/subject-hash.ts'
import { matchingFiles, QUICK_PROJECTS, stepsOf, testFilesOf } from '../ci/test-sets.ts'

const { scripts } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
  readonly scripts: Readonly<Record<string, string>>
}

const run = (program: string, ...args: readonly string[]): string =>
  execFileSync(program, args, { cwd: root, encoding: 'utf8', stdio: 'pipe' })
const packageOf = (file: string): string | undefined =>
  /^(?:packages|components)\/([^/]+)\//.exec(file)?.[1]

test('each test file is in npm test or in exactly one subject, and vitest knows it', () => {
  const vitest = join(root, 'node_modules/vitest/vitest.mjs')
  const known = JSON.parse(run(process.execPath, vitest, 'list', '--filesOnly', '--json')) as {
    readonly file: string
    readonly projectName: string
  }[]
  const paths = (some: typeof known): string[] => some.map(({ file }) => relative(root, file))
  const quick = paths(known.filter(({ projectName }) => QUICK_PROJECTS.includes(projectName)))
  const all = globSync('{e2e/!(node_modules),packages/*/test,components/*/test}/**/*.spec.ts', {
    cwd: root,
  }).sort()
  assert.deepEqual([...quick, ...SUBJECTS.flatMap(testFilesOf)].sort(), all)
  assert.deepEqual(paths(known).sort(), all)
})

test('end-to-end tests are in the directories of subjects', () => {
  assert.deepEqual(globSync('{packages,components}/*/test/**/*.e2e.spec.ts', { cwd: root }), [])
  const allowed = ['logs', 'node_modules', 'support', ...SUBJECTS.map(({ name }) => name)]
  const directories = readdirSync(join(root, 'e2e'), { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => name)
  assert.deepEqual(
    directories.filter((name) => !allowed.includes(name)),
    [],
  )
})

test('each check is static, the coverage gate, or a step of one short form', () => {
  const steps = [...STATIC_CHECKS, ...SUBJECTS.flatMap((subject) => stepsOf(subject, 'short'))]
  const checks = (names: readonly string[]) =>
    names.filter((one) => one.startsWith('check:')).sort()
  assert.deepEqual(
    checks(['check:coverage', ...steps.map(({ script }) => script)]),
    checks(Object.keys(scripts)),
  )
})

test('each subject has steps whose scripts exist, and names the packages of its tests', () => {
  assert.equal(new Set(SUBJECTS.map(({ name }) => name)).size, SUBJECTS.length)
  for (const subject of SUBJECTS) {
    for (const steps of FORMS.filter((form) => subject[form]).map((one) => stepsOf(subject, one))) {
      assert.ok(steps.length > 0, subject.name)
      for (const { script } of steps) assert.ok(script in scripts, script)
    }
    for (const name of subject.packages) assert.ok(PACKAGE_NAMES.includes(name), name)
    for (const owner of testFilesOf(subject).flatMap((file) => packageOf(file) ?? [])) {
      assert.ok([...subject.packages, 'interface', 'component'].includes(owner), subject.name)
    }
    matchingFiles(subject.reads ?? [])
  }
})

test('each package is named by a subject that does not name all', () => {
  const narrow = SUBJECTS.filter(({ packages }) => packages.length < PACKAGE_NAMES.length)
  const named = new Set(narrow.flatMap(({ packages }) => packages))
  assert.deepEqual(
    PACKAGE_NAMES.filter((name) => !named.has(name)),
    ['component', 'interface'],
  )
})

test('CI always runs npm test, the tutorial, the first command and the checks of releases', () => {
  const steps = SUBJECTS.filter(({ isAlways }) => isAlways).flatMap((one) => stepsOf(one, 'short'))
  assert.deepEqual(
    steps.map(({ script, args }) => [script, ...args].join(' ')),
    ['test', 'test:stock', 'check:first-command', 'check:surface', 'check:data'],
  )
})

test('a hash covers what a subject runs and reads, and no other pages or shared code', () => {
  const sources = new Sources()
  const inputs = SUBJECTS.map((one) => [one.name, sources.inputsOf(one, 'short').all] as const)
  const usersOf = (file: string): string[] =>
    inputs.filter(([, files]) => files.includes(file)).map(([name]) => name)
  assert.deepEqual(usersOf('docs/explanation/architecture.md'), ['quick', 'tooling'])
  assert.ok(usersOf('docs/tutorials/first-deploy.md').includes('stock'))
  assert.ok(usersOf('packages/rhizomorph/src/index.ts').includes('vms'))
  assert.ok(!usersOf('packages/kubernetes/src/index.ts').includes('native'))
  assert.ok(usersOf('test-support/pebble.ts').includes('https'))
  assert.ok(!usersOf('test-support/pebble.ts').includes('vms'))
  assert.equal(usersOf('scripts/build/bundle.ts').length, SUBJECTS.length)
})

test('a hash does not depend on the releases that a test has built', () => {
  const stock = SUBJECTS.find(({ name }) => name === 'stock')!
  const before = new Sources().hashesOf(stock, 'long')
  mkdirSync(join(root, 'build/releases'), { recursive: true })
  using release = mkdtempDisposableSync(join(root, 'build/releases/test-'))
  writeFileSync(join(release.path, 'program.ts'), "read('docs/explanation/architecture.md')\n")
  assert.deepEqual(new Sources().hashesOf(stock, 'long'), before)
})

test('each file that differs in the long form is used by a long form', () => {
  const references = new References()
  const sources = new Sources()
  const reached = SUBJECTS.filter(({ long }) => long).flatMap((subject) => {
    const steps = stepsOf(subject, 'long')
    // The hash has all files beside the tests, so it says too little about those of vitest.
    const programs = steps.some(({ args }) => !args.some((arg) => arg.endsWith('.spec.ts')))
    const specs = steps.flatMap(({ args }) => args.filter((arg) => arg.endsWith('.spec.ts')))
    return [
      ...references.usedBy(specs).files,
      ...(programs ? sources.inputsOf(subject, 'long').all : []),
    ]
  })
  const differing = run('git', 'grep', '-lE', '/long-form|MYCELIUM_LONG_TESTS', '--', '*.ts')
  assert.deepEqual(new Set(differing.match(/.+/g)).difference(new Set(reached)), new Set())
})

test('each package that has system tests has a smoke test', () => {
  const system = globSync('{packages,components}/*/test/**/*.node.spec.ts', { cwd: root })
  assert.deepEqual(new Set(matchingFiles(SMOKE).map(packageOf)), new Set(system.map(packageOf)))
})

test('a listed file that does not exist is an error', () => {
  assert.throws(() => matchingFiles(['packages/ram/test/gone.spec.ts']), /ram\/test\/gone\.spec/)
})

test('npm test with a filter finds a file outside the quick projects', () => {
  const file = 'packages/disk/test/private-file.node.spec.ts'
  assert.ok(!SMOKE.includes(file))
  const said = run(process.execPath, 'scripts/ci/quick-tests.ts', file)
  assert.match(said, /^[1-9]\d* passed, 0 failed/m)
})
