/** Replicas whose log is damaged, or older than what they have acknowledged. */
import { cp, mkdir, mkdtemp, readdir, rm, truncate } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createSystemClock, createSystemRandom } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import { createMemoryTransports } from '@mycelium/interface/testing'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { MESSAGE_BYTES_MAX } from '../../src/constants.ts'
import { findGroup, putAside } from '../../src/group/group.ts'
import { createPrimary, foundGroup, type Primary } from '../../src/index.ts'

const PATIENCE = { timeout: 60_000, interval: 20 }
const NODES = ['0', '1', '2'] as NodeId[]
const clock = createSystemClock()
const random = createSystemRandom()
const running = new Map<number, Primary>()
let networks: readonly ReturnType<typeof createMemoryTransports>[]
let root: string
let group: string

const folderOf = (index: number): string => join(root, `${index}`)

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'mycelium-lost-log-'))
  group = await foundGroup({ random }, { folder: folderOf(0), self: '0' as NodeId })
  const init = { messageBytesMax: MESSAGE_BYTES_MAX }
  networks = [1, 2, 3].map(() => createMemoryTransports({ clock }, NODES, init))
})

afterEach(async () => {
  await Promise.all([...running.keys()].map(stop))
  await rm(root, { recursive: true })
})

/**
 * The default timeout keeps the leader even on a busy machine, because only it knows what was
 * acknowledged.
 */
async function start(index: number, electionTicks = 600): Promise<Primary> {
  const [raft, primary, leases] = networks.map(({ transports }) => transports[index])
  if (!raft || !primary || !leases) throw new Error('no transport')
  const policy = { refusal: () => undefined, membersRefusal: () => undefined }
  const transports = { raft, primary, leases }
  const deps = { clock, random, logger: { log: () => {} }, policy, transports }
  const node = createPrimary(deps, {
    folder: folderOf(index),
    electionTicks,
    replacesDamagedLog: true,
  })
  running.set(index, node)
  await node.start()
  return node
}

async function stop(index: number): Promise<void> {
  await running.get(index)?.stop()
  running.delete(index)
}

/**
 * Waits until the node is one of three voters, caught up and with an id other than `before`.
 * Returns its Raft id.
 */
async function untilVoting(leader: Primary, index: number, before?: string): Promise<string> {
  return await vi.waitUntil(async () => {
    const { members } = await leader.members()
    const isWhole = members.every(({ role, lag }) => role !== 'learner' && lag === 0)
    const id = members.find(({ node }) => node === NODES[index])?.raftId
    return members.length === 3 && isWhole && id !== before && id
  }, PATIENCE)
}

it('a voter whose disk was rolled back rejoins as a voter with a new Raft id', async () => {
  const leader = await start(0)
  await Promise.all([start(1), start(2)])
  const before = await untilVoting(leader, 2)
  await stop(2)
  await cp(folderOf(2), join(root, 'snapshot'), { recursive: true })
  await start(2)
  const put = { type: 'put', key: 'kv/later', value: Uint8Array.of(7) } as const
  await leader.state.transact({ compare: [], success: [put] })
  await untilVoting(leader, 2)
  await stop(2)
  await rm(folderOf(2), { recursive: true })
  await cp(join(root, 'snapshot'), folderOf(2), { recursive: true })
  const restored = await start(2)
  await untilVoting(leader, 2, before)
  expect(await readdir(folderOf(2))).toEqual([group, expect.stringContaining(`${group}.aside-`)])
  await stop(1)
  expect(Buffer.concat([...(await restored.capture())]).includes('kv/later')).toBe(true)
})

it('a damaged log is reported, and is not moved aside until another node leads', async () => {
  await start(0)
  const learner = await start(1)
  await vi.waitUntil(() => learner.status().phase === 'member', PATIENCE)
  await Promise.all([stop(0), stop(1)])
  const file = join(folderOf(1), group, 'disk')
  await truncate(file)
  expect((await start(1)).status()).toMatchObject({
    phase: 'failed',
    message: `${file} is damaged at byte 0: the header is truncated`,
    error: { code: 'ERR_RAFT_LOG_CORRUPT' },
  })
  await stop(1)
  expect(await readdir(folderOf(1))).toEqual([group])
  await start(0, 10)
  const damaged = await start(1)
  await vi.waitUntil(() => damaged.status().phase === 'member', PATIENCE)
  expect(await readdir(folderOf(1))).toHaveLength(2)
})

it('a crash after a log was moved aside does not bring an older group back', async () => {
  const newer = '5.0123456789abcdef'
  await mkdir(join(folderOf(0), newer))
  await putAside({ random }, { folder: folderOf(0), group: newer })
  expect(await findGroup(folderOf(0))).toBe(newer)
})
