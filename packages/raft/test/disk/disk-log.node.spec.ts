/** Tests the durable log in real directories. */
import { chmodSync, cpSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { InvariantError, openDiskLog } from '../../src/index.ts'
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
  SEGMENT_BYTES,
  snapshotOf,
  START,
  summed,
} from './disk-kit.ts'

describe('a log on disk', () => {
  it('starts from the given state, and reopens as it was left', async () => {
    using folder = makeFolder()
    const data = new Uint8Array(70_000).fill(5)
    let diskId
    {
      await using log = await open(folder, { start: { ...START, data } })
      diskId = log.diskId
      expect(diskId).toMatch(/^[\da-f]{16}$/)
      expect(summed(log.storage.snapshot())).toEqual(summed({ ...START, data }))
      expect(log.storage.hardState).toEqual({ term: 1, vote: undefined, commit: 1 })
      await append(log, { hardState: hardStateOf(3, 1), ...recordOf(2, 5) })
      await append(log, { entries: [entryOf(4, 9, 3)] })
    }
    expect(statSync(folder.path).mode & 0o777).toBe(0o700)
    await using log = await open(folder, { start: snapshotOf(9, data) })
    expect(log.diskId).toBe(diskId)
    expect(summed(log.storage.snapshot())).toEqual(summed({ ...START, data }))
    expect(log.storage.hardState).toEqual(hardStateOf(3, 1))
    expect(indexesOf(log)).toEqual([2, 3, 4])
    expect(log.storage.entries(4, 5, Infinity)).toEqual([entryOf(4, 9, 3)])
  })

  it('keeps no segment in memory that it has read', async () => {
    using folder = makeFolder()
    const segmentBytes = 4 * 2 ** 20
    await (await open(folder, { segmentBytes, start: START }))[Symbol.asyncDispose]()
    const before = process.memoryUsage().arrayBuffers
    await using log = await open(folder, { segmentBytes })
    expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(segmentBytes / 2)
    expect(log.storage.snapshot()).toEqual(START)
  })

  it('without a start state waits to be added by a snapshot from the leader', async () => {
    using folder = makeFolder()
    {
      await using log = await open(folder)
      expect(log.storage.snapshot()).toBeUndefined()
      expect([log.storage.firstIndex, log.storage.lastIndex]).toEqual([1, 0])
      const snapshot = snapshotOf(7, Uint8Array.of(7), 2)
      await append(log, { hardState: hardStateOf(2, 7), snapshot, ...recordOf(8) })
    }
    await using log = await open(folder)
    expect(log.storage.snapshot()).toEqual(snapshotOf(7, Uint8Array.of(7), 2))
    expect(log.storage.hardState).toEqual(hardStateOf(2, 7))
    expect(indexesOf(log)).toEqual([8])
  })

  it('rolls over segments, even with frames larger than a segment', async () => {
    using folder = makeFolder()
    {
      await using log = await open(folder)
      await fill(log, 9)
      expect(log.stats().segments).toBe(5)
      await append(log, recordOf(10, 10, 200_000))
      await append(log, recordOf(11, 11, 10))
      await append(log, recordOf(12, 12, 300_000))
    }
    {
      await using log = await open(folder, { segmentBytes: 2 * SEGMENT_BYTES })
      expect(indexesOf(log)).toEqual(numbers(1, 12))
      await append(log, recordOf(13, 20, 10_000))
    }
    await using log = await open(folder)
    expect(indexesOf(log)).toEqual(numbers(1, 20))
    const [long] = log.storage.entries(12, 13, Infinity)
    expect(summed(long)).toEqual(summed(entryOf(12, 300_000)))
  })

  it('keeps every acknowledged write, whenever the process ends', async () => {
    using folder = makeFolder()
    using copies = makeFolder()
    let [durable, isSaving] = [1, false]
    await using log = await open(folder, { start: START })
    for (let next = 2; next < 80; next++) {
      const record = recordOf(next, next, (next * 977) % 9_000)
      log.append(record, true, () => {
        durable = next
        log.storage.persist(record)
      })
      if (next % 20 === 0) {
        isSaving = true
        const data = new Uint8Array(300_000).fill(durable)
        void log
          .saveSnapshot({ ...snapshotOf(durable, data), parts: [data] }, durable - 2)
          .then(() => (isSaving = false))
      }
      if (next % 3 > 0) continue
      const before = durable
      // Copy the current files, which is what a process crash would leave.
      const path = join(copies.path, String(next))
      cpSync(folder.path, path, { recursive: true })
      chmodSync(path, 0o700)
      await using copy = await openDiskLog({ folder: path, segmentBytes: SEGMENT_BYTES })
      const { storage } = copy
      expect(storage.lastIndex).toBeGreaterThanOrEqual(before)
      expect(storage.lastIndex).toBeLessThanOrEqual(next)
      expect(indexesOf(copy)).toEqual(numbers(storage.firstIndex, storage.lastIndex))
      expect(storage.snapshot()?.data[0]).toBe(storage.snapshot()?.id.index)
      await append(copy, recordOf(storage.lastIndex + 1))
    }
    await expect.poll(() => isSaving).toBe(false)
  })

  it('syncs once per turn, and once for all writes that arrived meanwhile', async () => {
    using folder = makeFolder()
    await using log = await open(folder)
    const { promise, resolve } = Promise.withResolvers<void>()
    const called: number[] = []
    for (const index of numbers(1, 300)) log.append(recordOf(index), true, () => called.push(index))
    expect(called).toEqual([])
    expect(log.stats()).toMatchObject({ appends: 300, waiting: 300, syncs: 0 })
    // By the end of this turn's microtasks, the first write has started.
    setImmediate(() => {
      for (const index of numbers(301, 600)) {
        log.append(recordOf(index), true, () => {
          called.push(index)
          if (index === 600) resolve()
        })
      }
    })
    await promise
    expect(called).toEqual(numbers(1, 600))
    expect(log.stats()).toMatchObject({ appends: 600, records: 600, waiting: 0, syncs: 2 })
  })

  it('limits the size of a frame, unless it holds a single record', async () => {
    using folder = makeFolder()
    await using log = await open(folder)
    // With its overhead, each entry counts as 1 MiB.
    const bytes = 2 ** 20 - 16
    await Promise.all(numbers(1, 4).map((index) => append(log, recordOf(index, index, bytes))))
    expect(log.stats().syncs).toBe(1)
    await Promise.all(numbers(5, 9).map((index) => append(log, recordOf(index, index, bytes))))
    expect(log.stats().syncs).toBe(3)
    await append(log, recordOf(10, 10, 5 * 2 ** 20))
    expect(log.stats().syncs).toBe(4)
  })

  it('acknowledges a lone commit index at once, and writes it with the next record', async () => {
    using folder = makeFolder()
    {
      await using log = await open(folder)
      await append(log, { hardState: hardStateOf(1, 0), ...recordOf(1, 4) })
      await append(log, { hardState: hardStateOf(1, 1), entries: [] }, false)
      await append(log, { hardState: hardStateOf(1, 2), entries: [] }, false)
      expect(log.stats()).toMatchObject({ appends: 3, records: 1, syncs: 1 })
      const order: string[] = []
      log.append(recordOf(5), true, () => order.push('record'))
      await append(log, { hardState: hardStateOf(1, 3), entries: [] }, false)
      expect(order).toEqual(['record'])
      expect(log.stats()).toMatchObject({ appends: 5, records: 3, syncs: 2 })
      await append(log, { hardState: hardStateOf(1, 4), entries: [] }, false)
      expect(log.stats().syncs).toBe(2)
    }
    {
      // Closing the log wrote the pending hard state.
      await using log = await open(folder)
      expect(log.storage.hardState).toEqual(hardStateOf(1, 4))
      await append(log, { hardState: hardStateOf(1, 5), entries: [] }, false)
      // The next hard state supersedes this one in the same write.
      await append(log, { hardState: hardStateOf(2, 5), entries: [] })
    }
    await using log = await open(folder)
    expect(log.storage.hardState).toEqual(hardStateOf(2, 5))
  })

  it('that is not persistent gets a new disk id each time', async () => {
    using folder = makeFolder()
    let diskId
    {
      await using log = await open(folder, { isDurable: false, start: START })
      diskId = log.diskId
      expect(log.storage.snapshot()).toEqual(START)
      await append(log, recordOf(2))
      await log.saveSnapshot({ ...START, parts: [] }, 1)
      expect(log.stats()).toMatchObject({ appends: 1, syncs: 0, segments: 0 })
    }
    {
      await using log = await open(folder, { isDurable: false })
      expect(log.diskId).not.toBe(diskId)
      expect(log.storage.lastIndex).toBe(0)
    }
    await (await open(folder))[Symbol.asyncDispose]()
    await expect(open(folder, { isDurable: false })).rejects.toThrow(/^isDurable must be true/)
  })

  it('validates the segment size', async () => {
    using folder = makeFolder()
    for (const segmentBytes of [0, 2 ** 16 - 4_096, 2 ** 16 + 1, 2 ** 30 + 4_096, Number.NaN]) {
      await expect(open(folder, { segmentBytes })).rejects.toThrow(/^segmentBytes must be/)
    }
  })
})

it('entries after a gap are not written, because they could not be read back', async () => {
  using folder = makeFolder()
  {
    await using log = await open(folder, { start: START })
    log.append(recordOf(3), true, () => {})
    expect(log.failed.reason).toEqual(new InvariantError('entry 3 does not follow 1'))
  }
  await (await open(folder))[Symbol.asyncDispose]()
})
