/** Tests the snapshots of the embedded engine, on real files and both data paths. */
import { randomBytes } from 'node:crypto'
import { existsSync, globSync, rmSync } from 'node:fs'
import type { NodeId } from '@mycelium/interface'
import { describe, expect, test } from 'vitest'
import { REQUESTS_MAX } from '../src/constants.ts'
import { Guest, noRing } from './nbd-kit.ts'
import { A, B, C, holds, ID, MIB, Network } from './storage-kit.ts'

const CHUNK = 2 ** 16
const sizeBytes = 12 * MIB
const [before, after] = [randomBytes(MIB), randomBytes(MIB)]

async function networkWith(on: readonly NodeId[], key?: Uint8Array): Promise<Network> {
  const network = await Network.of([A, B, C])
  await network.engine(A).create(ID, { sizeBytes, ...(key && { key }) }, on)
  return network
}

test('each replica has the snapshot, which any node reads with the key and no lease', async () => {
  const key = randomBytes(64)
  await using network = await networkWith([A, B], key)
  const volume = await network.open(A, { key })
  await volume.write(0, before)
  const taken = await volume.takeSnapshot('one')
  expect(taken).toEqual({ id: 'one', sizeBytes, nodes: [A, B] })
  await volume.write(0, after)
  const { snapshots } = network.engine(C)
  await expect(snapshots.open(ID, taken)).rejects.toMatchObject({ code: 'ERR_STORAGE_KEY' })
  await using onA = await snapshots.open(ID, taken, { key, on: [A] })
  await using onB = await snapshots.open(ID, taken, { key, on: [B] })
  expect([await holds(onA, 0, before), await holds(onB, 0, before)]).toEqual([true, true])
  await volume[Symbol.asyncDispose]()
  const reads = Array.from({ length: REQUESTS_MAX + 1 }, () =>
    holds(onB, 0, before.subarray(0, 4096)),
  )
  expect(new Set(await Promise.all(reads))).toEqual(new Set([true]))
  expect(await onB.extents(0, sizeBytes)).toEqual([
    { length: MIB, kind: 'data' },
    { length: sizeBytes - MIB, kind: 'hole' },
  ])
  await expect(onB.write(0, before)).rejects.toMatchObject({ code: 'ERR_VOLUME_READ_ONLY' })
  expect(await holds(await network.open(B, { key }), 0, after)).toBe(true)
  expect(await holds(onB, 0, before)).toBe(true)
})

test('snapshots under concurrent writes are equal on all replicas', async () => {
  await using network = await networkWith([A, B])
  const volume = await network.open(C)
  const ids = ['s0', 's1', 's2', 's3']
  const write = (at: number): Promise<void> => volume.write(at * 4096, randomBytes(CHUNK))
  await Promise.all(ids.flatMap((id) => [...[0, 5, 9, 3].map(write), volume.takeSnapshot(id)]))
  await write(1)
  for (const id of ids) {
    await using onA = await network.engine(C).snapshots.open(ID, { id, sizeBytes }, { on: [A] })
    await using onB = await network.engine(C).snapshots.open(ID, { id, sizeBytes }, { on: [B] })
    const content = Buffer.alloc(2 * CHUNK)
    await onA.read(0, content)
    expect([content.some(Boolean), await holds(onB, 0, content)]).toEqual([true, true])
  }
})

test('changes are listed in either direction, until a snapshot is removed', async () => {
  await using network = await networkWith([A, B])
  const volume = await network.open(A)
  const { snapshots } = network.engine(B)
  await using first = await snapshots.open(ID, await volume.takeSnapshot('first'))
  await volume.write(CHUNK - 4096, before.subarray(0, 8192))
  await volume.write(5 * MIB, before.subarray(0, 4096))
  await volume.resize(sizeBytes + 4096)
  await using second = await snapshots.open(ID, await volume.takeSnapshot('second'))
  const written = [
    { offset: 0, length: 2 * CHUNK },
    { offset: 5 * MIB, length: CHUNK },
  ]
  expect(await first.changesSince('second')).toEqual(written)
  expect(await second.changesSince('first')).toEqual([
    ...written,
    { offset: sizeBytes, length: 4096 },
  ])
  await snapshots.remove(ID, 'first')
  expect(Object.fromEntries(await snapshots.list(ID))).toEqual({ a: ['second'], b: ['second'] })
  expect(await second.changesSince('first')).toBeUndefined()
  await expect(holds(first, 0, before)).rejects.toMatchObject({
    code: 'ERR_VOLUME_SNAPSHOT_NOT_FOUND',
  })
  await expect(volume.takeSnapshot('a,b')).rejects.toThrow(RangeError)
})

