import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { readdirSync, rmSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import type { BlockVolume } from '@mycelium/interface'
import { describe, test } from 'vitest'
import { holds } from '../../storage-kit.ts'
import { eventually, NAME, startPair, type TestNode } from '../nodes-kit.ts'

const [data, later] = [randomBytes(2 ** 22), randomBytes(2 ** 22)]
const MONDAY = { name: 'monday', reason: 'user' } as const

type Pair = Awaited<ReturnType<typeof startPair>>

const snapshotsOf = (node: TestNode) => node.provides.volumeSnapshots
const layersOn = ({ replica }: TestNode): string[] =>
  readdirSync(join(replica, 'snapshots')).filter((name) => name.endsWith('.table'))

/** Starts a pair whose volume holds `later`, and has the snapshot `monday` of `data`. */
async function pairWithSnapshot(): Promise<Pair> {
  const pair = await startPair(data, { encrypt: true })
  await snapshotsOf(pair.ann).take(NAME, MONDAY, {})
  await pair.ann.write(later)
  return pair
}

/** Cuts a rollback off at that stage. No node can end it until the test calls `reconnect`. */
async function cutOffRollback({ ann, all }: Pair, stage: 'recorded' | 'begun'): Promise<void> {
  const cut = new AbortController()
  ann.afterWrite = (text) => {
    if (text.match(/"sizeBytes"/g)?.length !== (stage === 'begun' ? 2 : 1)) return
    for (const node of all) node.isReadOnly = true
    cut.abort()
  }
  await assert.rejects(snapshotsOf(ann).rollBack(NAME, 'monday', { signal: cut.signal }))
  ann.afterWrite = undefined
}

function reconnect({ all }: Pair): void {
  for (const node of all) node.isReadOnly = false
}

// The tests mostly wait for the next pass of a node.
describe.concurrent('the snapshots of a volume', () => {
  test('are taken while it is in use elsewhere, and read while its users change', async ({
    expect,
  }) => {
    await using pair = await startPair(data, { encrypt: true })
    const { ann, bob } = pair
    const used = await bob.attach()
    const view = await snapshotsOf(ann).take(NAME, { ...MONDAY, details: { a: 1 } }, {})
    expect(view).toMatchObject({ ...MONDAY, sizeBytes: 2 ** 23, details: { a: 1 } })
    const [listed] = await snapshotsOf(bob).list(NAME, {})
    expect({ ...listed, nodes: listed?.nodes.sort() }).toEqual({
      ...view,
      nodes: [ann.id, bob.id].sort(),
    })
    await expect(snapshotsOf(bob).take(NAME, MONDAY, {})).rejects.toThrow('already')
    await using snapshot = await snapshotsOf(ann).open(NAME, 'monday', {})
    await used.volume.write(0, later)
    await used[Symbol.asyncDispose]()
    expect([await ann.reads(later), await holds(snapshot, 0, data)]).toEqual([true, true])
    const next = await snapshotsOf(bob).take(NAME, { reason: 'backup' }, {})
    await using newer = await snapshotsOf(bob).open(NAME, next.name, {})
    expect(await newer.changesSince(view.id)).toEqual([{ offset: 0, length: data.length }])
    await expect(snapshotsOf(ann).open(NAME, 'x', {})).rejects.toMatchObject({
      code: 'ERR_NODE_USAGE',
    })
  })

  test('are repaired before a replica is dropped', async ({ expect }) => {
    await using pair = await pairWithSnapshot()
    for (const [at, { replica }] of pair.all.entries()) {
      await using file = await open(join(replica, 'snapshots', '1.chunks'), 'r+')
      await file.write('rot', at * 2 ** 20)
    }
    await pair.ann.ask('volume.change', { name: NAME, copies: 1 })
    await eventually(async () => expect((await pair.ann.show()).copies).toHaveLength(1))
    await using snapshot = await snapshotsOf(pair.ann).open(NAME, 'monday', {})
    expect(await holds(snapshot, 0, data)).toBe(true)
  })

  test('are deleted from an idle volume, also by a node that was away', async ({ expect }) => {
    await using pair = await pairWithSnapshot()
    const { ann, bob } = pair
    await snapshotsOf(ann).take(NAME, { name: 'tuesday', reason: 'user' }, {})
    await bob.stop()
    await snapshotsOf(ann).remove(NAME, 'tuesday', {})
    await eventually(() => expect(layersOn(ann)).toEqual(['1.table']))
    await bob.start()
    await eventually(() => expect(layersOn(bob)).toEqual(['1.table']))
    await using snapshot = await snapshotsOf(bob).open(NAME, 'monday', {})
    expect(await holds(snapshot, 0, data)).toBe(true)
  })

  test('show no node, and are logged, once their files are dropped', async ({ expect }) => {
    await using pair = await pairWithSnapshot()
    for (const node of pair.all) rmSync(join(node.replica, 'snapshots/1.table'))
    await eventually(async () =>
      expect(await snapshotsOf(pair.ann).list(NAME, {})).toMatchObject([{ nodes: [] }]),
    )
    expect(pair.bob.logged.join()).toMatch(/a snapshot was dropped.*"snapshot":"monday"/)
    await expect(snapshotsOf(pair.ann).rollBack(NAME, 'monday', {})).rejects.toThrow('full disk')
  })
})

describe.concurrent('a rollback', () => {
  test('refuses a volume in use, bars its earlier user, and can be undone', async ({ expect }) => {
    await using pair = await pairWithSnapshot()
    const { ann, bob } = pair
    const used = await bob.attach()
    await expect(snapshotsOf(ann).rollBack(NAME, 'monday', {})).rejects.toThrow('is in use')
    const rolling = snapshotsOf(ann).rollBack(NAME, 'monday', { details: 7 })
    await used[Symbol.asyncDispose]()
    const undo = await rolling
    expect(undo).toMatchObject({ reason: 'rollback', details: 7 })
    await expect(
      bob.provides.volumes.attach(NAME, { resume: used.continuity }),
    ).rejects.toMatchObject({
      code: 'ERR_STORAGE_WRITES_LOST',
    })
    expect(await bob.reads(data)).toBe(true)
    await snapshotsOf(bob).rollBack(NAME, undo.name, {})
    expect(await ann.reads(later)).toBe(true)
  })

  test('that has not begun changes nothing', async ({ expect }) => {
    await using pair = await pairWithSnapshot()
    await cutOffRollback(pair, 'recorded')
    reconnect(pair)
    expect(await pair.bob.reads(later)).toBe(true)
    expect(await snapshotsOf(pair.bob).list(NAME, {})).toMatchObject([MONDAY])
  })

  test.for([true, false])(
    'that was cut off is finished before an attach (full node: %s)',
    async (isFull, { expect }) => {
      await using pair = await pairWithSnapshot()
      const { ann, bob } = pair
      await ann.ask('volume.change', { name: NAME, allow: [bob.id] })
      bob.isFull = isFull
      await cutOffRollback(pair, 'begun')
      reconnect(pair)
      expect(await bob.reads(data)).toBe(true)
      await bob.write(later)
      expect(await ann.reads(later)).toBe(true)
    },
  )

  test.for([
    { lost: ['1.table'], outcome: 'a rollback was undone' },
    { lost: ['1.table', '2.table'], outcome: 'partly rolled back' },
  ])('that loses $lost ends as: $outcome', async ({ lost, outcome }, { expect }) => {
    await using pair = await pairWithSnapshot()
    const { ann, bob } = pair
    await cutOffRollback(pair, 'begun')
    await Promise.all(pair.all.map((node) => node.stop()))
    for (const node of pair.all)
      for (const name of lost) rmSync(join(node.replica, 'snapshots', name))
    reconnect(pair)
    for (const node of pair.all) await node.start()
    await eventually(() => expect([...ann.logged, ...bob.logged].join()).toContain(outcome))
    if (lost.length === 1)
      return await eventually(async () => expect(await bob.reads(later)).toBe(true))
    await expect(bob.attach()).rejects.toThrow(outcome)
    await expect(snapshotsOf(bob).take(NAME, { reason: 'user' }, {})).rejects.toThrow(
      'being rolled back',
    )
    await bob.until('waiting', 'rollback')
    await bob.ask('volume.delete', { name: NAME })
  })
})

describe.concurrent('a volume that is created with content', () => {
  const copy = { name: 'copy', sizeBytes: 2 ** 23, encrypt: true, belongsTo: 'VM copy' }
  const fill = (disk: BlockVolume): Promise<void> => disk.write(0, later)

  test('is removed if filling fails', async ({ expect }) => {
    await using pair = await startPair(data)
    const { createVolumeFrom, volumes } = pair.ann.provides
    await expect(createVolumeFrom(copy, () => Promise.reject(new Error('no')))).rejects.toThrow(
      'no',
    )
    await expect(volumes.show('copy')).rejects.toMatchObject({ code: 'ERR_STORAGE_NOT_FOUND' })
    await expect(createVolumeFrom({ ...copy, name: NAME }, fill)).rejects.toThrow('exists')
  })

  test('is kept for another attempt with the same content, also on another node', async ({
    expect,
  }) => {
    await using pair = await startPair(data)
    const resumption = { id: 'a backup', isExpectedAfter: () => true }
    const half = async (disk: BlockVolume): Promise<void> => {
      await fill(disk)
      await disk.flush()
      throw new Error('cut')
    }
    await expect(pair.ann.provides.createVolumeFrom(copy, half, { resumption })).rejects.toThrow(
      'cut',
    )
    const { createVolumeFrom, volumes } = pair.bob.provides
    expect((await volumes.show('copy')).state).toBe('incomplete')
    expect((await createVolumeFrom(copy, async () => {}, { resumption })).state).toBe('healthy')
    await using used = await volumes.attach('copy')
    expect(await holds(used.volume, 0, later)).toBe(true)
  })

  test('is not continued while its filler is alive', async ({ expect }) => {
    await using pair = await startPair(data)
    const options = { resumption: { id: 'a backup', isExpectedAfter: () => false } }
    const slowly = async (disk: BlockVolume): Promise<void> => {
      const second = pair.bob.provides.createVolumeFrom(copy, fill, options)
      await expect(second).rejects.toMatchObject({ code: 'ERR_STORAGE_EXISTS' })
      await fill(disk)
    }
    await pair.ann.provides.createVolumeFrom(copy, slowly, options)
  })

  test('is incomplete until it is filled, and is replaced if its filler has died', async ({
    expect,
  }) => {
    await using pair = await startPair(data)
    const { createVolumeFrom, volumes } = pair.bob.provides
    const begun = Promise.withResolvers<void>()
    const stuck = pair.ann.provides.createVolumeFrom(copy, () => new Promise(() => begun.resolve()))
    await begun.promise
    await expect(createVolumeFrom(copy, fill)).rejects.toMatchObject({ code: 'ERR_STORAGE_EXISTS' })
    await Promise.allSettled([stuck, pair.ann.stop()])
    expect((await volumes.show('copy')).state).toBe('incomplete')
    await expect(volumes.attach('copy')).rejects.toThrow('incomplete')
    expect((await createVolumeFrom(copy, fill)).state).toBe('healthy')
    await using used = await volumes.attach('copy')
    expect(await holds(used.volume, 0, later)).toBe(true)
  })
})
