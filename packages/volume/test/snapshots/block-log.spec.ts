import { expect, it, onTestFinished, vi } from 'vitest'
import { BLOCK_BYTES, CHUNK_BYTES } from '../../src/constants.ts'
import { BlockLog, UNCHECKPOINTED_RECORDS_MAX } from '../../src/snapshots/block-log.ts'
import { CHECKPOINT_BYTES, decodeCheckpoint, HEADER_BYTES } from '../../src/snapshots/log-record.ts'
import { createMemoryFile } from '../unreliable-file.ts'
import { contentOf, Machine } from './snapshot-kit.ts'

const SIZE_BYTES = 16 * CHUNK_BYTES
const RECORD_BYTES = HEADER_BYTES + BLOCK_BYTES
const NEW = Buffer.alloc(BLOCK_BYTES, 9)
/** No two blocks of this are equal. */
const OLD = Buffer.alloc(SIZE_BYTES, 'old data.')
for (let at = 0; at < SIZE_BYTES; at += BLOCK_BYTES) OLD.writeUInt32LE(at, at)

/** Returns a machine whose snapshot `a` holds {@link OLD}. */
async function withSnapshot(format: 1 | 2 = 2): Promise<Machine> {
  const machine = new Machine(SIZE_BYTES)
  machine.format = format
  const volume = await machine.open()
  onTestFinished(() => machine.volume[Symbol.asyncDispose]())
  await volume.write(0, OLD)
  await volume.takeSnapshot('a')
  return machine
}

const isExact = async ({ volume }: Machine): Promise<boolean> =>
  OLD.equals(await contentOf(volume.openSnapshot('a')))

const writeEach = ({ volume }: Machine, chunks: readonly number[]): Promise<unknown> =>
  Promise.all(chunks.map((chunk) => volume.write(chunk * CHUNK_BYTES, NEW)))

function countFlushes({ opened }: Machine): () => number {
  const files = ['1.blocks', '1.chunks', '1.table'].flatMap((name) => opened.get(name) ?? [])
  const spies = files.map((file) => vi.spyOn(file, 'sync'))
  return () => spies.reduce((sum, spy) => sum + spy.mock.calls.length, 0)
}

it('saves only the blocks of concurrent small writes, with one flush', async () => {
  const machine = await withSnapshot()
  await machine.volume.changesSince('a') // This loads the tables.
  const flushes = countFlushes(machine)
  const reads = vi.spyOn(machine.live.image, 'read')
  await writeEach(machine, [0, 1, 2, 3, 4, 5, 6, 7])
  expect(flushes()).toBe(1)
  expect(reads.mock.calls.map(([target]) => target.length)).toEqual(Array(8).fill(BLOCK_BYTES))
  expect(await isExact(machine)).toBe(true)
})

it.each([1, 2] as const)('saves blocks that a borrower has read, in format %i', async (format) => {
  const machine = await withSnapshot(format)
  const loan = await machine.lend()
  const flushes = countFlushes(machine)
  const reads = vi.spyOn(machine.live.image, 'read')
  const blocks = [40, 3, 41, 100, 45]
  const parts = blocks.map((block) => OLD.subarray(block * BLOCK_BYTES, (block + 1) * BLOCK_BYTES))
  await loan.saveOld({ blocks, bytes: Buffer.concat(parts) })
  // Format 1 reads and saves the three chunks.
  expect([flushes(), reads.mock.calls.length]).toEqual(format === 2 ? [1, 0] : [2, 3])
  for (const block of blocks) await machine.live.volume.write(block * BLOCK_BYTES, NEW)
  await machine.losePower()
  await machine.open()
  expect(await isExact(machine)).toBe(true)
})

it('saves ahead of small sequential writes', async () => {
  const machine = await withSnapshot()
  for (let at = 0; at < CHUNK_BYTES; at += BLOCK_BYTES) await machine.volume.write(at, NEW)
  const flushes = countFlushes(machine)
  for (let at = 0; at < CHUNK_BYTES; at += BLOCK_BYTES)
    await machine.volume.write(CHUNK_BYTES + at, NEW)
  expect([flushes(), await isExact(machine)]).toEqual([2, true])
})