test('a read goes on to the next replica when one is damaged or away', async () => {
  await using network = await networkWith([A, B])
  const volume = await network.open(C)
  await volume.write(0, before)
  const { snapshots } = network.engine(C)
  const taken = await volume.takeSnapshot('one')
  await using snapshot = await snapshots.open(ID, taken)
  await network.spoil(A, 0)
  expect(await holds(snapshot, 0, before)).toBe(true)
  await network.spoil(B, 0)
  await expect(holds(snapshot, 0, before)).rejects.toMatchObject({ code: 'ERR_VOLUME_CORRUPT' })
  await network.stop(B)
  expect(await holds(snapshot, CHUNK, before.subarray(CHUNK))).toBe(true)
  expect([...(await snapshots.list(ID)).keys()]).toEqual([A])
  await expect(snapshots.remove(ID, 'one')).rejects.toThrow('may remain on b')
  await expect(holds(snapshot, 0, before)).rejects.toMatchObject({ code: 'ERR_STORAGE_SNAPSHOT' })
})

test.for([true, false])(
  'a rollback reaches a replica without the snapshot (undo: %s)',
  async (hasUndo) => {
    const key = randomBytes(64)
    await using network = await networkWith([A], key)
    const user = await network.open(A, { key })
    await user.write(0, before)
    const taken = await user.takeSnapshot('one')
    await user.moveTo([A, B])
    await user.resize(sizeBytes + MIB)
    for (const offset of [MIB / 2, sizeBytes]) await user.write(offset, after)
    await user[Symbol.asyncDispose]()
    const volume = await network.open(C, { isMaintenance: true })
    await volume.takeSnapshot('undo')
    await volume.rollBack(taken, hasUndo ? { undo: 'undo' } : {})
    const lists = Object.fromEntries(await network.engine(C).snapshots.list(ID))
    expect(lists).toEqual({ a: ['one', 'undo'], b: ['undo'] })
    await volume.moveTo([B])
    await volume[Symbol.asyncDispose]()
    await expect(network.open(B, { key, resume: user.continuity })).rejects.toMatchObject({
      code: 'ERR_STORAGE_WRITES_LOST',
    })
    const whole = Buffer.concat([before], sizeBytes + MIB)
    expect(await holds(await network.open(B, { key }), 0, whole)).toBe(true)
  },
)

test('no snapshot is taken while a replica cannot keep any, and the volume goes on', async () => {
  await using network = await Network.of([B], sizeBytes)
  await network.start(A)
  await network.engine(A).create(ID, { sizeBytes }, [A, B])
  const volume = await network.open(A)
  await expect(volume.takeSnapshot('one')).rejects.toThrow('b has a replica, and is too old')
  await volume.write(0, before, { fua: true })
  expect(Object.fromEntries(await network.engine(A).snapshots.list(ID))).toEqual({ a: [], b: [] })
  expect(network.logged.filter((line) => line.includes('storage:lost'))).toEqual([])
})

test('a replica that is filled anew discards the snapshots of the former one', async () => {
  await using network = await networkWith([A, B])
  const volume = await network.open(A)
  await volume.takeSnapshot('one')
  await network.stop(B)
  await volume.write(0, before)
  rmSync(network.fileOf(B, 'copy.json'))
  await network.start(B)
  await network.until('in-sync in-sync')
  expect(existsSync(network.fileOf(B, 'snapshots'))).toBe(false)
})

describe.skipIf(noRing)(`the native data path ${noRing}`, () => {
  test('saves old data first, and goes on while snapshots are read and removed', async () => {
    await using network = await Network.of([B])
    await network.start(A, { slowMs: 600_000 })
    const engine = network.engine(A)
    await engine.create(ID, { sizeBytes }, [A, B])
    await using guest = await Guest.on(network, A)
    // This crosses a page of checksums, which ends within a chunk.
    const offset = 3.5 * MIB
    await guest.natively(() => guest.write(offset, before))
    const first = await guest.attachment.volume.takeSnapshot('first')
    await guest.natively()
    await guest.write(offset, after.subarray(0, CHUNK))
    await guest.attachment.volume.takeSnapshot('second')
    await guest.natively()
    const count = engine.nativeRequests
    for (const length of [MIB / 2, 4096, MIB]) {
      await guest.write(offset, after.subarray(0, length))
      for (const node of [A, B]) {
        await using snapshot = await engine.snapshots.open(ID, first, { on: [node] })
        expect(await holds(snapshot, offset, before)).toBe(true)
      }
      await engine.snapshots.remove(ID, 'second')
    }
    expect([await guest.holds(offset, after), engine.nativeRequests - count]).toEqual([true, 4])
  })

  test('keeps small writes out of a snapshot, on replicas of different formats', async () => {
    await using network = await Network.of([B])
    await network.start(A, { slowMs: 600_000 }, { snapshotFormat: () => 1 })
    const engine = network.engine(A)
    await engine.create(ID, { sizeBytes }, [A, B])
    await using guest = await Guest.on(network, A)
    const offset = 3.5 * MIB
    await guest.natively(() => guest.write(offset, before))
    const taken = await guest.attachment.volume.takeSnapshot('first')
    await guest.natively()
    const count = engine.nativeRequests
    // Blocks 126 and 127 lie on both sides of the end of a page of checksums.
    const blocks = [0, 5, 1, 126, 127, 5, 200]
    for (const block of blocks) await guest.write(offset + block * 4096, after.subarray(0, 4096))
    expect(engine.nativeRequests - count).toBe(blocks.length)
    for (const node of [A, B]) {
      await using snapshot = await engine.snapshots.open(ID, taken, { on: [node] })
      expect(await holds(snapshot, offset, before)).toBe(true)
      expect(globSync(`${network.root}/${node}/copies/*/snapshots/*.blocks`)).toHaveLength(
        node === A ? 0 : 1,
      )
    }
  })

  test('saves more small writes than one batch holds, and one that repairs a block', async () => {
    await using network = await Network.of([B])
    await network.start(A, { slowMs: 600_000 })
    const engine = network.engine(A)
    await engine.create(ID, { sizeBytes }, [A, B])
    await using guest = await Guest.on(network, A)
    await guest.natively(() => guest.write(0, before))
    const taken = await guest.attachment.volume.takeSnapshot('first')
    await guest.natively()
    const count = engine.nativeRequests
    const write = (at: number) => guest.write(at, after.subarray(at, at + 4 * 4096))
    const offsets = Array.from({ length: 63 }, (_, index) => (((index + 1) * 5) % 64) * 4 * 4096)
    await Promise.all(offsets.map(write))
    expect(engine.nativeRequests - count).toBe(offsets.length)
    await network.spoil(B, 0)
    await write(0)
    expect(await guest.holds(0, after)).toBe(true)
    await using snapshot = await engine.snapshots.open(ID, taken, { on: [A] })
    expect(await holds(snapshot, 0, before)).toBe(true)
    await using damaged = await engine.snapshots.open(ID, taken, { on: [B] })
    expect(await holds(damaged, CHUNK, before.subarray(CHUNK))).toBe(true)
  })
})

