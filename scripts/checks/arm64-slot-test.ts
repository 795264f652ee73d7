/**
 * usage: arm64-slot-test.ts NODE EMULATOR [OPTION...]
 *
 * Packs the build as one release for both architectures, with NODE as its Node for arm64, and runs
 * its slot under user-mode emulation. `arm64-test.ts` starts this once it has built the prebuilds.
 */
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { createReadStream, globSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { readArchive, unpack } from '../../packages/component/src/signed.ts'
import { nodeFileOf } from '../../components/management/src/releases/programs.ts'
import { IS_LONG_FORM } from '../../test-support/long-form.ts'
import { root } from '../../test-support/system.ts'

const VERSION = '99.0.0'
/** The time limit of a command. It only serves to end a hang. */
const TIMEOUT_MS = 600_000

const [node = '', emulator = '', ...emulatorOptions] = process.argv.slice(2)
const scratch = mkdtempSync(join(tmpdir(), 'arm64-slot-'))
const slot = join(scratch, 'slot')
const script = join(slot, 'dist/bin.js')
const emulatedNode = [...emulatorOptions, join(slot, nodeFileOf('arm64'))]
const options = {
  cwd: scratch,
  env: { ...process.env, MYCELIUM_DATA_DIR: join(scratch, 'data'), MYCELIUM_CONFIG_DIR: scratch },
  timeout: TIMEOUT_MS,
}

function run(program: string, args: readonly string[]): string {
  return execFileSync(program, args, { ...options, encoding: 'utf8', stdio: 'pipe' }).trim()
}
const native = (...args: readonly string[]): string =>
  run(process.execPath, [join(root, 'packages/node/dist/bin.js'), ...args])
const emulated = (...args: readonly string[]): string => run(emulator, [...emulatedNode, ...args])

before(async () => {
  native('release', 'key', 'key')
  native('release', 'pack', 'file', '--key', 'key', '--as', VERSION, '--node', `arm64=${node}`)
  await using archive = await readArchive(createReadStream(join(scratch, 'file')))
  await unpack(archive, slot)
})
after(() => rmSync(scratch, { recursive: true }))

test('a release has the same prebuilds for both architectures', () => {
  const prebuildsOf = (arch: string): string[] => readdirSync(join(slot, 'prebuilds', arch))
  assert.deepEqual(prebuildsOf('linux-arm64'), prebuildsOf('linux-x64'))
})

test('its slot passes on arm64 the checks that precede a try', () => {
  assert.equal(emulated(script, '--version'), VERSION)
  emulated(script, 'config', 'validate')
})

test('its own Node loads its addons', () => {
  const addons = globSync(join(slot, 'prebuilds/linux-arm64/*.node'))
  assert.notEqual(addons.length, 0)
  const load = 'for (const path of process.argv.slice(1)) require(path); process.arch'
  assert.equal(emulated('--print', load, ...addons), 'arm64')
})

// The start of an emulated daemon takes as long as all other tests together.
if (IS_LONG_FORM) test('its daemon runs on arm64, with data from x86-64', runDaemon)

async function runDaemon(): Promise<void> {
  native('init', '--name', 'garden')
  const up = [script, 'up', '--listen', '/ip4/127.0.0.1/tcp/0', '--no-vms']
  const daemon = spawn(emulator, [...emulatedNode, ...up], { ...options, stdio: ['ignore', 2, 2] })
  const exited = once(daemon, 'exit')
  try {
    const status = native('status', '--wait', '--timeout', `${TIMEOUT_MS / 1_000}`, '-o', 'json')
    assert.partialDeepStrictEqual(JSON.parse(status), { version: VERSION })
    native('kv', 'put', 'greeting', 'hello')
    assert.equal(native('kv', 'get', 'greeting'), 'hello')
  } finally {
    daemon.kill()
  }
  assert.deepEqual(await exited, [0, null])
}
