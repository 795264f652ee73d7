/** Tests the log in processes that are killed, and on a full disk. */
import { mkdirSync } from 'node:fs'
import { expect, test } from 'vitest'
import { LogLockedError, openDiskLog } from '../../src/index.ts'
import {
  entryOf,
  makeFolder,
  noSmallDisk,
  runLimited,
  runOnSmallDisk,
  runUntilKilled,
  SEGMENT_BYTES,
  summed,
} from './disk-kit.ts'

const KILLS = 3

test('a killed process loses no acknowledged write', async () => {
  using folder = makeFolder()
  let saved = 1
  for (let life = 1; life <= KILLS; life++) {
    const args = [folder.path, String(life * 7_919)]
    const { lines, complaint } = await runUntilKilled('log-writer.ts', args, 20 + life * 30)
    expect(complaint).toBe('')
    expect(lines[0]).toMatch(/^open \d+$/)
    const durable = Number(lines.findLast((line) => /^\d+$/.test(line)))
    for (const line of lines) if (line.startsWith('saved ')) saved = Number(line.slice(6))
    await using log = await openDiskLog({ folder: folder.path, segmentBytes: SEGMENT_BYTES })
    const { storage } = log
    expect(storage.lastIndex).toBeGreaterThanOrEqual(durable)
    expect(storage.snapshot()?.id.index).toBeGreaterThanOrEqual(saved)
    // The child process chose the entries' lengths at random, so take them as found.
    const first = Math.max(2, storage.firstIndex)
    for (const entry of storage.entries(first, storage.lastIndex + 1, Infinity)) {
      const bytes = entry.kind === 'normal' ? entry.data.length : 0
      expect(summed(entry)).toEqual(summed(entryOf(entry.index, bytes)))
    }
    const data = storage.snapshot()?.data
    expect(data?.every((byte) => byte === data[0])).toBe(saved > 1)
  }
  expect(saved).toBeGreaterThan(1)
})

test('while one process has a log open, no other can open it', async () => {
  using folder = makeFolder()
  await using _ = await openDiskLog({ folder: folder.path, segmentBytes: SEGMENT_BYTES })
  const { lines, complaint } = await runUntilKilled('log-writer.ts', [folder.path], 1)
  expect(lines).toEqual([])
  expect(complaint).toContain("code: 'ERR_RAFT_LOG_LOCKED'")
  await expect(openDiskLog({ folder: folder.path })).rejects.toBeInstanceOf(LogLockedError)
})

test('a failed write is fatal, and loses no acknowledged write', async () => {
  using folder = makeFolder()
  // The unit is 512 or 1,024 bytes, depending on the shell. Either way a segment fits, and the long
  // frame does not.
  const { lines, complaint } = runLimited('failing-log.ts', [folder.path], 'ulimit -f 250')
  expect(complaint).toBe('')
  const [failure, ...more] = lines
  expect(failure).toMatch(/^ERR_RAFT_DISK disk I\/O failed at .*\/log-0000000000000002: EFBIG/)
  expect(more).toEqual(['snapshot: true'])
  await using log = await openDiskLog({ folder: folder.path, segmentBytes: SEGMENT_BYTES })
  expect(log.storage.lastIndex).toBe(2)
  expect(log.stats().tornBytes).toBeGreaterThan(100_000)
})

test.skipIf(noSmallDisk !== '')(
  `a full disk is fatal, and loses no acknowledged write${noSmallDisk}`,
  () => {
    using folder = makeFolder()
    mkdirSync(folder.path)
    const { lines, complaint } = runOnSmallDisk('full-disk-log.ts', {
      mountPoint: folder.path,
      bytes: 2 ** 20,
    })
    expect(complaint).toBe('')
    expect(lines).toEqual([
      'failed: ERR_RAFT_DISK_FULL, after some: true',
      'ERR_RAFT_DISK_FULL',
      'found: 0 more than was called back',
      'snapshot: ERR_RAFT_DISK_FULL',
      'failed: ERR_RAFT_DISK_FULL',
      'goes on after 1',
    ])
  },
)
