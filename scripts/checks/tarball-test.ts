/**
 * Packs the packages and uses them as a user would, on the oldest supported Node: the command, the
 * libraries' entry points, and all examples in READMEs and pages. Prints TAP.
 */
import assert from 'node:assert/strict'
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import {
  existsSync,
  globSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { build } from 'esbuild'
import { packagePath } from '../../test-support/package-paths.ts'
import { published } from '../../test-support/published/tarballs.ts'
import { Installed, installNode } from '../../test-support/published/installed.ts'
import { type Program, readReadmes, readSessions } from './readmes.ts'
import { root } from '../../test-support/system.ts'
import { typeErrorsBelow } from './user-types.ts'

/** The number of programs that run at once. They mostly wait. */
const PROGRAMS_MAX = 2
/**
 * The libraries that new users start with. The first program of each README must fit on a screen.
 */
const BEGUN_WITH = [
  'consensus',
  'endpoints',
  'fabric',
  'raft',
  'ram',
  'rhizomorph',
  'spores',
  'tasks',
]
const FIRST_LINES_MAX = 30
/**
 * The time limit of a shell session: a dozen commands, at a lower priority than concurrent tests.
 */
const SESSION_TIMEOUT_MS = 180_000

const installed = new Installed()
const { folder, modules, env } = installed
const mycelium = join(modules, '.bin/mycelium')
const run = (command: string, args: readonly string[]): string =>
  execFileSync(command, args, { cwd: folder, env, encoding: 'utf8', stdio: ['ignore', 'pipe', 2] })

const readmes = readReadmes()
const sessions = readSessions()
const faces = published.flatMap(({ name, exports }) =>
  Object.keys(exports)
    .filter((face) => !face.endsWith('.json'))
    .map((face) => `${name}${face.slice(1)}`),
)
const importFaces: Program = {
  name: 'import-faces',
  code: `const faces = [${faces.map((face) => `await import('${face}')`).join(', ')}]
const counts = faces.map((face) => Object.keys(face).length)
if (counts.includes(0)) throw new Error(\`one exports nothing: \${counts.join()}\`)`,
}
const broken = 'packages/endpoints/test/programs/broken-answer.ts'
/** Test programs from no README, for bugs that appear only in the installed packages. */
const own = {
  name: 'own',
  installs: published.map(({ name }) => name),
  programs: [
    importFaces,
    { name: 'broken-answer', code: readFileSync(join(root, broken), 'utf8') },
  ],
}

/** Returns a program's path. Each has its own directory, and the file name that READMEs suggest. */
const fileOf = (readme: string, program: Program): string =>
  join(installed.programs, readme, program.name, 'program.mts')
let typeErrors: readonly string[] = []

before(() => {
  const named = new Set(readmes.flatMap(({ installs }) => installs))
  installed.install([...named].filter((name) => !name.startsWith('@mycelium/')))
  for (const { name, installs, programs } of [own, ...readmes]) {
    installed.link(installs, join(installed.programs, name))
    for (const program of programs) {
      mkdirSync(join(installed.programs, name, program.name))
      writeFileSync(fileOf(name, program), program.code)
    }
  }
  typeErrors = typeErrorsBelow(installed.programs)
})
after(() => installed.remove())

describe('mycelium', () => {
  test('--version is the version of the package', () => {
    const version = published.find(({ name }) => name === '@mycelium/node')?.version
    assert.equal(run(mycelium, ['--version']), `${version}\n`)
  })

  test('doctor reports, whatever this machine is good for', () => {
    const options = { env, encoding: 'utf8' } as const
    const { status, stdout } = spawnSync(mycelium, ['doctor', '-o', 'json'], options)
    assert.ok(status === 0 || status === 3, `exit code ${status}`)
    assert.equal(typeof JSON.parse(stdout.trim().split('\n').at(-1) ?? ''), 'object')
  })

  test('up --dev is a ready network of one node; size and start are told', async (t) => {
    const startedAt = performance.now()
    const stdio = ['ignore', 'pipe', 'pipe'] as const
    const node = spawn(mycelium, ['up', '--dev'], { cwd: folder, env, stdio: [...stdio] })
    try {
      let log = ''
      node.stderr.on('data', (chunk: Buffer) => (log += chunk.toString()))
      const ended = once(node, 'exit')
      const [line] = (await Promise.race([
        once(node.stdout, 'data'),
        ended.then(() => Promise.reject(new Error(log))),
      ])) as [Buffer]
      const data = /--data-dir (\S+)\n$/.exec(line.toString())?.[1] ?? ''
      const status = ['status', '--wait', '--timeout', '60', '--data-dir', data, '-o', 'json']
      const { isReady, networkName } = JSON.parse(run(mycelium, status)) as Record<string, unknown>
      assert.deepEqual({ isReady, networkName }, { isReady: true, networkName: 'dev' })
      const readyMs = Math.round(performance.now() - startedAt)
      node.kill('SIGTERM')
      assert.deepEqual(await ended, [0, null])
      assert.equal(existsSync(data), false)
      const alone = mebibytesIn(join(modules, '@mycelium/node'))
      t.diagnostic(
        `installed: @mycelium/node ${alone} MiB; all with theirs ${mebibytesIn(modules)}`,
      )
      t.diagnostic(`from the command to a ready network, asked for by a second one: ${readyMs} ms`)
    } finally {
      node.kill('SIGKILL')
    }
  })
})

/** Returns the total size of the files below a directory, in MiB. */
function mebibytesIn(path: string): string {
  const files = globSync('**', { cwd: path }).map((name) => lstatSync(join(path, name)))
  const bytes = files.reduce((sum, file) => (file.isFile() ? sum + file.size : sum), 0)
  return (bytes / 2 ** 20).toFixed(1)
}

test('the guard is packed as a program', () => {
  const guards = globSync(`@mycelium/*/prebuilds/linux-${process.arch}/mycelium-guard`, {
    cwd: modules,
  })
  assert.ok(guards.length > 0, 'no guard in the packages')
  const { error } = spawnSync(join(modules, guards[0] ?? ''), ['--help'])
  assert.equal(error, undefined)
})

test('each package is installed with its changelog', () => {
  const without = published.filter(({ name }) => !existsSync(join(modules, name, 'CHANGELOG.md')))
  assert.deepEqual(without, [])
})

test('declarations have no error, whatever strictness', () => {
  assert.deepEqual(
    typeErrors.filter((error) => error.includes('node_modules/')),
    [],
  )
})

test('bundled with those external that the docs name, every face can be imported', async () => {
  const [, section = ''] = readFileSync(join(root, 'docs/reference/libraries.md'), 'utf8').split(
    '## Bundlers',
  )
  const external: string[] = section.match(/@mycelium\/\w+/g) ?? []
  const withFiles = globSync('@mycelium/!(node)/prebuilds', { cwd: modules }).map(dirname)
  assert.deepEqual(
    withFiles.filter((name) => !external.includes(name)),
    [],
  )
  const cwd = join(installed.programs, own.name)
  const outfile = join(cwd, 'bundled.mjs')
  const stdin = { contents: importFaces.code, resolveDir: cwd }
  await build({ stdin, outfile, external, bundle: true, format: 'esm', platform: 'node' })
  await installed.run(installed.node, [outfile], { cwd })
})

test('on Node 24, the import of every face names the version that it needs', async () => {
  const needed = published[0]?.engines.node.slice('>='.length)
  const message = `the @mycelium libraries need Node ${needed} or newer, this is 24.0.0`
  // That entry is a part of the node, and imports none of our libraries.
  const checked = faces.filter((face) => face !== '@mycelium/traces')
  const code = `import assert from 'node:assert'
for (const face of ${JSON.stringify(checked)}) {
  await assert.rejects(import(face), { message: '${message}' }, face)
}`
  const node = installNode('24.0.0', join(folder, 'node-24'))
  const cwd = join(installed.programs, own.name)
  await installed.run(node, ['--input-type=module', '--eval', code], { cwd })
})

test('require() loads every face, on the oldest Node and on the pinned one', async () => {
  const code = `for (const face of ${JSON.stringify(faces)}) require(face)`
  const cwd = join(installed.programs, own.name)
  for (const node of [installed.node, process.execPath]) {
    await installed.run(node, ['--input-type=commonjs', '--eval', code], { cwd })
  }
})

for (const name of BEGUN_WITH) {
  test(`README of ${name} begins with a program of at most ${FIRST_LINES_MAX} lines`, () => {
    const first = readmes.find((readme) => readme.name === name)?.programs[0]
    assert.ok(first, 'it shows none')
    const lines = first.code.trimEnd().split('\n')
    assert.ok(lines.length <= FIRST_LINES_MAX, `it has ${lines.length}`)
  })
}

/** Checks a program's types and then runs it. Type errors come first, because they explain more. */
async function check(readme: string, program: Program): Promise<void> {
  const file = fileOf(readme, program)
  const name = relative(installed.programs, file)
  assert.deepEqual(
    typeErrors.filter((error) => error.startsWith(name)),
    [],
  )
  // That example first starts a Ceph cluster.
  const limit = readme === 'ceph' && { timeoutMs: 600_000 }
  await installed.run(installed.node, [file], { cwd: dirname(file), ...limit })
}

describe(
  'programs, strict and with what is installed for them',
  { concurrency: PROGRAMS_MAX },
  () => {
    for (const program of own.programs) test(program.name, () => check(own.name, program))
    for (const { name, programs, differing } of readmes) {
      test(`README of ${name} shows one, and all examples word for word`, () => {
        assert.ok(
          programs.length > 0 || sessions.has(packagePath(`${name}/README.md`)),
          'it shows none',
        )
        assert.deepEqual(differing, [])
      })
      for (const program of programs) {
        test(`README of ${name}: ${program.name}`, () => check(name, program))
      }
    }
    test('the pages that a new user follows are sessions', () => {
      for (const page of ['tutorials/first-network', 'reference/shared-state'])
        assert.ok(sessions.has(`docs/${page}.md`), page)
    })
    for (const [file, session] of sessions) {
      test(`the session of ${file}`, async () => {
        const cwd = mkdtempSync(join(folder, 'home-'))
        const own = { HOME: cwd, MYCELIUM_CONFIG_DIR: join(cwd, 'etc') }
        await installed.run('sh', ['-eux', '-c', session], {
          cwd,
          env: own,
          timeoutMs: SESSION_TIMEOUT_MS,
        })
      })
    }
  },
)