test('a scrub repairs a snapshot from another replica, and names one that is lost', async () => {
  await using network = await networkWith([A, B])
  await network.makePatient(A)
  const volume = await network.open(A)
  await volume.write(0, before)
  const taken = await volume.takeSnapshot('one')
  await volume.write(0, after)
  await volume.takeSnapshot('two')
  await volume.write(0, before, { fua: true })
  await network.spoil(A, CHUNK, 'snapshots/1.chunks')
  await network.spoil(B, 3 * CHUNK, 'snapshots/1.chunks')
  for (const node of [A, B]) await network.spoil(node, 0, 'snapshots/2.chunks')
  const lost = { lostBytes: 0, damagedSnapshots: ['two'] }
  expect(await volume.scrub()).toEqual({ repairedBytes: 2 * CHUNK, ...lost })
  for (const node of [A, B]) {
    await using snapshot = await network.engine(C).snapshots.open(ID, taken, { on: [node] })
    expect(await holds(snapshot, 0, before)).toBe(true)
  }
  expect(await volume.scrub()).toEqual({ repairedBytes: 0, ...lost })
})

test('a scrub repairs a chunk that was damaged before its snapshot saved it', async () => {
  await using network = await networkWith([A, B])
  await network.makePatient(A)
  const volume = await network.open(A)
  // The damage lies beyond what one request checks.
  const [size, last] = [24 * MIB, 23 * MIB]
  await volume.resize(size)
  await volume.write(0, Buffer.alloc(size, before), { fua: true })
  const taken = await volume.takeSnapshot('one')
  await network.spoil(B, last)
  await volume.write(0, Buffer.alloc(size, after), { fua: true })
  expect(await volume.scrub()).toEqual({ repairedBytes: CHUNK, lostBytes: 0 })
  await using snapshot = await network.engine(C).snapshots.open(ID, taken, { on: [B] })
  expect(await holds(snapshot, last, before)).toBe(true)
})

/** Opens a volume on A and B with the snapshot `one` of `before`, which is damaged on A. */
async function openWithDamage(network: Network) {
  const volume = await network.open(A)
  await volume.write(0, before)
  const taken = await volume.takeSnapshot('one')
  await volume.write(0, after, { fua: true })
  await network.spoil(A, CHUNK, 'snapshots/1.chunks')
  return { volume, taken }
}

test('a snapshot is repaired from the replica that leaves, unless a later move comes', async () => {
  await using network = await networkWith([A, B])
  await network.makePatient(A)
  const { volume, taken } = await openWithDamage(network)
  const replaced = volume.moveTo([B], { scrubsSnapshots: true }).catch((error: unknown) => error)
  await volume.moveTo([A, B])
  expect(await replaced).toMatchObject({ code: 'ERR_STORAGE_BUSY' })
  await network.spoil(A, CHUNK, 'snapshots/1.chunks')
  await volume.moveTo([A], { scrubsSnapshots: true })
  await using snapshot = await network.engine(C).snapshots.open(ID, taken)
  expect(await holds(snapshot, 0, before)).toBe(true)
})

test('a snapshot does not count as lost while another replica is away', async () => {
  await using network = await networkWith([A, B])
  await network.makePatient(A)
  const { volume } = await openWithDamage(network)
  await network.stop(B)
  expect(await volume.scrub()).toEqual({ repairedBytes: 0, lostBytes: 0 })
})
