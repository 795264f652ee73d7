/** Upgrades one daemon to real releases of this build. Each test builds on the one before. */
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { IS_LONG_FORM } from '@mycelium/test-support/long-form'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { stageRelease } from '../../components/management/src/releases/stage.ts'
import { version } from '../../packages/node/src/version.ts'
import { BUNDLE } from '../../packages/node/test/bundle.ts'
import { must, mycelium, type Outcome, Place } from '../../packages/node/test/commands-kit.ts'

const PATIENCE = { timeout: 120_000, interval: 250 }
const TEST_MS_MAX = 400_000
const QUICKLY = '--accept majority --hold-seconds 1'

let place: Place
let daemon: ChildProcess
let log = ''

const EXIT_CONFLICT = 4

const at = (): string[] => ['--data-dir', place.path('node'), '--config-dir', place.path('etc')]
const on = (line: string): Promise<Outcome> => mycelium(...line.split(' '), ...at())
const said = (line: string): Promise<string> => must(...line.split(' '), ...at())
const eventually = (check: () => unknown): Promise<unknown> => vi.waitFor(check, PATIENCE)
const environment = () => ({ ...process.env, XDG_CACHE_HOME: place.path('cache') })
/** Returns the script that the daemon's process runs now. */
const script = () => readFileSync(`/proc/${daemon.pid}/cmdline`, 'utf8').split('\0')[1] ?? ''
const installed = (...args: string[]) =>
  promisify(execFile)(process.execPath, [BUNDLE, ...args, ...at()], { env: environment() })

function spawnDaemon(): void {
  const flags = ['--listen', '/ip4/127.0.0.1/tcp/0', '--no-vms', '--node-name', 'ash']
  daemon = spawn(process.execPath, [BUNDLE, ...at(), 'up', ...flags], {
    stdio: ['ignore', 'ignore', 'pipe'],
    env: environment(),
  })
  daemon.stderr?.setEncoding('utf8').on('data', (text: string) => (log += text))
}

async function start(): Promise<void> {
  spawnDaemon()
  await eventually(() => said('status --wait'))
}

async function end(signal: NodeJS.Signals): Promise<void> {
  if (daemon.kill(signal)) await once(daemon, 'exit')
}

/** Packs this build, with a statement that runs first in the process of a try. */
async function pack(as: string, inTry = ''): Promise<string> {
  const [from, file] = [place.path(as), place.path(`${as}.tar`)]
  await stageRelease(from, { from: join(BUNDLE, '../..'), version: as, nodes: [] })
  const bin = readFileSync(BUNDLE, 'utf8').replace(/^#!.*/, '')
  writeFileSync(join(from, 'dist/bin.js'), `if (process.argv.includes('try')) {${inTry}}\n${bin}`)
  await must('release', 'pack', file, '--key', place.path('key'), '--from', from)
  return file
}

async function expectUndone(line: string, why: string): Promise<void> {
  const before = script()
  expect((await on(`upgrade ${line} ${QUICKLY}`)).stderr).toContain(`it failed on ash: ${why}`)
  expect(script()).toBe(before)
  await said('status --wait')
}

beforeAll(async () => {
  place = new Place()
  await said(`release trust ${(await must('release', 'key', place.path('key'))).trim()}`)
  await said('init --name garden')
  await start()
  await said('kv put kept yes')
}, TEST_MS_MAX)

afterAll(async () => {
  await end('SIGTERM')
  await place[Symbol.asyncDispose]()
}, TEST_MS_MAX)

describe('mycelium upgrade', { timeout: TEST_MS_MAX }, () => {
  it('undoes a release that crashes', async () => {
    await expectUndone(await pack('90.0.0', 'process.exit(7)'), 'its daemon crashed (exit code 7)')
  })

  it('replaces the process of the daemon with a good release, with the same options', async () => {
    const output = await said(`upgrade ${await pack('90.0.1')} ${QUICKLY} --try-seconds 120`)
    expect(output).toContain('1 of 1 nodes have 90.0.1')
    expect(script()).toContain(place.path('node/releases'))
    expect(await said('config show --effective')).toMatch(/^vms +false +--no-vms$/m)
    expect(await said('kv get kept')).toBe('yes\n')
  })

  it('starts the slot from the installed program, and gives commands a verified copy', async () => {
    await end('SIGKILL')
    await start()
    expect(script()).toContain(place.path('node/releases'))
    expect((await installed('--version')).stdout).toBe('90.0.1\n')
    expect((await installed('install', '--systemd', '--print')).stdout).toContain(` ${BUNDLE} up`)
    appendFileSync(script(), 'console.log("changed")')
    expect((await installed('--version')).stdout).toBe('90.0.1\n')
    rmSync(place.path('cache'), { recursive: true })
    const { stdout, stderr } = await installed('--version')
    expect(stdout).toBe(`${version()}\n`)
    expect(stderr).toContain('instead of 90.0.1: its file dist/bin.js differs from the manifest')
  })

  // These repeat the paths above with other faults.
  if (!IS_LONG_FORM) return

  it('does not start a damaged slot, and takes the release again', async () => {
    await end('SIGTERM')
    await start()
    expect(script()).toBe(BUNDLE)
    await said(`upgrade ${place.path('90.0.1.tar')}`)
    expect(script()).toContain(place.path('node/releases'))
  })

  it('returns to the installed program', async () => {
    expect(await said('upgrade undo')).toContain('1 of 1 nodes run their installed program')
    expect(script()).toBe(BUNDLE)
    expect((await installed('--version')).stdout).toBe(`${version()}\n`)
  })

  it('undoes a release that hangs, and one that throws later', async () => {
    const hanging = await pack('90.0.2', 'for (;;);')
    await expectUndone(`${hanging} --try-seconds 5`, 'after 5 s, its daemon did not respond')
    const late = await pack(
      '90.0.3',
      `const { send } = process
      process.send = (...all) => {
        setImmediate(() => { throw new Error('late') })
        send.apply(process, all)
      }`,
    )
    await expectUndone(late, 'its daemon crashed: late')
  })

  it('does not repeat a try during which the daemon was killed', async () => {
    log = ''
    await said(`upgrade ${await pack('90.0.4')} --accept majority --no-wait`)
    await eventually(() => expect(log).toContain('node restarts to try a release'))
    await end('SIGKILL')
    spawnDaemon()
    await eventually(async () => {
      // Like systemd, this starts it again if the child process still had the data directory.
      if (daemon.exitCode === EXIT_CONFLICT) spawnDaemon()
      expect((await on('status')).stdout, log).toContain('stopped during the try')
    })
    expect(script()).toBe(BUNDLE)
  })
})
