import { mkdir, mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createSystemClock } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import { createMemoryTransports } from '@mycelium/interface/testing'
import { openDiskLog } from '@mycelium/raft'
import { createSeededRandom } from '@mycelium/simulator'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import {
  EPOCHS_PER_GENERATION,
  GENERATION_MAX,
  MESSAGE_BYTES_MAX,
  REVISIONS_PER_GENERATION,
} from '../../src/constants.ts'
import { findGroup, generationOf, markSolo } from '../../src/group/group.ts'
import {
  createPrimary,
  foundGroup,
  NotKeeperError,
  type Primary,
  PrimaryExistsError,
  PrimaryState,
  readOwnState,
  restoreGroup,
} from '../../src/index.ts'
import { Kit, put, transact } from '../core/state/state-kit.ts'

const SELF = 'self' as NodeId
const random = createSeededRandom(1)
const clock = createSystemClock()

let root: string
let folder: string

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'mycelium-founding-'))
  folder = join(root, 'spore')
})

afterEach(async () => {
  await rm(root, { recursive: true })
})

const found = (): Promise<string> => foundGroup({ random }, { folder, self: SELF })

/** Returns a snapshot of a state with one key. */
function stateWith(key: string): Uint8Array {
  const kit = new Kit()
  kit.do(transact(put(key)))
  return Buffer.concat([...kit.state.capture()])
}

function restore(state: Uint8Array, generation: number): ReturnType<typeof restoreGroup> {
  return restoreGroup({ random }, { folder, self: SELF, state, generation })
}

async function ownState(): Promise<PrimaryState> {
  const state = new PrimaryState()
  state.restore(await readOwnState(folder))
  return state
}

function keysOf(state: PrimaryState): readonly string[] {
  return state.range({ prefix: '' }, { limit: Infinity }).items.map(({ key }) => key)
}

/** Starts the node as the only member. */
async function started(): Promise<Primary> {
  const [raft, primary, leases] = [1, 2, 3].flatMap(
    () =>
      createMemoryTransports({ clock }, [SELF], { messageBytesMax: MESSAGE_BYTES_MAX }).transports,
  )
  if (!raft || !primary || !leases) throw new Error('no transport')
  const policy = { refusal: () => undefined, membersRefusal: () => undefined }
  const logger = { log: (): void => {} }
  const deps = { clock, random, logger, policy, transports: { raft, primary, leases } }
  const node = createPrimary(deps, { folder })
  await node.start()
  return node
}

describe('the first group', () => {
  it('is one voter with an empty state, in a directory private to this user', async () => {
    const group = await found()
    expect(generationOf(group)).toBe(0)
    expect(await readdir(folder)).toEqual([group])
    expect((await stat(folder)).mode & 0o777).toBe(0o700)
    await using log = await openDiskLog({ folder: join(folder, group) })
    const { storage } = log
    expect(storage.snapshot()).toMatchObject({
      id: { term: 1, index: 1 },
      membership: { voters: [`${SELF}/${log.diskId}`], learners: [], votersOutgoing: [] },
    })
    expect(storage.hardState).toMatchObject({ term: 1, vote: undefined, commit: 1 })
    expect(storage.lastIndex).toBe(1)
    const state = new PrimaryState()
    state.restore(storage.snapshot()?.data ?? new Uint8Array())
    expect([state.generation, state.revision, keysOf(state)]).toEqual([0, 0n, []])
  })

  it('is created only once', async () => {
    const group = await found()
    await expect(found()).rejects.toThrow(PrimaryExistsError)
    await expect(found()).rejects.toMatchObject({
      code: 'ERR_SPORES_EXISTS',
      folder,
      message: `the directory ${folder} already holds the group ${group}`,
    })
    expect(await readdir(folder)).toEqual([group])
  })

  it('is created only once, even by concurrent calls', async () => {
    const all = await Promise.allSettled(Array.from({ length: 8 }, found))
    expect(all.filter(({ status }) => status === 'fulfilled')).toHaveLength(1)
    for (const one of all) {
      if (one.status === 'rejected') expect(one.reason).toMatchObject({ code: 'ERR_SPORES_EXISTS' })
    }
  })

  it('is recreated after an unfinished attempt, whose files are removed', async () => {
    await mkdir(join(folder, 'unfinished'), { recursive: true, mode: 0o700 })
    await writeFile(join(folder, 'unfinished', 'junk'), 'junk')
    const group = await found()
    expect(await readdir(folder)).toEqual([group])
    expect(await readdir(join(folder, group))).not.toContain('junk')
  })

  it('persists after the node has been started, used and stopped', async () => {
    const group = await found()
    {
      await using node = await started()
      await node.state.transact({ compare: [], success: [put('kv/a')] })
      expect(node.status()).toMatchObject({ phase: 'member', group, isLeader: true })
    }
    await using node = await started()
    expect(await node.state.get('kv/a')).toMatchObject({ key: 'kv/a', modRevision: 1n })
    expect(node.status()).toMatchObject({ phase: 'member', group })
  })
})

