/** Tests that the snapshots of a VM's disk outlast crashes, transfers and rollbacks. */
import { cp, rm } from 'node:fs/promises'
import { constants } from 'node:os'
import { join } from 'node:path'
import type { NodeId } from '@mycelium/interface'
import { createMemoryChannelPair } from '@mycelium/interface/testing'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import type { LastLease } from '../../src/core/disk/disk-state.ts'
import type { DiskWrite } from '../../src/core/disk/disk-write.ts'
import type { DiskInit } from '../../src/core/disk/disk-init.ts'
import { diskPathsIn } from '../../src/disk/disk-files.ts'
import { DiskFolder } from '../../src/disk/disk-folder.ts'
import { openBlankDisk, openIdleDisk } from '../../src/disk/disk-snapshots.ts'
import { receiveDisk, sendDisk } from '../../src/disk/disk-transfer.ts'
import { Journal } from '../../src/disk/journal.ts'
import { block, DISK_BYTES, makeFolder, openDisk, tagsOf } from './disk-kit.ts'

const MEBIBYTE = 2 ** 20
const LAST_BLOCK = DISK_BYTES - 4_096
const SELF = 'self' as NodeId

const write = (tag: number, offset = 0): DiskWrite => ({ offset, length: 4_096, bytes: block(tag) })
const leaseWith = (...inSync: NodeId[]): LastLease => ({
  epoch: 3n,
  record: { state: 'stopped', inSync },
})
const namesOf = ({ volume }: DiskFolder): string[] => volume.snapshots.map(({ name }) => name)
const makeInit = async (): Promise<DiskInit> => ({
  folder: await makeFolder(),
  sizeBytes: DISK_BYTES,
})

async function openFolder(init: DiskInit): Promise<DiskFolder> {
  const folder = await DiskFolder.open(init)
  onTestFinished(() => folder[Symbol.asyncDispose]())
  return folder
}

/** Returns a replica with the tags 2 and 3 at 0 and 1 MiB. Its snapshot `a` has 1 and 0. */
async function makeReplica(): Promise<{ init: DiskInit; folder: DiskFolder }> {
  const init = await makeInit()
  const folder = await openFolder(init)
  await folder.endFilling(3n, 0)
  await folder.commit(1, [write(9), write(1), write(2)], [{ name: 'a', writeCount: 2 }])
  await folder.commit(2, [write(3, MEBIBYTE)])
  await folder.drain()
  return { init, folder }
}

const oldTags = ({ volume }: DiskFolder) => tagsOf(volume.openSnapshot('a'), 0, MEBIBYTE)

describe('the snapshot of a standby', () => {
  test('cannot be taken by the standby itself', async () => {
    const disk = await openDisk(await makeFolder())
    await expect(disk.snapshots?.takeSnapshot('a')).rejects.toThrow('does not run here')
  })

  test('outlasts the replay of writes from before and after it', async () => {
    const { init, folder } = await makeReplica()
    await folder.commit(3, [write(4, MEBIBYTE)], [{ name: 'b', writeCount: 1 }])
    const left = await makeInit()
    await cp(init.folder, left.folder, { recursive: true })
    const again = await openFolder(left)
    expect(await oldTags(again)).toEqual([1, 0])
    expect(await tagsOf(again.volume.openSnapshot('b'), 0, MEBIBYTE)).toEqual([2, 4])
    expect(await tagsOf(again.volume, 0, MEBIBYTE)).toEqual([2, 4])
  })

  test('replaces an older one of its name', async () => {
    const { folder } = await makeReplica()
    await folder.commit(3, [], [{ name: 'a', writeCount: 0 }])
    expect(await oldTags(folder)).toEqual([2, 3])
  })

  test('is lost with the image that has its unchanged data', async () => {
    const { init, folder } = await makeReplica()
    await folder[Symbol.asyncDispose]()
    await rm(diskPathsIn(init.folder).image)
    expect(namesOf(await openFolder(init))).toEqual([])
  })
})

describe('a journal that cannot be written', () => {
  function failAppends(code: 'ENOSPC' | 'EIO', count: number): void {
    const append = vi.spyOn(Journal.prototype, 'append')
    onTestFinished(() => append.mockRestore())
    const error = Object.assign(new Error(code), { code, errno: -constants.errno[code] })
    for (let done = 0; done < count; done++) append.mockRejectedValueOnce(error)
  }

  test('drops the oldest snapshots of a full disk until there is room', async () => {
    const { folder } = await makeReplica()
    for (const name of ['b', 'c']) await folder.volume.takeSnapshot(name)
    failAppends('ENOSPC', 2)
    await folder.commit(3, [write(5)])
    await folder.drain()
    expect(namesOf(folder)).toEqual(['c'])
    expect(await tagsOf(folder.volume, 0)).toEqual([5])
    expect(await tagsOf(folder.volume.openSnapshot('c'), 0)).toEqual([2])
  })

  test.each([
    ['ENOSPC', []],
    ['EIO', ['a']],
  ] as const)('fails if %s lasts, and leaves the snapshots %j', async (code, names) => {
    const { folder } = await makeReplica()
    failAppends(code, 2)
    await expect(folder.commit(3, [write(5)])).rejects.toThrow(code)
    expect(namesOf(folder)).toEqual(names)
  })
})