it('flushes the records of a killed process before a write relies on them', async () => {
  const machine = await withSnapshot()
  machine.opened.get('1.blocks')!.isSyncFailing = true
  await expect(writeEach(machine, [0])).rejects.toThrow('EIO')
  await machine.kill()
  await machine.open()
  await machine.volume.write(0, NEW, { fua: true })
  await machine.losePower()
  await machine.open()
  expect(await isExact(machine)).toBe(true)
})

it('replays neither a torn record, nor an intact one that it has left behind', async () => {
  const machine = await withSnapshot()
  await machine.volume.changesSince('a')
  // The log is then long enough for the records below to come without padding or checkpoint.
  await writeEach(machine, [8, 9, 10, 11, 12, 13])
  const end = BLOCK_BYTES + 6 * RECORD_BYTES
  const file = machine.opened.get('1.blocks')!
  file.isSyncFailing = true
  await expect(writeEach(machine, [0, 1])).rejects.toThrow('EIO')
  await file.rot(end + 100)
  await machine.losePower(() => true)
  await machine.open()
  expect(await isExact(machine)).toBe(true)

  // This record takes the place of the torn one, and the power fails before its padding is stored.
  const stale = Buffer.alloc(RECORD_BYTES)
  await machine.stored.get('1.blocks')!.read(stale, end + RECORD_BYTES)
  await machine.volume.write(CHUNK_BYTES + BLOCK_BYTES, NEW, { fua: true })
  await machine.losePower()
  await machine.stored.get('1.blocks')!.write(stale, end + RECORD_BYTES)
  await machine.open()
  expect(await isExact(machine)).toBe(true)
})

it('leaves few records to replay, even if they are of zeroes and take little space', async () => {
  const records = createMemoryFile()
  const log = await BlockLog.open([records, createMemoryFile()])
  const append = (count: number, within: number, byte: number): Promise<void> => {
    const offsets = Array.from({ length: count }, (_, chunk) => chunk * CHUNK_BYTES + within)
    const runs = offsets.map((offset) => ({ offset, length: BLOCK_BYTES }))
    return log.append(runs, async (_, target) => target.fill(byte).length > 0)
  }
  const checkpoint = async (): Promise<number> => {
    const bytes = Buffer.alloc(CHECKPOINT_BYTES)
    await records.read(bytes, 0)
    return decodeCheckpoint(bytes).position
  }
  // The log is then so long that its size asks for no checkpoint below.
  await append(100, 0, 1)
  await log.settle()
  const before = await checkpoint()
  await append(UNCHECKPOINTED_RECORDS_MAX, BLOCK_BYTES, 0)
  await expect.poll(checkpoint).toBe(before + UNCHECKPOINTED_RECORDS_MAX * HEADER_BYTES)
})

it.each([4, 8, 16, HEADER_BYTES])('finds and repairs damage at byte %i of a record', async (at) => {
  const machine = await withSnapshot()
  await writeEach(machine, [1])
  const { volume } = machine
  await machine.opened.get('1.blocks')!.rot(BLOCK_BYTES + at)
  await expect(isExact(machine)).rejects.toMatchObject({ code: 'ERR_VOLUME_CORRUPT' })
  expect(await volume.checkSnapshot('a', 0)).toEqual({ offset: CHUNK_BYTES, length: CHUNK_BYTES })
  await volume.repairSnapshot('a', CHUNK_BYTES, OLD.subarray(CHUNK_BYTES, 2 * CHUNK_BYTES))
  expect([await volume.checkSnapshot('a', 0), await isExact(machine)]).toEqual([undefined, true])
})

it('merges its blocks into a snapshot of format 1', async () => {
  const machine = await withSnapshot(1)
  machine.format = 2
  await machine.volume.takeSnapshot('b')
  await writeEach(machine, [0, 1])
  await machine.volume.removeSnapshot('b')
  await machine.volume.write(BLOCK_BYTES, NEW)
  expect([...machine.stored.keys()]).toEqual(['1.table', '1.chunks'])
  expect(await isExact(machine)).toBe(true)
})
