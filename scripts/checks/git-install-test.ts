/**
 * Installs the command `mycelium` from git as a user with only Node and npm would. It installs the
 * committed state by its file:// URL into a separate directory. Prints TAP.
 */
import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { after, before, test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { root } from '../../test-support/system.ts'

/**
 * The time limit of the installation. It is far above the minute of CPU time that a full build
 * takes.
 */
const INSTALL_TIMEOUT_MS = 10 * 60_000

const isGit = existsSync(join(root, '.git'))
const skip = isGit ? false : 'this copy of the project is no git repository'
const folder = mkdtempSync(join(tmpdir(), 'git-install-'))
const command = join(folder, 'node_modules/.bin/mycelium')
const source = `git+${pathToFileURL(root).href}`

/** The PATH without the checkout's tools, so that the machine's own Node is used. */
const PATH = (process.env['PATH'] ?? '')
  .split(delimiter)
  .filter((path) => !path.includes('node_modules'))
  .join(delimiter)
// `npx --package` sets `npm_config_package` for every process that it starts.
const env = { ...process.env, PATH, npm_config_package: source }

before(() => {
  if (!isGit) return
  writeFileSync(join(folder, 'package.json'), '{"private":true}\n')
  execFileSync('npm', ['install', '--prefer-offline', '--no-audit', '--no-fund', source], {
    cwd: folder,
    env,
    stdio: ['ignore', 2, 2],
    timeout: INSTALL_TIMEOUT_MS,
  })
})
after(() => {
  rmSync(folder, { recursive: true })
})

test('npm installs the command from git, which runs whatever Node there is', { skip }, () => {
  const manifest = readFileSync(join(root, 'packages/node/package.json'), 'utf8')
  const { version } = JSON.parse(manifest) as { readonly version: string }
  assert.equal(execFileSync(command, ['--version'], { env, encoding: 'utf8' }), `${version}\n`)
  const { status, stdout } = spawnSync(command, ['doctor', '-o', 'json'], { env, encoding: 'utf8' })
  assert.ok(status === 0 || status === 3, `exit code ${status}`)
  assert.equal(typeof JSON.parse(stdout.trim().split('\n').at(-1) ?? ''), 'object')
})

test('nothing that the command needs beside it is left out', { skip }, () => {
  const needed = `{guard,guest,prebuilds/linux-${process.arch}}/*`
  const filesIn = (path: string): readonly string[] =>
    globSync(needed, { cwd: join(path, 'packages/node') }).sort()
  assert.deepEqual(filesIn(join(folder, 'node_modules/mycelium')), filesIn(root))
})

test('the project that it is installed in gets nothing else', { skip }, () => {
  assert.deepEqual(globSync('node_modules/{*,.bin/*}', { cwd: folder }).sort(), [
    'node_modules/.bin/myc',
    'node_modules/.bin/mycelium',
    'node_modules/mycelium',
  ])
})
