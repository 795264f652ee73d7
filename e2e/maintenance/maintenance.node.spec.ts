/** Drains and reboots the nodes of one network. Each test builds on the one before. */
import { randomUUID } from 'node:crypto'
import fs, { chmodSync, existsSync, mkdirSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import {
  clientOf,
  EXIT_CONFLICT,
  EXIT_NOT_READY,
  EXIT_USAGE,
  rebootRequestIn,
} from '@mycelium/component'
import { pathsOf } from '@mycelium/component/cli'
import { STATE_COMMANDS } from '@mycelium/spores/component'
import { VOLUME_COMMANDS } from '@mycelium/storage/component'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import type { Daemon } from '../../packages/node/src/daemon/daemon.ts'
import {
  must,
  mycelium,
  type Outcome,
  Place,
  untilNamed,
} from '../../packages/node/test/commands-kit.ts'

const PATIENCE = { timeout: 90_000, interval: 100 }
const TEST_MS_MAX = 240_000

/** All nodes share one kernel, so the test says which boot the next daemon finds. */
const system = { bootId: '', needsReboot: false }

/** `vi.mock` would not reach the modules that an earlier file has loaded into this worker. */
function fakeSystemFiles(): void {
  const real = { ...fs }
  vi.spyOn(fs, 'readFileSync').mockImplementation((path, options) =>
    path === '/proc/sys/kernel/random/boot_id' ? system.bootId : real.readFileSync(path, options),
  )
  vi.spyOn(fs, 'existsSync').mockImplementation((path) =>
    path === '/run/reboot-required' ? system.needsReboot : real.existsSync(path),
  )
  syncBuiltinESMExports()
}

let place: Place
const daemons = new Map<string, Daemon>()
const bootIds = new Map<string, string>()

const at = (name: string): string[] => ['--data-dir', place.path(name)]
const via = (name: string) => ({ paths: pathsOf({ dataDir: place.path(name) }) })
const on = (name: string, line: string): Promise<Outcome> =>
  mycelium(...line.split(' '), ...at(name))
const said = (name: string, line: string): Promise<string> => must(...line.split(' '), ...at(name))
const eventually = (check: () => unknown): Promise<unknown> => vi.waitFor(check, PATIENCE)
const shows = (name: string, words: string | RegExp): Promise<unknown> =>
  eventually(async () => expect((await on(name, 'status')).stdout).toMatch(words))
const refuses = async (name: string, line: string, exitCode: number, words: string | RegExp) => {
  const outcome = await on(name, line)
  expect(outcome.stderr).toMatch(words)
  expect(outcome.exitCode).toBe(exitCode)
}

async function start(name: string): Promise<void> {
  system.bootId = bootIds.get(name) ?? randomUUID()
  bootIds.set(name, system.bootId)
  const peers = [...daemons.values()].flatMap(({ status }) => status.listening)
  const settings = { peers, nodeName: name, vms: false, volumeReplaceSeconds: 1 }
  daemons.set(name, await place.start(name, settings))
  await said(name, 'status --wait')
}

async function stop(name: string): Promise<void> {
  const daemon = daemons.get(name)
  daemons.delete(name)
  await daemon?.[Symbol.asyncDispose]()
}

async function join(name: string, type = 'full'): Promise<void> {
  const token = place.put('token', await said('a', `token create --type ${type}`))
  await must('join', '--token-file', token, ...at(name))
  await start(name)
  await untilNamed(...daemons.values())
}

async function leader(): Promise<string> {
  const { members } = await clientOf(STATE_COMMANDS)('members.list', {}, via('b'))
  return members.find(({ role }) => role === 'leader')?.name ?? ''
}

async function copiesOf(name: string): Promise<string> {
  const { copies } = await clientOf(VOLUME_COMMANDS)('volume.show', { name }, via('a'))
  return copies
    .map((copy) => copy.name ?? '')
    .sort()
    .join()
}

/** Puts the nodes under a systemd that is in this state. */
function underSystemd(state: 'running' | 'stopping'): void {
  const script = `#!/bin/sh\nif [ "$1" = is-active ]; then echo active; else echo ${state}; fi\n`
  chmodSync(place.put('bin/systemctl', script), 0o755)
  vi.stubEnv('PATH', `${place.path('bin')}:${process.env['PATH']}`)
  vi.stubEnv('INVOCATION_ID', 'test')
}

/** Does what the path unit does, for the one machine that asks next. */
async function rebootNext(): Promise<string> {
  const asking = (): string[] =>
    [...daemons.keys()].filter((name) =>
      existsSync(rebootRequestIn(place.path(name), bootIds.get(name) ?? '')),
    )
  await eventually(() => expect(asking()).not.toEqual([]))
  const [name = ''] = asking()
  system.needsReboot = false
  await stop(name)
  expect(asking()).toEqual([])
  bootIds.delete(name)
  await start(name)
  return name
}

beforeAll(async () => {
  fakeSystemFiles()
  vi.stubEnv('INVOCATION_ID', undefined)
  place = new Place()
  await must('init', '--name', 'garden', ...at('a'))
  await start('a')
}, TEST_MS_MAX)

afterAll(async () => {
  vi.unstubAllEnvs()
  vi.restoreAllMocks()
  syncBuiltinESMExports()
  await place[Symbol.asyncDispose]()
}, TEST_MS_MAX)

describe('one machine', { timeout: TEST_MS_MAX }, () => {
  it.each([
    ['drain a', EXIT_CONFLICT, /^mycelium: without a, .*no majority.*--accept majority/],
    ['drain nobody', EXIT_USAGE, 'nobody'],
    ['drain a --accept All!', EXIT_USAGE, 'the name of a loss'],
    ['resume a', EXIT_CONFLICT, 'a is not drained'],
    ['reboot', EXIT_USAGE, 'exactly one of'],
    ['reboot --cancel --plan', EXIT_USAGE, 'has no plan'],
    ['reboot --when-needed night', EXIT_USAGE, 'two times of day'],
    ['reboot --when-needed 25:00-03:00', EXIT_USAGE, 'two times of day'],
    ['reboot --when-needed 03:00-03:00', EXIT_USAGE, 'must differ'],
    ['reboot a', EXIT_NOT_READY, 'a: its node cannot reboot the machine'],
  ])('refuses %s', (line, exitCode, words) => refuses('a', line, exitCode, words))
})

describe('two machines', { timeout: TEST_MS_MAX }, () => {
  it('move the only vote to the one that stays', async () => {
    await join('b')
    await shows('a', 'only one of two nodes votes')
    expect(await said('a', 'drain a')).toContain('a may be switched off')
    expect(await said('b', 'members')).toMatch(/^a .*learner/m)
    expect(await said('b', 'resume a')).toContain('a is back in service')
  })

  it('name each loss, and the flag that accepts it', async () => {
    mkdirSync(place.path('witness'))
    await must('witness', 'add', place.path('witness'), ...at('a'))
    await said('a', 'volume create data --size 1M --copies 2')
    await said('a', 'volume create single --size 1M --copies 1 --on b')
    await clientOf(VOLUME_COMMANDS)('volume.attach', { name: 'data' }, via('b'))
    expect(await said('a', 'drain b --plan')).toContain('volume: volume single cannot be used')
    await refuses('a', 'drain b --yes', EXIT_CONFLICT, /unmount data.*--accept mount,volume$/m)
    await refuses('a', 'drain b --for-good', EXIT_CONFLICT, /--accept mount,replica$/m)
    await clientOf(VOLUME_COMMANDS)('volume.detach', { name: 'data' }, via('b'))
    await said('a', 'volume delete single')
  })

  it('with a witness drain the leader, which may then be off', async () => {
    expect(await leader()).toBe('b')
    expect(await said('b', 'drain b')).toMatch(/When it is back: mycelium .*resume b/)
    expect(await leader()).toBe('a')
    await refuses('a', 'drain a', EXIT_CONFLICT, 'b has the turn (drain). To do: mycelium ')
    expect((await on('a', 'volume create more --size 1M --copies 2')).exitCode).not.toBe(0)
    await stop('b')
    await shows('a', /data: .*b is drained and off/)
    const status = await said('a', 'status --wait')
    expect(status).toMatch(/^b .* off +not connected, drained$/m)
    expect(status).toContain('managers network on a; update ')
    expect(status).not.toContain('warning')
    await refuses('a', 'resume b', EXIT_NOT_READY, 'b is off or unreachable')
  })
})

describe('three machines', { timeout: TEST_MS_MAX }, () => {
  it('do not replace a drained one, and keep it drained across restarts', async () => {
    await join('c')
    await start('b')
    await stop('a')
    await start('a')
    await shows('b', /b is drained; to end that: mycelium .*resume b/)
    await said('c', 'resume b')
    // The replica of a, which was not drained, is replaced if its restart is slow.
    expect(await copiesOf('data')).toContain('b')
    expect(await said('c', 'status')).not.toContain('drained')
  })

  it('drain one at a shutdown and resume it after the boot, but not at a restart', async () => {
    await shows('a', '3 voters')
    underSystemd('running')
    await stop('c')
    expect((await on('a', 'status')).stdout).not.toContain('shutdown')
    await start('c')
    underSystemd('stopping')
    await stop('c')
    underSystemd('running')
    await shows('a', 'c is drained for a shutdown')
    await refuses('a', 'drain b', EXIT_CONFLICT, '--accept majority')
    await start('c')
    await eventually(async () => expect(await said('a', 'status')).not.toContain('upkeep'))
  })

  it('reboot one after the other, whichever of them manages that', async () => {
    await refuses('a', 'reboot --all --timeout 0', EXIT_NOT_READY, 'reboots are not finished')
    await refuses('b', 'reboot c', EXIT_CONFLICT, 'has the turn (reboot)')
    await shows('b', /update on [abc];.*\n(?:.*\n)*upkeep +still to reboot: [bc], a/)
    const order = [await rebootNext(), await rebootNext(), await rebootNext()]
    expect([...order.slice(0, 2).sort(), order[2]]).toEqual(['b', 'c', 'a'])
    await eventually(async () => expect(await said('a', 'status')).not.toContain('upkeep'))
  })

  it('reboot one that needs it, in the time that was given', async () => {
    const timeIn = (hours: number): string =>
      new Date(Date.now() + hours * 3_600_000).toTimeString().slice(0, 5)
    await said('a', `reboot --when-needed ${timeIn(-1)}-${timeIn(1)}`)
    system.needsReboot = true
    await rebootNext()
    await said('a', 'reboot --cancel')
    await eventually(async () => expect(await said('a', 'status')).not.toContain('upkeep'))
  })

  it('move the replicas off one that goes for good, and free the turn', async () => {
    const [, name = ''] = (await copiesOf('data')).split(',')
    expect(await said('a', `drain ${name} --for-good`)).toMatch(/mycelium .*revoke/)
    await eventually(async () => expect(await copiesOf('data')).not.toContain(name))
    await refuses('a', 'drain a', EXIT_CONFLICT, '--accept majority')
    await said('a', `resume ${name} --force`)
  })

  it('drain a light node, which cannot drain others', async () => {
    await join('light', 'light')
    expect((await on('light', 'drain a')).stderr).toContain('node type NODE full')
    await said('a', 'drain light')
    await shows('light', /managers network on [abc]/)
    await said('a', 'revoke light')
    await eventually(async () => expect(await said('a', 'status')).not.toContain('upkeep'))
  })
})