describe('the newest group in a directory', () => {
  it('is undefined if the directory is missing or holds no group', async () => {
    expect(await findGroup(folder)).toBeUndefined()
    await mkdir(join(folder, 'unfinished'), { recursive: true })
    await writeFile(join(folder, 'note'), '')
    expect(await findGroup(folder)).toBeUndefined()
  })

  it('is the one with the highest generation', async () => {
    const [low, high] = ['9.ffffffffffffffff', '10.0000000000000000']
    for (const name of [low, high, '08.ffffffffffffffff']) {
      await mkdir(join(folder, name), { recursive: true })
    }
    expect(await findGroup(folder)).toBe(high)
  })

  it('fails with ENOTDIR if the path is not a directory', async () => {
    await writeFile(folder, '')
    await expect(findGroup(folder)).rejects.toMatchObject({ code: 'ENOTDIR' })
  })
})

describe('a restored group', () => {
  it('holds the state, and starts above all numbers issued before', async () => {
    const { group, revision } = await restore(stateWith('kv/a'), 1_000)
    expect(generationOf(group)).toBe(1_000)
    expect(revision).toBe(1n)
    const state = await ownState()
    expect(keysOf(state)).toEqual(['kv/a'])
    expect(state.generation).toBe(1_000)
    expect(state.epochFloor).toBe(1_000n * EPOCHS_PER_GENERATION)
    expect(state.revision).toBeGreaterThanOrEqual(1_000n * BigInt(REVISIONS_PER_GENERATION))
  })

  it("has the requested generation, or one above the directory's newest", async () => {
    const data = stateWith('kv/a')
    const generations: (number | undefined)[] = []
    for (const asked of [0, 5, 5, 3, 9]) {
      generations.push(generationOf((await restore(data, asked)).group))
    }
    expect(generations).toEqual([1, 5, 6, 7, 9])
    expect(await readdir(folder)).toHaveLength(5) // the earlier groups remain
    expect(generationOf((await findGroup(folder)) ?? '')).toBe(9)
  })

  it('has a generation above that of its state', async () => {
    await restore(stateWith('kv/a'), 40)
    const data = await readOwnState(folder)
    folder = join(root, 'other')
    expect(generationOf((await restore(data, 7)).group)).toBe(41)
  })

  it('never exceeds the maximum generation', async () => {
    const data = stateWith('kv/a')
    await expect(restore(data, GENERATION_MAX + 1)).rejects.toThrow(RangeError)
    await expect(stat(folder)).rejects.toMatchObject({ code: 'ENOENT' })
    const { group } = await restore(data, GENERATION_MAX)
    expect(generationOf(group)).toBe(GENERATION_MAX)
    await expect(restore(data, 1)).rejects.toThrow(`generation must be lower, got ${2 ** 32}`)
    expect(await readdir(folder)).toEqual([group])
  })

  it('replaces the previous group when the node starts', async () => {
    await found()
    {
      await using node = await started()
      await node.state.transact({ compare: [], success: [put('kv/old')] })
    }
    const { group } = await restore(stateWith('kv/new'), 3)
    await using node = await started()
    expect((await node.state.range({ prefix: '' })).items.map(({ key }) => key)).toEqual(['kv/new'])
    expect(node.status()).toMatchObject({ phase: 'member', group })
    await expect(found()).rejects.toMatchObject({ code: 'ERR_SPORES_EXISTS' })
  })

  it('is not created from a truncated or invalid state, and leaves no files', async () => {
    const data = stateWith('kv/a')
    for (let end = 0; end < data.length; end++) {
      const cut = restore(data.subarray(0, end), 1)
      await expect(cut).rejects.toMatchObject({ code: 'ERR_SPORES_WIRE' })
    }
    await expect(restore(Buffer.alloc(9, 0xff), 1)).rejects.toMatchObject({
      code: 'ERR_SPORES_WIRE',
    })
    await expect(stat(folder)).rejects.toMatchObject({ code: 'ENOENT' })
  })
})

