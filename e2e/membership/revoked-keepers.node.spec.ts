import type { CommandResult } from '@mycelium/drills/testing'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { must, Place } from '../../packages/node/test/commands-kit.ts'

/** The timeout for one wait. Waits take seconds, and several times longer on a busy machine. */
const PATIENCE = { timeout: 60_000, interval: 100 }
const TEST_MS_MAX = 240_000

const NAMES = ['first', 'second', 'third', 'fourth'] as const
const [FOUNDER] = NAMES

let place: Place
const nodes = new Map<string, string>()

async function ask<T>(...args: string[]): Promise<T> {
  return JSON.parse(await must(...args, '--data-dir', place.path(FOUNDER), '-o', 'json')) as T
}

type Members = CommandResult<'members.list'>['members']

/** Returns the members according to the leader, waiting for an election if necessary. */
async function members(): Promise<Members> {
  return await vi.waitUntil(async () => {
    try {
      return (await ask<CommandResult<'members.list'>>('members', 'list')).members
    } catch {
      return undefined
    }
  }, PATIENCE)
}

async function roleOf(node: string | undefined): Promise<string | undefined> {
  return (await members()).find((one) => one.node === node)?.role
}

beforeAll(async () => {
  place = new Place()
  await must('init', '--name', 'garden', '--data-dir', place.path(FOUNDER))
  for (const name of NAMES) {
    const where = ['--data-dir', place.path(name)]
    if (name !== FOUNDER) {
      const token = await must('token', 'create', '--data-dir', place.path(FOUNDER))
      await must('join', '--token-file', place.put('token', token), ...where)
    }
    await place.start(name)
    const shown = JSON.parse(await must('identity', 'show', ...where, '-o', 'json')) as {
      readonly node: string
    }
    nodes.set(name, shown.node)
  }
}, TEST_MS_MAX)

afterAll(async () => {
  await place[Symbol.asyncDispose]()
})

it(
  'removes a revoked leader, although the only authority is not leader before or after',
  async () => {
    const founder = nodes.get(FOUNDER)
    await vi.waitUntil(async () => (await members()).length === NAMES.length, PATIENCE)
    await must('members', 'demote', String(founder), '--data-dir', place.path(FOUNDER))
    const leader = await vi.waitUntil(async () => {
      const all = await members()
      const roles = all.map(({ role }) => role).toSorted()
      const isDone = roles.join() === 'leader,learner,voter,voter'
      const isLearner = all.some(({ node, role }) => node === founder && role === 'learner')
      return isDone && isLearner ? all.find(({ role }) => role === 'leader')?.node : undefined
    }, PATIENCE)
    // The two remaining voters can only elect a new leader if they are connected to each other.
    for (const name of NAMES) await vi.waitUntil(() => isConnectedToAll(name), PATIENCE)

    await must('revoke', leader, '--data-dir', place.path(FOUNDER))
    await vi.waitUntil(async () => (await roleOf(leader)) === undefined, PATIENCE)
    await vi.waitUntil(async () => !(await known()).includes(leader), PATIENCE)
    expect(await roleOf(founder)).toBe('learner')
  },
  TEST_MS_MAX,
)

async function isConnectedToAll(name: string): Promise<boolean> {
  const output = await must('nodes', '--data-dir', place.path(name), '-o', 'json')
  const { members: all } = JSON.parse(output) as CommandResult<'nodes'>
  return all.length === NAMES.length && all.every(({ state }) => state !== 'away')
}

async function known(): Promise<readonly string[]> {
  const { members: all } = await ask<CommandResult<'nodes'>>('nodes')
  return all.map(({ node }) => node)
}
