/**
 * Builds the package of this machine, and lets dpkg install, remove and purge it in a directory
 * that stands in for the root. Prints TAP. The long form also runs lintian, and the package for
 * arm64 in an emulator. Only the tests on stock machines have a running systemd.
 */
import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { after, before, test } from 'node:test'
import { KUBERNETES_DROP_IN_PATH } from '../../packages/component/src/machine/paths.ts'
import { NEEDRESTART_FILE, renderUnit } from '../../components/setup/src/core/systemd-unit.ts'
import { IS_LONG_FORM } from '../../test-support/long-form.ts'
import { missingTools, root } from '../../test-support/system.ts'

const VERSION = '99.0.0-rc.1'
const UNIT = '/etc/systemd/system/mycelium.service'
const ENABLED = '/etc/systemd/system/multi-user.target.wants/mycelium.service'
const COMMAND = ['--conditions=@mycelium/source', join(root, 'scripts/package.ts')]

const scratch = mkdtempSync(join(tmpdir(), 'package-'))
const machine = join(scratch, 'root')
let [deb, archive] = ['', '']

const run = (program: string, ...args: readonly string[]): string =>
  execFileSync(program, args, { encoding: 'utf8', stdio: 'pipe' }).trim()
const build = (...args: readonly string[]): string[] =>
  run(process.execPath, ...COMMAND, '--version', VERSION, '--out', scratch, ...args).split('\n')
const has = (path: string): boolean =>
  existsSync(join(machine, dirname(path))) &&
  readdirSync(join(machine, dirname(path))).some((name) => join(dirname(path), name) === path)

function put(path: string, text = ''): void {
  mkdirSync(join(machine, dirname(path)), { recursive: true })
  writeFileSync(join(machine, path), text)
}

function dpkg(...args: readonly string[]): string {
  const forced = '--force-depends,not-root,script-chrootless,unsafe-io,bad-path'
  return run('dpkg', `--root=${machine}`, `--log=${scratch}/log`, forced, ...args)
}

before(() => {
  ;[deb = '', archive = ''] = build()
})
after(() => rmSync(scratch, { recursive: true }))

test('a wrong architecture or version is refused', () => {
  for (const option of ['--arch=x64', '--version=1.4']) {
    const { status, stderr } = spawnSync(process.execPath, [...COMMAND, option])
    assert.equal(status, 2)
    assert.match(stderr.toString(), /^package: --\w+ must be .*, got (x64|1\.4)\n$/)
  }
})

test('the package brings QEMU and passt, and a prerelease is older than its release', () => {
  assert.match(deb, /\/mycelium_99\.0\.0~rc\.1_(amd64|arm64)\.deb$/)
  const field = (name: string): string => run('dpkg-deb', '--field', deb, name)
  assert.match(field('Depends'), /qemu-system-(x86|arm) \(>= 1:7\.2\) \| [^,]+, passt/)
  run('dpkg', '--compare-versions', field('Version'), 'lt', '99.0.0')
})

test("Proxmox's own QEMU is enough for the package", () => {
  const [qemu = ''] = /qemu-system[^,]+/.exec(run('dpkg-deb', '--field', deb, 'Depends')) ?? []
  const status = join(scratch, 'proxmox-status')
  const fields = {
    Package: 'pve-qemu-kvm',
    Status: 'install ok installed',
    Architecture: run('dpkg', '--print-architecture'),
    Version: '11.0.0-2',
    Provides: 'qemu-system-x86, qemu-system-arm',
    Conflicts: 'qemu-system-x86, qemu-system-arm',
  }
  const lines = Object.entries(fields).map(([name, value]) => `${name}: ${value}\n`)
  writeFileSync(status, lines.join(''))
  const folders = [`State::status=${status}`, `State::lists=${scratch}`, `Cache=${scratch}`]
  const options = folders.flatMap((folder) => ['--option', `Dir::${folder}`])
  assert.doesNotMatch(run('apt-get', '--simulate', ...options, 'satisfy', qemu), /^Remv /m)
})

test('the plain archive runs anywhere with its own Node, and has its version', () => {
  run('tar', '--extract', `--file=${archive}`, `--directory=${scratch}`)
  const command = join(scratch, 'mycelium/bin/myc')
  assert.equal(run(command, '--version'), VERSION)
  const unit = run(command, 'install', '--systemd', '--print', '--data-dir', join(scratch, 'data'))
  assert.match(unit, /^ExecStart=\S+\/mycelium\/bin\/node \S+\/mycelium\/dist\/bin\.js up/m)
})

const skip = missingTools(['systemctl'], 'systemd') ?? false
test(
  'removal disables the unit until the next installation; a purge keeps the data',
  { skip },
  () => {
    put('/var/lib/dpkg/status')
    assert.match(dpkg('--install', deb), /sudo mycelium up/)
    assert.equal(run(join(machine, 'usr/bin/mycelium'), '--version'), VERSION)
    const command = ['/usr/lib/mycelium/bin/node', '/usr/lib/mycelium/dist/bin.js', 'up']
    put(UNIT, renderUnit({ command, dataFolder: '/var/lib/mycelium', needs: [], uid: 0 }))
    run('systemctl', `--root=${machine}`, 'enable', 'mycelium')
    const kept = ['/var/lib/mycelium/key', '/etc/mycelium/config.yaml', `${UNIT}.d/override.conf`]
    const purged = [KUBERNETES_DROP_IN_PATH, `${UNIT}.d/writable-0.conf`, '/var/cache/mycelium/a']
    for (const path of [...kept, ...purged]) put(path)

    dpkg('--remove', 'mycelium')
    assert.deepEqual([UNIT, ENABLED, '/usr/lib/mycelium'].filter(has), [UNIT])
    dpkg('--install', deb)
    assert.ok(has(ENABLED) && has(NEEDRESTART_FILE.path))
    assert.match(dpkg('--purge', 'mycelium'), /\/var\/lib\/mycelium is kept/)
    assert.deepEqual([...kept, ...purged, UNIT, ENABLED, NEEDRESTART_FILE.path].filter(has), kept)
  },
)

if (IS_LONG_FORM) {
  const lintian = (file: string): void =>
    void run('lintian', '--allow-root', '--fail-on', 'error,warning', file)
  const lacksLintian = missingTools(['lintian'], 'lintian') ?? false
  test('lintian finds nothing', { skip: lacksLintian }, () => lintian(deb))

  const tools = ['qemu-aarch64-static', 'aarch64-linux-gnu-g++']
  const lacksArm = missingTools(tools, 'qemu-user-static g++-aarch64-linux-gnu') ?? lacksLintian
  test('the package for arm64 runs, and loads its addons', { skip: lacksArm }, () => {
    const [foreign = ''] = build('--arch', 'arm64')
    run('dpkg-deb', '--extract', foreign, join(scratch, 'arm64'))
    const folder = join(scratch, 'arm64/usr/lib/mycelium')
    const node = (...args: readonly string[]): string =>
      run('qemu-aarch64-static', '-L', '/usr/aarch64-linux-gnu', join(folder, 'bin/node'), ...args)
    assert.equal(node(join(folder, 'dist/bin.js'), '--version'), VERSION)
    const load = 'fs.globSync(process.argv[1]).map((path) => require(path)).length'
    assert.notEqual(node('--print', load, join(folder, 'prebuilds/*/*.node')), '0')
    lintian(foreign)
  })
}
