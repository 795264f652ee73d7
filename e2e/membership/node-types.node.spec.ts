/** Promotes, demotes and changes the nodes of one network. Each test builds on the one before. */
import { clientOf, EXIT_CONFLICT, EXIT_NOT_READY, type NodeStatus } from '@mycelium/component'
import { pathsOf } from '@mycelium/component/cli'
import { STATE_COMMANDS } from '@mycelium/spores/component'
import { VOLUME_COMMANDS } from '@mycelium/storage/component'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import type { Daemon } from '../../packages/node/src/daemon/daemon.ts'
import { must, mycelium, type Outcome, Place } from '../../packages/node/test/commands-kit.ts'

const PATIENCE = { timeout: 90_000, interval: 500 }
const TEST_MS_MAX = 240_000

type Name = 'first' | 'second' | 'light' | 'client'

let place: Place
const daemons = new Map<Name, Daemon>()
const ids = { first: '', second: '', light: '', client: '' }

const at = (name: Name): string[] => ['--data-dir', place.path(name)]
const via = (name: Name) => ({ paths: pathsOf({ dataDir: place.path(name) }) })
const on = (name: Name, line: string): Promise<Outcome> => mycelium(...line.split(' '), ...at(name))
const said = (name: Name, line: string): Promise<string> => must(...line.split(' '), ...at(name))
const statusOf = (name: Name): NodeStatus => daemons.get(name)!.status
const seenBy = (name: Name, other: Name) =>
  statusOf(name).members.find(({ node }) => node === ids[other])
const eventually = (check: () => unknown): Promise<unknown> => vi.waitFor(check, PATIENCE)

async function start(name: Name, settings: object = {}): Promise<void> {
  await daemons.get(name)?.[Symbol.asyncDispose]()
  daemons.set(name, await place.start(name, { vms: false, ...settings }))
  ids[name] = statusOf(name).node
  await eventually(() => expect(statusOf(name).isReady).toBe(true))
}

async function join(name: Name, type: string, settings?: object): Promise<void> {
  const token = place.put('token', await said('first', `token create --type ${type}`))
  await must('join', '--token-file', token, ...at(name))
  await start(name, settings)
}

async function replicas(): Promise<Record<string, string>> {
  const { members } = await clientOf(STATE_COMMANDS)('members.list', {}, via('second'))
  return Object.fromEntries(members.map(({ node, role }) => [node, role]))
}

async function copiesOf(name: string): Promise<string[]> {
  const { copies } = await clientOf(VOLUME_COMMANDS)('volume.show', { name }, via('first'))
  return copies.map(({ node }) => node).sort()
}

beforeAll(async () => {
  place = new Place()
  await must('init', '--name', 'garden', ...at('first'))
  await start('first')
  await join('light', 'light', { promoteCores: 60_000 })
}, TEST_MS_MAX)

afterAll(() => place[Symbol.asyncDispose]())

it(
  'demotes a light node that misses a threshold, and says what it lacks',
  { timeout: TEST_MS_MAX },
  async () => {
    const lack = /demoted by its thresholds: cores \d+, needs 60000/
    expect(await said('light', 'status')).toMatch(lack)
    await eventually(() => expect(seenBy('first', 'light')?.promotion).toBeDefined())
    expect(await said('first', 'nodes')).toMatch(lack)
    expect(await on('first', `node promote ${ids.light}`)).toMatchObject({
      exitCode: EXIT_NOT_READY,
      stderr: expect.stringMatching(/cannot be promoted: cores \d+, needs 60000/) as string,
    })
    expect((await on('first', 'node demote')).stderr).toContain('is a full node. To do: to')
  },
)

it(
  'promotes it by its thresholds, to work and not to authority',
  { timeout: TEST_MS_MAX },
  async () => {
    await start('light', { promoteCores: 1, promoteHoldSeconds: 1 })
    await eventually(() => expect(seenBy('first', 'light')?.promotion?.isPromoted).toBe(true))
    await said('first', 'volume create data --size 1M --copies 2')
    expect(await copiesOf('data')).toEqual([ids.first, ids.light].sort())
    expect(seenBy('first', 'light')).toMatchObject({ nodeType: 'rhizomorph', isAuthority: false })
    for (const line of [
      `node type ${ids.light} full`,
      `node demote ${ids.first}`,
      'volume delete data',
    ]) {
      expect((await on('light', line)).stderr).toContain('node type NODE full')
    }
  },
)

it(
  'demotes it by command, and moves its replica once there is room',
  { timeout: TEST_MS_MAX },
  async () => {
    await eventually(async () => {
      const left = 'still there: a replica of the volume data'
      expect(await said('first', `node demote ${ids.light}`)).toContain(left)
    })
    expect((await on('first', 'volume create more --size 1M --copies 2')).exitCode).not.toBe(0)
    expect(await copiesOf('data')).toContain(ids.light)
    await join('second', 'full')
    await eventually(async () => {
      expect(await copiesOf('data')).toEqual([ids.first, ids.second].sort())
    })
    await start('light')
    expect(await said('light', 'status')).toContain('light, demoted by command')
    expect(await said('light', 'node auto')).toContain('promoted by default')
  },
)

it('makes it a full node and a voter without a restart', { timeout: TEST_MS_MAX }, async () => {
  await eventually(() => expect(seenBy('first', 'light')?.state).toBe('connected'))
  await said('first', `node type ${ids.light} full`)
  await eventually(async () => expect((await replicas())[ids.light]).toBe('voter'))
  await eventually(() => expect(seenBy('light', 'light')?.isAuthority).toBe(true))
})

it(
  'keeps a client node working when the node that admitted it stops',
  { timeout: TEST_MS_MAX },
  async () => {
    await join('client', 'client', { listen: [] })
    for (const other of ['first', 'second', 'light'] as const) {
      await eventually(() => expect(seenBy('client', other)?.state).toBe('connected'))
    }
    await daemons.get('first')?.[Symbol.asyncDispose]()
    await eventually(() => said('client', 'kv put greeting again'))
    await eventually(async () => {
      expect((await on('second', `node type ${ids.first} light`)).stderr).toContain('is offline')
    })
    await start('first')
  },
)

it(
  'makes the founder a light node, but not unasked while its vote is needed',
  { timeout: TEST_MS_MAX },
  async () => {
    await eventually(async () => {
      expect(await on('second', `node type ${ids.first} light`)).toMatchObject({
        exitCode: EXIT_CONFLICT,
        stderr: expect.stringContaining('a vote that no other full node can take over') as string,
      })
    })
    await eventually(() => said('second', `node type ${ids.first} light --force`))
    await eventually(async () => {
      expect(Object.keys(await replicas()).sort()).toEqual([ids.second, ids.light].sort())
      expect(seenBy('light', 'first')).toMatchObject({ nodeType: 'rhizomorph', isAuthority: false })
      expect(await said('first', 'status')).toContain('a client of the replicas')
      expect((await on('first', 'token create')).stderr).toContain('not an authority')
      expect(await said('first', 'kv get greeting')).toContain('again')
    })
  },
)
