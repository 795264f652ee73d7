/**
 * Builds the arm64 prebuilds, and runs the C++ core's tests and the addon suites
 * (`packages/NAME/test/*.arm64.ts`, in Node for arm64) and the slot of a release under user-mode
 * emulation. The long form runs only the slot, with its daemon. Prints TAP.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { globSync } from 'node:fs'
import { join } from 'node:path'
import { IS_LONG_FORM } from '../../test-support/long-form.ts'
import { buildNativeTests } from '../../test-support/native-build.ts'
import { missingTools, root } from '../../test-support/system.ts'
import { nodeFolderFor } from '../package/targets.ts'

const emulator = 'qemu-aarch64-static'
const libraries = ['-L', '/usr/aarch64-linux-gnu']
const prefix = 'aarch64-linux-gnu-'
/** Matches a case that was skipped because the emulator lacks a feature of the kernel. */
const NEEDS_KERNEL = /^ok \d+ - (.*) # SKIP .*(?:userfaultfd|ptrace|PTRACE_|mount namespace).*$/gm
const env = { ...process.env, TEST_ROUNDS_DIVISOR: '10' } // Emulation is ten times slower.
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
  const node = join(nodeFolderFor('arm64'), 'bin/node')
  if (!IS_LONG_FORM) {
    testCore(await buildNativeTests({ name: 'native-test-arm64', prefix, flags: ['-O1'] }))
    testAddons(node)
  }
  run(process.execPath, [
    '--conditions=@mycelium/source',
    '--test-reporter=tap',
    'scripts/checks/arm64-slot-test.ts',
    ...[node, emulator, ...libraries],
  ])
}

function testAddons(node: string): void {
  // The emulator cannot start child processes, which rules out test isolation and vitest's forks.
  run(emulator, [
    ...libraries,
    node,
    '--conditions=@mycelium/source',
    '--test',
    '--test-isolation=none',
    '--test-reporter=tap',
    ...globSync('{packages,components}/*/test/*.arm64.ts', { cwd: root }),
  ])
}

/**
 * Runs the core's tests. The cases that need a real arm64 kernel are left out of the report,
 * because they belong to `e2e/native/arm64-guest.ts`, which runs the same program.
 */
function testCore(program: string): void {
  const { status, stdout } = spawnSync(emulator, [...libraries, program], {
    stdio: ['ignore', 'pipe', 'inherit'],
    encoding: 'utf8',
    env,
  })
  const left = [...stdout.matchAll(NEEDS_KERNEL)].length
  const report = stdout
    .replaceAll(NEEDS_KERNEL, '# needs a real kernel: $1')
    .replace(/(?<=^1\.\.)\d+$/m, (planned) => String(Number(planned) - left))
  console.log(`${report}# say: ${left} cases are left to the long form of the subject native`)
  if (status !== 0) process.exitCode = 1
}

function run(program: string, args: readonly string[]): void {
  const { status } = spawnSync(program, args, { cwd: root, stdio: 'inherit', env })
  if (status !== 0) process.exitCode = 1
}
