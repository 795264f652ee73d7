/**
 * Builds the arm64 prebuilds, and runs the C++ core's tests and the addon suites
 * (`packages/NAME/test/*.arm64.ts`, in Node for arm64) and the slot of a release under user-mode
 * emulation. Prints TAP. The emulator has no userfaultfd, so the tests of the tiers `async` and
 * `sync` are skipped.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { globSync } from 'node:fs'
import { join } from 'node:path'
import { buildNativeTests } from '../../test-support/native-build.ts'
import { missingTools, root } from '../../test-support/system.ts'
import { nodeFolderFor } from '../package/targets.ts'

const emulator = 'qemu-aarch64-static'
const libraries = ['-L', '/usr/aarch64-linux-gnu']
const prefix = 'aarch64-linux-gnu-'
const missing =
  process.arch === 'arm64'
    ? 'this machine is arm64: the other checks cover it'
    : missingTools([emulator, `${prefix}g++`], 'qemu-user-static g++-aarch64-linux-gnu')
if (missing === undefined) await test()
else console.log(`1..0 # SKIP ${missing}`)

async function test(): Promise<void> {
  execFileSync(process.execPath, ['scripts/build/prebuild.ts', 'arm64'], {
    cwd: root,
    stdio: ['ignore', 2, 2],
  })
  emulate([await buildNativeTests({ name: 'native-test-arm64', prefix, flags: ['-O1'] })])
  const node = join(nodeFolderFor('arm64'), 'bin/node')
  // The emulator cannot start child processes, which rules out test isolation and vitest's forks.
  emulate([
    node,
    '--conditions=@mycelium/source',
    '--test',
    '--test-isolation=none',
    '--test-reporter=tap',
    ...globSync('packages/*/test/*.arm64.ts', { cwd: root }),
  ])
  run(process.execPath, [
    '--conditions=@mycelium/source',
    '--test-reporter=tap',
    'scripts/checks/arm64-slot-test.ts',
    ...[node, emulator, ...libraries],
  ])
}

function emulate(command: readonly string[]): void {
  run(emulator, [...libraries, ...command])
}

function run(program: string, args: readonly string[]): void {
  const { status } = spawnSync(program, args, {
    cwd: root,
    stdio: 'inherit',
    env: { ...process.env, TEST_ROUNDS_DIVISOR: '10' }, // Emulation is ten times slower.
  })
  if (status !== 0) process.exitCode = 1
}