describe("a node's own state", () => {
  it('is everything in its log', async () => {
    await found()
    {
      await using node = await started()
      for (const key of ['kv/a', 'kv/b']) {
        await node.state.transact({ compare: [], success: [put(key)] })
      }
    }
    const state = await ownState()
    expect(keysOf(state)).toEqual(['kv/a', 'kv/b'])
    expect(state.revision).toBe(2n)
  })

  it('cannot be read if there is none', async () => {
    await expect(readOwnState(folder)).rejects.toThrow(NotKeeperError)
    await expect(readOwnState(folder)).rejects.toMatchObject({ code: 'ERR_SPORES_NOT_KEEPER' })
  })

  it('does not exist for a member whose log is still empty', async () => {
    await mkdir(join(folder, '0.0123456789abcdef'), { recursive: true, mode: 0o700 })
    await expect(readOwnState(folder)).rejects.toThrow(NotKeeperError)
  })

  it('cannot be read while the node is running', async () => {
    await found()
    await using node = await started()
    await expect(readOwnState(folder)).rejects.toMatchObject({ code: 'ERR_RAFT_LOG_LOCKED' })
    expect(node.status().phase).toBe('member')
  })
})

describe('a damaged directory', () => {
  /** Damages each file of the group in turn, and returns how `act` ends each time. */
  async function damaged(
    act: () => Promise<unknown>,
    damage: (file: string, bytes: Uint8Array) => Promise<void>,
  ): Promise<readonly unknown[]> {
    const group = await found()
    const codes: unknown[] = []
    // The marker of a lone founder is no part of the log.
    await markSolo(join(folder, group), false)
    for (const name of await readdir(join(folder, group))) {
      const file = join(folder, group, name)
      const bytes = await readFile(file)
      await damage(file, bytes)
      const code = await act().then(
        () => `${name} is not missed`,
        (error: unknown) => (error as { readonly code?: unknown }).code,
      )
      codes.push(code)
      await writeFile(file, bytes, { mode: 0o600 })
    }
    return codes
  }

  const start = async (): Promise<void> => (await started()).stop()

  it.each([
    ['is not read', (): Promise<unknown> => readOwnState(folder)],
    ['is not started from', start],
  ])('%s when a file is lost', async (_, act) => {
    const codes = await damaged(act, async (file) => await rm(file))
    expect(codes.length).toBeGreaterThanOrEqual(3)
    for (const code of codes) expect(code).toMatch(/^ERR_RAFT_LOG_/)
  })

  it.each([
    ['is not read', (): Promise<unknown> => readOwnState(folder)],
    ['is not started from', start],
  ])('%s when a byte has changed', async (_, act) => {
    const codes = await damaged(act, async (file, bytes) => {
      const copy = Uint8Array.from(bytes)
      copy[0] = (copy[0] as number) ^ 1
      await writeFile(file, copy)
    })
    for (const code of codes) expect(code).toMatch(/^ERR_RAFT_LOG_/)
  })
})
