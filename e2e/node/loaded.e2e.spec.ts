/**
 * Checks that unused modules are not loaded (ADR 0028). To fix a failure, change the offending
 * `import` to `import()`.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { BUNDLE } from '../../packages/node/test/bundle.ts'
import { must, Place } from '../../packages/node/test/commands-kit.ts'
import type { Loaded } from './programs/loaded.ts'

const RECORDER = new URL('programs/loaded.ts', import.meta.url).href

const NEVER = [
  /^NativeModule (internal\/deps\/undici|http2$|https$)/,
  /node_modules\/(yaml|ws|@noble\/curves|@peculiar|@opentelemetry|nodemailer)\//,
  /\/(gateway|nbd|volume)\/src\//,
  /\/(tasks|endpoints|processes)\/src\/(?!component\/|constants|errors)/,
  /\/ceph\/src\/(?!component\/(cli|commands|component|index)\.|constants|core\/cluster)/,
  /\/compose\/src\/core\/(restarts|project-health|serial|shares|read\/(?!survival)|updates\/guard)/,
  /\/images\/src\/(guest|import|store)\//,
  /\/ram\/src\/core\//,
  /\/vms\/src\/component\/(running|host\/)/,
  /\/lan\/src\/component\/lan\/(?!cli|commands|component)/,
  /\/lan\/src\/core\/(?!ipv4|networked-vm|plan-vm-network)/,
]
const NOT_IN_A_COMMAND = [
  /^NativeModule (tls|crypto|zlib)$/,
  /node_modules\/(?!\.pnpm|zod|commander)/,
  /\/(fabric|identity|raft|ram|endophyte)\/src\//,
]
/** The limits on loaded minified code, which are a little above the actual sizes. */
const COMMAND_BYTES_MAX = 530_000
const DAEMON_BYTES_MAX = 1_875_000
/** See `SLICE_BYTES` of scripts/build/bundle.ts. */
const PART_BYTES_MAX = 300_000

function expectLean({ names, parts }: Loaded, unwanted: readonly RegExp[], bytesMax: number): void {
  const sizes = parts.map(({ bytes }) => bytes)
  expect(names).toContainEqual(expect.stringContaining('node_modules/commander/'))
  expect(names.filter((name) => unwanted.some((pattern) => pattern.test(name)))).toEqual([])
  expect(sizes.reduce((sum, size) => sum + size)).toBeLessThan(bytesMax)
  expect(Math.max(...sizes)).toBeLessThan(PART_BYTES_MAX)
}

it('a command and an idle daemon load only what they use', async () => {
  const place = new Place()
  onTestFinished(() => place[Symbol.asyncDispose]())
  const at = ['--data-dir', place.path('n'), '--config-dir', place.path('n')]
  const start = (command: string, ...more: string[]) => {
    // An empty PATH hides QEMU, because the modules loaded to probe it depend on the machine.
    const env = { PATH: '', NODE_V8_COVERAGE: '', LOADED: place.path(`${command}.json`) }
    const args = ['--import', RECORDER, BUNDLE, command, ...more, ...at]
    const child = spawn(process.execPath, args, { stdio: 'ignore', env })
    const exited = once(child, 'exit')
    onTestFinished(async () => {
      child.kill('SIGKILL')
      await exited
    })
    const loaded = async (): Promise<Loaded> => {
      expect(await exited).toEqual([0, null])
      return JSON.parse(readFileSync(env.LOADED, 'utf8')) as Loaded
    }
    return { child, loaded }
  }
  await must('init', '--name', 'garden', ...at)
  const daemon = start('up', '--listen', '/ip4/127.0.0.1/tcp/0')
  await must('status', '--wait', ...at)

  const command = await start('status').loaded()
  expectLean(command, [...NEVER, ...NOT_IN_A_COMMAND], COMMAND_BYTES_MAX)
  expect(command.parts.filter(({ hadBytecode }) => !hadBytecode)).toEqual([])
  daemon.child.kill('SIGTERM')
  const idle = await daemon.loaded()
  expectLean(idle, NEVER, DAEMON_BYTES_MAX)
  // On a slow machine the daemon may count as busy, and compile its last parts from source.
  const cachedParts = idle.parts.filter(({ hadBytecode }) => hadBytecode)
  expect(cachedParts.length).toBeGreaterThan(command.parts.length)

  // VMs need the volumes component, but not its engine.
  const withVms = start('up', '--listen', '/ip4/127.0.0.1/tcp/0')
  await must('status', '--wait', ...at)
  await must('vm', 'list', ...at)
  withVms.child.kill('SIGTERM')
  const { names } = await withVms.loaded()
  expect(names).toContainEqual(expect.stringContaining('/vms/src/component/running'))
  expect(names).not.toContainEqual(expect.stringMatching(/embedded-engine|\/core\/owner/))
})

it('the bundle contains no path from the build machine', () => {
  const pack = readFileSync(join(BUNDLE, '../cli.js'))
  const bytecode = (pack.toString().match(/(?<=^\/\/).+/gm) ?? []).map((text) =>
    Buffer.from(text, 'base64'),
  )
  expect(bytecode).not.toEqual([])
  expect(Buffer.concat([pack, ...bytecode]).includes(join(BUNDLE, '../..'))).toBe(false)
})