describe('an idle disk', () => {
  const STATES = {
    'replica in sync': [async () => {}, leaseWith(SELF), true],
    'stale replica': [async () => {}, leaseWith(), false],
    'used copy': [(folder: DiskFolder) => folder.use(3n), leaseWith(), true],
    'stale used copy': [(folder: DiskFolder) => folder.use(2n), leaseWith(), false],
    'half resynced copy': [(folder: DiskFolder) => folder.beginFilling(), leaseWith(), false],
  } as const

  test.each(Object.entries(STATES))('rolls a %s back', async (_, [prepare, last, isComplete]) => {
    const { init, folder } = await makeReplica()
    await prepare(folder)
    await folder[Symbol.asyncDispose]()
    {
      await using idle = (await openIdleDisk(init))!
      await idle.rollBack('a', last, SELF)
      expect(idle.isComplete(last, SELF)).toBe(isComplete)
      expect(idle.isComplete({ ...leaseWith(SELF), epoch: 4n }, SELF)).toBe(true)
      expect(idle.isComplete({ ...leaseWith(), epoch: 4n }, SELF)).toBe(false)
    }
    // No journal is replayed over it, and the next resync compares all of it.
    const again = await openFolder(init)
    expect(await tagsOf(again.volume, 0, MEBIBYTE)).toEqual([1, 0])
    expect(again.origin([])?.later.covers(0, DISK_BYTES)).toBe(true)
  })

  test('stays as it is if it lacks the snapshot', async () => {
    const { init, folder } = await makeReplica()
    await folder[Symbol.asyncDispose]()
    {
      await using idle = (await openIdleDisk(init))!
      await expect(idle.rollBack('b', leaseWith(), SELF)).rejects.toMatchObject({
        code: 'ERR_VOLUME_SNAPSHOT_NOT_FOUND',
      })
    }
    expect((await openFolder(init)).state).toEqual(folder.state)
  })

  test.each([openIdleDisk, openBlankDisk])('is refused while it is in use: %o', async (open) => {
    const { init, folder } = await makeReplica()
    await expect(open(init)).rejects.toMatchObject({ code: 'ERR_VOLUME_LOCKED' })
    expect(await folder.isMissing()).toBe(false)
  })

  test('that is blank has no snapshots, and counts once it is finished', async () => {
    expect(await openIdleDisk(await makeInit())).toBeUndefined()
    const { init, folder } = await makeReplica()
    await folder[Symbol.asyncDispose]()
    await using blank = await openBlankDisk(init)
    expect([blank.volume.snapshots, await tagsOf(blank.volume, 0)]).toEqual([[], [0]])
    expect(blank.isComplete(leaseWith(SELF), SELF)).toBe(false)
    await blank.finish(3n)
    expect(blank.isComplete(leaseWith(), SELF)).toBe(true)
  })
})

describe('receiveDisk', () => {
  async function transfer(writes: readonly DiskWrite[], to: DiskInit): Promise<void> {
    const from = await makeInit()
    const source = await openFolder(from)
    await source.write(writes)
    await source.use(3n)
    await source[Symbol.asyncDispose]()
    const { opener, acceptor } = createMemoryChannelPair()
    const sending = sendDisk(opener, from, { last: leaseWith(), self: SELF })
    await Promise.all([sending, receiveDisk(acceptor, to, 3n)])
  }

  test.each([
    ['a gap before the data', [write(7, LAST_BLOCK)], [0, 0, 7]],
    ['a gap after the data', [write(7)], [7, 0, 0]],
    ['no data', [], [0, 0, 0]],
  ])('keeps the snapshots, and copies a disk with %s', async (_, writes, tags) => {
    const { init, folder } = await makeReplica()
    await folder[Symbol.asyncDispose]()
    await transfer(writes, init)
    const again = await openFolder(init)
    expect(await tagsOf(again.volume, 0, MEBIBYTE, LAST_BLOCK)).toEqual(tags)
    expect([again.state, await oldTags(again)]).toEqual([{ kind: 'used', fencing: 3n }, [1, 0]])
  })

  test('saves no equal data in a snapshot', async () => {
    const { init, folder } = await makeReplica()
    await folder.volume.takeSnapshot('b')
    await folder.use(2n)
    await folder[Symbol.asyncDispose]()
    await transfer([write(2), write(8, MEBIBYTE)], init)
    const { volume } = await openFolder(init)
    expect(await volume.changesSince('b')).toEqual([{ offset: MEBIBYTE, length: 65_536 }])
  })

  test('replaces a copy that cannot be opened', async () => {
    const { init, folder } = await makeReplica()
    await folder[Symbol.asyncDispose]()
    await cp(join(init.folder, 'journal'), join(init.folder, 'state.json'))
    await transfer([write(7)], init)
    expect(await tagsOf((await openFolder(init)).volume, 0, MEBIBYTE)).toEqual([7, 0])
  })
})
