/** Checks `npm run pack` as a user runs it; TAP. `check:tarball` tests the tarballs' contents. */
import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { globSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { root, runTool } from '../../test-support/system.ts'

const project = mkdtempSync(join(tmpdir(), 'pack-'))
after(() => {
  rmSync(project, { recursive: true })
})

function runPack(...args: readonly string[]) {
  const command = ['--prefix', root, 'run', '--silent', 'pack', '--', ...args]
  return spawnSync('npm', command, { cwd: project, encoding: 'utf8' })
}

test('the printed command installs a library with the packages that it needs', () => {
  const { status, stdout, stderr } = runPack('lease', '--out', "ann's tarballs")
  assert.equal(status, 0, stderr)
  assert.equal(globSync("ann's tarballs/*.tgz", { cwd: project }).length, 3)
  writeFileSync(join(project, 'package.json'), '{"private":true}\n')
  const options = { cwd: project, stdio: 'pipe' } as const
  execFileSync('sh', ['-c', `${stdout.trim()} --prefer-offline --no-audit --no-fund`], options)
  const installed = globSync('*', { cwd: join(project, 'node_modules/@mycelium') })
  assert.deepEqual(installed.sort(), ['disk', 'interface', 'lease'])
  execFileSync(process.execPath, ['--eval', "import('@mycelium/lease')"], options)
})

test('with the printed overrides, pnpm installs the tarballs without a registry', () => {
  const cwd = join(project, 'with-pnpm')
  const { status, stderr } = runPack('disk', '--out', join(cwd, 'vendor'))
  assert.equal(status, 0, stderr)
  writeFileSync(join(cwd, 'package.json'), '{"private":true}\n')
  writeFileSync(
    join(cwd, 'pnpm-workspace.yaml'),
    /^overrides:\n(?: .*\n)+/m.exec(stderr)?.[0] ?? '',
  )
  const tarballs = globSync('vendor/*.tgz', { cwd }).map((name) => `./${name}`)
  runTool('pnpm', ['add', '--offline', ...tarballs], cwd)
  execFileSync(process.execPath, ['--eval', "import('@mycelium/disk')"], { cwd, stdio: 'pipe' })
})

test('an unknown name is refused with the list of packages, and nothing is packed', () => {
  const { status, stdout, stderr } = runPack('@mycelium/raft', 'spore', '--out', 'refused')
  assert.deepEqual({ status, stdout }, { status: 2, stdout: '' })
  assert.match(stderr, /^pack: there is no package named "spore"; choose from: .*spores/m)
  assert.deepEqual(globSync('refused', { cwd: project }), [])
})

test('without a name it shows an example', () => {
  const { status, stderr } = runPack()
  assert.equal(status, 2)
  assert.match(stderr, /^pack: name at least one package, as in: /m)
})
