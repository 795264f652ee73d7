/** Tests the snapshot files of a log on disk. */
import { mkdirSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import type { SnapshotReference } from '../../src/core/log-items.ts'
import { segmentName, snapshotName } from '../../src/core/log-segments.ts'
import { writeSnapshot } from '../../src/disk/snapshot-file.ts'
import {
  InvariantError,
  LogCorruptError,
  LogIncompleteError,
  type LogRecord,
} from '../../src/index.ts'
import {
  append,
  entryOf,
  fill,
  hardStateOf,
  indexesOf,
  makeFolder,
  numbers,
  open,
  recordOf,
  snapshotOf,
  START,
  summed,
  within,
} from './disk-kit.ts'

describe('snapshots', () => {
  it('taken locally: at most two are kept, and the segments they cover are deleted', async () => {
    using folder = makeFolder()
    const [first, second] = [new Uint8Array(600_000).fill(1), new Uint8Array(700_000).fill(2)]
    {
      await using log = await open(folder, { start: START })
      await fill(log, 12)
      await log.saveSnapshot({ ...snapshotOf(4, first), parts: [first] }, 2)
      expect(log.stats()).toMatchObject({ segments: 6, snapshotBytes: 600_003 })
      function* parts(): Iterable<Uint8Array> {
        for (let at = 0; at < second.length; at += 7_000) yield second.subarray(at, at + 7_000)
      }
      await log.saveSnapshot({ ...snapshotOf(9, second), parts: parts() }, 7)
      expect(log.stats()).toMatchObject({ segments: 4, snapshotBytes: 700_000 })
      // A snapshot older than the newest one is not kept.
      await log.saveSnapshot({ ...snapshotOf(8, first), parts: [first] }, 1)
      expect(log.stats().snapshotBytes).toBe(700_000)
    }
    // The spare segment is created in the background and abandoned on close, so ignore it.
    expect(folder.names.filter((name) => name !== 'log-7')).toEqual([
      'disk',
      ...numbers(3, 6).map((number) => `log-${number}`),
      'snapshot-9-1',
    ])
    await using log = await open(folder)
    expect(summed(log.storage.snapshot())).toEqual(summed(snapshotOf(9, second)))
    expect(log.storage.hardState.commit).toBe(9)
    expect(indexesOf(log)).toEqual(numbers(7, 12))
  })

  it('are written while appends continue', async () => {
    using folder = makeFolder()
    await using log = await open(folder, { start: START })
    await fill(log, 2)
    let [left, meanwhile] = [40, 0]
    function* parts(): Iterable<Uint8Array> {
      for (; left > 0; left--) {
        log.append(recordOf(log.storage.lastIndex + 1), true, () => meanwhile++)
        log.storage.persist(recordOf(log.storage.lastIndex + 1))
        yield new Uint8Array(100_000)
      }
    }
    const saving = log.saveSnapshot({ ...snapshotOf(2, new Uint8Array()), parts: parts() }, 2)
    await expect(log.saveSnapshot({ ...START, parts: [] }, 1)).rejects.toThrow(InvariantError)
    await saving
    expect(meanwhile).toBeGreaterThan(20)
  })

  it('from the leader are stored in their own files; their record replaces the log', async () => {
    using folder = makeFolder()
    const data = new Uint8Array(3_000_000).fill(9)
    {
      await using log = await open(folder, { start: START })
      await fill(log, 8)
      const order: number[] = []
      log.append({ hardState: hardStateOf(2, 8), entries: [] }, true, () => order.push(1))
      const record: LogRecord = {
        hardState: hardStateOf(2, 20),
        snapshot: snapshotOf(20, data),
        entries: [entryOf(21)],
      }
      // This snapshot is superseded while it is being written.
      const own = log.saveSnapshot({ ...snapshotOf(8, data), parts: [data] }, 3)
      log.append(record, true, () => order.push(2))
      await append(log, recordOf(22))
      expect(order).toEqual([1, 2])
      await own
      expect(folder.names).not.toContain('snapshot-8-1')
      const { bytes, segments, snapshotBytes } = log.stats()
      expect(bytes).toBeLessThan(300_000)
      expect([segments, snapshotBytes]).toEqual([1, 3_000_000])
    }
    expect(folder.names).toEqual(['disk', 'log-4', 'log-5', 'snapshot-14-1'])
    await using log = await open(folder)
    expect(summed(log.storage.snapshot())).toEqual(summed(snapshotOf(20, data)))
    expect(log.storage.hardState).toEqual(hardStateOf(2, 20))
    expect(indexesOf(log)).toEqual([21, 22])
  })

  it('that no record refers to are ignored and deleted', async () => {
    using folder = makeFolder()
    {
      await using log = await open(folder, { start: START })
      await fill(log, 2)
    }
    for (const name of [snapshotName({ term: 9, index: 99 }), `${segmentName(9)}.new`]) {
      writeFileSync(join(folder.path, name), 'unfinished', { mode: 0o600 })
    }
    await using log = await open(folder)
    expect(log.storage.snapshot()).toEqual(START)
    expect(readdirSync(folder.path)).not.toContain('snapshot-0000000000000063-0000000000000009')
    expect(readdirSync(folder.path).filter((name) => name.endsWith('.new'))).toEqual([])
  })

  it('fall back to the previous one if the newest is unreadable and the log allows', async () => {
    using folder = makeFolder()
    {
      await using log = await open(folder, { start: START })
      await fill(log, 6)
      await log.saveSnapshot({ ...snapshotOf(3, START.data), parts: [new Uint8Array(99)] }, 2)
      await log.saveSnapshot({ ...snapshotOf(5, START.data), parts: [new Uint8Array(99)] }, 2)
    }
    expect(folder.names.slice(-2)).toEqual(['snapshot-3-1', 'snapshot-5-1'])
    const newest = join(folder.path, snapshotName({ term: 1, index: 5 }))
    const bytes = readFileSync(newest)
    bytes[60] = 1
    writeFileSync(newest, bytes)
    {
      await using log = await open(folder)
      expect(log.storage.snapshot()?.id.index).toBe(3)
      expect(log.storage.hardState.commit).toBe(5)
      expect(indexesOf(log).slice(-3)).toEqual([4, 5, 6])
      await fill(log, 7)
    }
    expect(folder.names).not.toContain('snapshot-5-1')
    {
      await using log = await open(folder)
      expect(log.storage.snapshot()?.id.index).toBe(3)
      await fill(log, 9)
      await log.saveSnapshot({ ...snapshotOf(9, START.data), parts: [new Uint8Array(99)] }, 10)
    }
    expect(folder.names.filter((name) => name.startsWith('snapshot'))).toEqual(['snapshot-9-1'])
    const name = snapshotName({ term: 1, index: 9 })
    const whole = readFileSync(join(folder.path, name))
    truncateSync(join(folder.path, name), 100)
    const why = '60 bytes, 99 were written'
    await expect(open(folder)).rejects.toThrow(within(folder, new LogCorruptError(name, 100, why)))
    whole[60] = 1
    writeFileSync(join(folder.path, name), whole)
    const sum = 'its checksum does not match the log'
    await expect(open(folder)).rejects.toThrow(within(folder, new LogCorruptError(name, 40, sum)))
    rmSync(join(folder.path, name))
    await expect(open(folder)).rejects.toThrow(
      within(folder, new LogIncompleteError(name, 'the log refers to it')),
    )
  })

  it('with invalid arguments are refused', async () => {
    using folder = makeFolder()
    await using log = await open(folder, { start: START })
    await fill(log, 3)
    const save = (index: number, keepFrom: number): Promise<void> => {
      return log.saveSnapshot({ ...snapshotOf(index, START.data), parts: [] }, keepFrom)
    }
    await expect(save(4, 1)).rejects.toThrow(new InvariantError('snapshot 4 is beyond entry 3'))
    await expect(save(3, 5)).rejects.toThrow(new RangeError('keepFrom must be in 1..4, got 5'))
    await expect(save(3, 0)).rejects.toThrow(new RangeError('keepFrom must be in 1..4, got 0'))
    function* parts(): Iterable<Uint8Array> {
      yield new Uint8Array(300_000)
      throw new TypeError('the state cannot be told')
    }
    const failing = log.saveSnapshot({ ...snapshotOf(3, START.data), parts: parts() }, 1)
    await expect(failing).rejects.toThrow('the state cannot be told')
    expect(log.failed.aborted).toBe(false)
    await save(3, 4)
    expect(folder.names.filter((name) => name.startsWith('snapshot'))).toEqual([
      'snapshot-1-1',
      'snapshot-3-1',
    ])
  })

  it('have a size limit', async () => {
    using folder = makeFolder()
    mkdirSync(folder.path)
    const write = (bytes: number): Promise<SnapshotReference> => {
      const parts = [new Uint8Array(700), new Uint8Array(bytes - 700)]
      const place = { diskId: '0'.repeat(16), salt: 1, folder: folder.path, id: START.id }
      const { signal } = new AbortController()
      return writeSnapshot(place, { parts, chunkBytes: 500, signal, bytesMax: 2_048 })
    }
    expect(await write(2_048)).toMatchObject({ bytes: 2_048 })
    const why = 'parts must have 2048 bytes at most, got more'
    await expect(write(2_049)).rejects.toThrow(new RangeError(why))
    expect(readdirSync(folder.path)).toEqual([snapshotName(START.id)])
  })
})
