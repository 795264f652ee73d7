import { randomBytes } from 'node:crypto'
import { readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import type { NodeId } from '@mycelium/interface'
import type { VolumeOperation } from '@mycelium/interface/testing'
import { createLeaseClient } from '@mycelium/lease'
import { afterEach, expect, test } from 'vitest'
import { REQUESTS_MAX, VOLUME_BYTES_MAX } from '../../src/constants.ts'
import { createEmbeddedEngine, type ReplicatedVolume, type WaitReason } from '../../src/index.ts'
import { encodeFrame } from '../../src/wire.ts'
import { A, B, C, holds, ID, MIB, Network } from '../storage-kit.ts'

const SIZE = 32 * MIB
const BOTH = 'in-sync in-sync'
const data = randomBytes(2 * MIB)
const block = randomBytes(4096)

let network: Network
afterEach(() => network[Symbol.asyncDispose]())

async function begin(
  on: NodeId[],
  { isInMemory = false, copiesMin = 1, sizeBytes = SIZE, isPatient = false } = {},
): Promise<ReplicatedVolume> {
  network = await Network.of([A, B, C], isInMemory ? SIZE : undefined)
  if (isPatient) await network.makePatient(A)
  await network.engine(A).create(ID, { sizeBytes, copiesMin }, on)
  return await network.open(A)
}

const waiting = (reason: WaitReason | undefined): Promise<void> =>
  new Promise((resolve) => {
    network.engine(A).addEventListener('waiting', ({ detail }) => {
      if (detail.reason === reason) resolve()
    })
  })
const isEqual = (one: NodeId, other: NodeId): boolean =>
  readFileSync(network.fileOf(one)).equals(readFileSync(network.fileOf(other)))

test('a returning replica is compared only in marked regions and sent the changes', async () => {
  const first = await begin([A, B], { isInMemory: true })
  for (const at of [0, 8, 16]) await first.write(at * MIB, data)
  await network.until(BOTH)
  await first[Symbol.asyncDispose]()
  await network.stop(B)
  await (await network.open(A)).write(9 * MIB, block)
  await network.until('in-sync stale')
  await network.open(C)
  const seen: VolumeOperation[] = []
  network.disks.get(B)!.onOperation = (operation) => void seen.push(operation)
  await network.start(B)
  await network.until(BOTH)
  expect(seen.filter(({ type }) => type === 'write')).toMatchObject([
    { offset: 9 * MIB, length: 2 ** 16 },
  ])
  expect(seen.filter(({ offset = 8 * MIB }) => offset < 8 * MIB || offset >= 12 * MIB)).toEqual([])
})

test('opening waits for the in-sync replica and never uses a stale one', async () => {
  const volume = await begin([B, C])
  await network.stop(B)
  await volume.resize(4 * SIZE + 4096)
  await volume.write(4 * SIZE, block, { fua: true })
  await network.release()
  await network.stop(C)
  await network.start(B)
  const opening = network.open(A)
  await waiting('copies')
  await network.start(C)
  await opening
  await network.until(BOTH)
  expect(await holds(await network.open(B), 4 * SIZE, block)).toBe(true)
})

test('when all replicas lose power, the owner resends unflushed writes', async () => {
  const volume = await begin([B, C], { isInMemory: true })
  await volume.write(0, data)
  await network.losePower([B, C])
  await volume.flush()
  expect(await holds(volume, 0, data)).toBe(true)
})

test('if the owner is lost with all replicas, resume fails and the socket changes', async () => {
  await (await begin([B, C], { isInMemory: true }))[Symbol.asyncDispose]()
  const engine = network.engine(A)
  const first = await engine.attach(ID, network.writer!)
  await first.volume.write(0, data)
  await network.release()
  await network.losePower([B, C])
  const writer = await engine.acquire(ID)
  await expect(engine.attach(ID, writer, { resume: first.continuity })).rejects.toMatchObject({
    code: 'ERR_STORAGE_WRITES_LOST',
  })
  expect((await engine.attach(ID, writer)).uri).not.toBe(first.uri)
})

test('maintenance keeps the continuity, and also opens a volume after a reboot', async () => {
  await (await begin([B, C], { isInMemory: true }))[Symbol.asyncDispose]()
  const engine = network.engine(A)
  const { continuity } = await engine.status(ID)
  const maintain = async (): Promise<number> => {
    await using volume = await engine.open(ID, { writer: network.writer! }, { isMaintenance: true })
    return volume.continuity
  }
  expect(await maintain()).toBe(continuity)
  await network.losePower([B, C])
  expect(await maintain()).toBeGreaterThan(continuity)
})

test('a full replica is skipped; if it is the last, writes wait but reads do not', async () => {
  const volume = await begin([A, B], { isInMemory: true })
  network.disks.get(B)!.isFull = true
  await volume.write(0, data)
  await network.until('in-sync full')
  network.disks.get(A)!.isFull = true
  const writes = Array.from({ length: 200 }, (_, at) => volume.write(8 * MIB + at * 4096, block))
  await waiting('full')
  expect(await holds(volume, 0, data)).toBe(true)
  for (const disk of network.disks.values()) disk.isFull = false
  await Promise.all([...writes, waiting(undefined), network.until(BOTH)])
  expect(await holds(await network.open(B), 8 * MIB, block)).toBe(true)
})

test('a replica whose flush failed is excluded until its machine reboots', async () => {
  const volume = await begin([A, B], { isInMemory: true })
  network.disks.get(B)!.isFlushFailing = true
  await volume.write(0, data, { fua: true })
  await network.until('in-sync failed')
  // Other requests are refused as soon as the flush has failed, so the record may be first.
  await expect
    .poll(() => readFileSync(network.fileOf(B, 'copy.json'), 'utf8'), { timeout: 30_000 })
    .toContain('"failedBoot":"boot0"')
  network.disks.get(B)!.isFlushFailing = false
  await network.losePower([B])
  await network.until(BOTH)
  expect(await holds(await network.open(B), 0, data)).toBe(true)
})

test('below copiesMin, writes wait until a failed replica is replaced', async () => {
  const volume = await begin([A, B], { copiesMin: 2 })
  await volume.write(0, data)
  const said = waiting('copies')
  await network.stop(B)
  const written = volume.write(8 * MIB, data)
  expect(await Promise.race([written, said.then(() => 'waits')])).toBe('waits')
  await expect(volume.moveTo([A])).rejects.toThrow(RangeError)
  await Promise.all([volume.moveTo([A, C]), written])
  expect(isEqual(A, C)).toBe(true)
  await network.start(B)
  await volume.moveTo([B, C])
  expect([isEqual(B, C), network.copiesOn(A)]).toEqual([true, []])
})

test.each([
  ['its image is gone', () => rmSync(network.fileOf(B)), 'there is no volume'],
  ['its marks are gone', () => rmSync(network.fileOf(B, 'marks')), 'ENOENT'],
  [
    'it is of a later version',
    () => writeFileSync(network.fileOf(B, 'copy.json'), '{"version":2}'),
    'version must be 1, got 2',
  ],
])('a replica is not used when %s, and is refilled once deleted', async (_, harm, said) => {
  const first = await begin([A, B])
  await first.write(0, data)
  await first[Symbol.asyncDispose]()
  await network.stop(B)
  harm()
  await network.start(B)
  expect(await holds(await network.open(B), 0, data)).toBe(true)
  await network.until('in-sync stale')
  expect(network.logged.join()).toContain(said)
  await network.release()
  await network.stop(B)
  rmSync(network.copiesOn(B)[0]!, { recursive: true })
  await network.start(B)
  await network.open(B)
  await network.until(BOTH)
  expect(isEqual(A, B)).toBe(true)
})

test('reads and scrubs repair corruption, and report blocks lost on every replica', async () => {
  const volume = await begin([A, B], { isPatient: true })
  await volume.write(0, data, { fua: true })
  await network.until(BOTH)
  await Promise.all([network.spoil(A, 0), network.spoil(B, 4096)])
  expect(await holds(volume, 0, data)).toBe(true)
  expect(isEqual(A, B)).toBe(true)
  await network.spoil(B, MIB)
  expect(await volume.scrub()).toEqual({ repairedBytes: 2 ** 16, lostBytes: 0 })
  expect(isEqual(A, B)).toBe(true)
  const damaged: number[] = []
  network.engine(A).addEventListener('damaged', ({ detail }) => damaged.push(detail.offset))
  await Promise.all([network.spoil(A, 8192), network.spoil(B, 8192)])
  expect([(await volume.scrub()).lostBytes, damaged]).toEqual([4096, [8192]])
  await expect(holds(volume, 0, data)).rejects.toMatchObject({
    code: 'ERR_VOLUME_CORRUPT',
    offset: 8192,
  })
})

test('corruption in zeroed blocks is repaired too', async () => {
  const volume = await begin([A, B], { sizeBytes: MIB, isPatient: true })
  await volume.write(0, Buffer.alloc(MIB), { fua: true })
  await network.until(BOTH)
  await network.spoil(A, 0)
  await volume.scrub()
  expect(isEqual(A, B)).toBe(true)
  await Promise.all([network.spoil(A, 0), network.spoil(B, 4096)])
  await volume.scrub()
  expect(await volume.scrub()).toEqual({ repairedBytes: 0, lostBytes: 0 })
})

test('a replica with corrupt checksums accepts writes and is repaired', async () => {
  const first = await begin([A, B], { copiesMin: 2, sizeBytes: 3 * MIB })
  await first.write(0, data)
  await first[Symbol.asyncDispose]()
  await network.stop(B)
  await network.spoil(B, 100, 'sums')
  await network.start(B)
  const volume = await network.open(A)
  await volume.write(data.length, block)
  await volume.scrub()
  expect(await volume.scrub()).toEqual({ repairedBytes: 0, lostBytes: 0 })
  expect(isEqual(A, B)).toBe(true)
})

test('aborted reads do not accumulate on a frozen replica', async () => {
  const volume = await begin([A], { isInMemory: true })
  const frozen = Promise.withResolvers<void>()
  let reads = 0
  network.disks.get(A)!.onOperation = ({ type }) => {
    if (type === 'read') reads++
    return frozen.promise
  }
  for (let count = 0; count < 2 * REQUESTS_MAX; count++) {
    const impatient = new AbortController()
    const reading = volume.read(0, new Uint8Array(4096), { signal: impatient.signal })
    impatient.abort()
    await expect(reading).rejects.toThrow()
  }
  frozen.resolve()
  await volume.write(0, block)
  expect(reads).toBeLessThanOrEqual(REQUESTS_MAX)
})

test('the user of a removed volume cannot resume on a new volume with the same id', async () => {
  const { continuity: resume } = await begin([A])
  await network.release()
  const engine = network.engine(A)
  await engine.remove(ID)
  await engine.create(ID, { sizeBytes: SIZE }, [A])
  await (await network.open(A))[Symbol.asyncDispose]()
  const resumed = engine.open(ID, { writer: network.writer! }, { resume })
  await expect(resumed).rejects.toMatchObject({ code: 'ERR_STORAGE_WRITES_LOST' })
})

test('the largest volume is thin-provisioned, and discard frees space', async () => {
  const volume = await begin([A, B], { sizeBytes: VOLUME_BYTES_MAX })
  const taken = (): number => Math.round((statSync(network.fileOf(B)).blocks * 512) / MIB)
  await volume.write(VOLUME_BYTES_MAX - data.length, data, { fua: true })
  await network.until(BOTH)
  expect(taken()).toBe(2)
  await volume.discard(VOLUME_BYTES_MAX - data.length, data.length)
  expect(taken()).toBe(0)
  await expect(volume.resize(VOLUME_BYTES_MAX + 4096)).rejects.toThrow(RangeError)
})

test('a removed volume or a failed creation leaves nothing behind', async () => {
  await (await begin([A, B]))[Symbol.asyncDispose]()
  await network.release()
  await network.engine(C).remove(ID)
  await network.stop(C)
  await expect(network.engine(A).create(ID, { sizeBytes: SIZE }, [A, B, C])).rejects.toMatchObject({
    code: 'ERR_STORAGE_COPY',
    node: C,
  })
  expect([A, B].flatMap((node) => network.copiesOn(node))).toEqual([])
})

test('a directory or volume can be opened only once, and stop ends pending calls', async () => {
  const volume = await begin([B])
  const { engine, channels } = network.nodes.get(A)!
  await using leases = createLeaseClient({}, { self: A, socketPath: network.socketPath })
  const twin = createEmbeddedEngine(
    { channels, leases },
    { self: A, folder: join(network.root, A) },
  )
  const [busy, writer] = [{ code: 'ERR_STORAGE_BUSY' }, network.writer!]
  await expect(twin.start()).rejects.toMatchObject(busy)
  await expect(engine.open(ID, { writer })).rejects.toMatchObject(busy)
  await expect(network.engine(C).open(ID, { writer })).rejects.toThrow(RangeError)
  await network.stop(B)
  const written = volume.write(0, block).catch((error: unknown) => error)
  await engine.stop()
  expect(await written).toMatchObject({ code: 'ERR_VOLUME_CLOSED' })
  await expect(engine.status(ID)).rejects.toMatchObject({ code: 'ERR_STORAGE_CLOSED' })
})

test('a bad name, a corrupt message or too many requests close only that channel', async () => {
  const volume = await begin([A], { isInMemory: true })
  const held = Promise.withResolvers<void>()
  network.disks.get(B)!.onOperation = () => held.promise
  const message = { type: 'hello', epoch: 1n, sizeBytes: SIZE, disk: '', isNew: true } as const
  const hello = encodeFrame({ id: 1, message }, crc32)
  const talk = async (name: string, frames: Uint8Array[]): Promise<void> => {
    const channel = await network.nodes.get(C)!.channels.open(B, `storage/${name}`)
    for (const frame of frames) await channel.send(frame)
    await channel.receive().next()
  }
  const name = `other.${'0'.repeat(32)}`
  await expect(talk('no/name', [hello])).rejects.toThrow()
  await expect(talk(name, [hello.with(9, 1)])).rejects.toThrow()
  await expect(talk(name, new Array<Uint8Array>(REQUESTS_MAX + 1).fill(hello))).rejects.toThrow()
  held.resolve()
  expect(network.logged.join()).toMatch(/wrong checksum.*too many requests/)
  await volume.write(0, block)
})
