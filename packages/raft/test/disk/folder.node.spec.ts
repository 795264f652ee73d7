/** Tests opening a log whose files were changed while it was closed. */
import {
  chmodSync,
  copyFileSync,
  cpSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { describe, expect, it } from 'vitest'
import { sealFileHead } from '../../src/core/file-headers.ts'
import { segmentName, snapshotName } from '../../src/core/log-segments.ts'
import { checksum } from '../../src/disk/disk-format.ts'
import {
  LogCorruptError,
  LogForeignError,
  LogIncompleteError,
  LogLockedError,
  LogUnsafePathError,
  LogVersionError,
} from '../../src/index.ts'
import {
  append,
  fill,
  indexesOf,
  makeFolder,
  numbers,
  open,
  recordOf,
  SEGMENT_BYTES,
  START,
  snapshotOf,
  within,
} from './disk-kit.ts'

describe('a torn write', () => {
  it('at the end is truncated, and overwritten by later writes', async () => {
    using folder = makeFolder()
    {
      await using log = await open(folder, { start: START })
      await append(log, recordOf(2, 4))
      await append(log, recordOf(5, 12, 1_100))
    }
    const path = join(folder.path, segmentName(1))
    const bytes = readFileSync(path)
    // The file holds the header, the start, entries 2 to 4, and a frame of just over two pages.
    // Erase that frame's second page.
    bytes.fill(0, 4 * 4_096, 5 * 4_096)
    writeFileSync(path, bytes)
    {
      await using log = await open(folder)
      expect(indexesOf(log)).toEqual([2, 3, 4])
      expect(log.stats().tornBytes).toBe(3 * 4_096)
      await append(log, recordOf(5))
    }
    {
      await using log = await open(folder)
      expect(indexesOf(log)).toEqual([2, 3, 4, 5])
      expect(log.stats().tornBytes).toBe(0)
    }
    truncateSync(path, 3 * 4_096 + 30)
    {
      await using log = await open(folder)
      expect(indexesOf(log)).toEqual([2, 3, 4])
      expect(statSync(path).size).toBe(SEGMENT_BYTES)
      await fill(log, 9)
    }
    await using log = await open(folder)
    expect(indexesOf(log)).toEqual(numbers(2, 9))
  })

  it('in the middle is corruption', async () => {
    using folder = makeFolder()
    {
      await using log = await open(folder, { start: START })
      await append(log, recordOf(2))
      await append(log, recordOf(3))
    }
    const path = join(folder.path, segmentName(1))
    const bytes = readFileSync(path)
    bytes.fill(0, 2 * 4_096, 3 * 4_096)
    writeFileSync(path, bytes)
    const why = 'record 3 follows at byte 12288'
    await expect(open(folder)).rejects.toThrow(
      within(folder, new LogCorruptError(segmentName(1), 8_192, why)),
    )
  })
})

describe('a log directory', () => {
  it('is locked by one owner', async () => {
    using folder = makeFolder()
    const log = await open(folder)
    await expect(open(folder)).rejects.toThrow(new LogLockedError(folder.path))
    await log[Symbol.asyncDispose]()
    await log[Symbol.asyncDispose]()
    await (await open(folder))[Symbol.asyncDispose]()
    expect(folder.names).toEqual(['disk', 'log-1'])
  })

  it('must be private to this user', async () => {
    using folder = makeFolder()
    mkdirSync(folder.path, { mode: 0o750 })
    chmodSync(folder.path, 0o750)
    await expect(open(folder)).rejects.toThrow(LogUnsafePathError)
    chmodSync(folder.path, 0o700)
    await (await open(folder))[Symbol.asyncDispose]()
    const path = join(folder.path, segmentName(1))
    chmodSync(path, 0o604)
    await expect(open(folder)).rejects.toThrow(/mode 0604 lets others in/)
    chmodSync(path, 0o600)
    renameSync(path, join(folder.path, 'elsewhere'))
    symlinkSync('elsewhere', path)
    await expect(open(folder)).rejects.toThrow(/it is a symbolic link/)
    rmSync(path)
    mkdirSync(path)
    await expect(open(folder)).rejects.toThrow(/it is not a file/)
    using file = makeFolder()
    writeFileSync(file.path, '')
    await expect(open(file)).rejects.toThrow(/it is not a directory/)
  })

  it('whose creation was interrupted is recreated', async () => {
    using folder = makeFolder()
    let diskId
    {
      await using log = await open(folder)
      diskId = log.diskId
    }
    const path = join(folder.path, 'disk')
    const identity = readFileSync(path)
    {
      // Mark the disk as still being created, as a crash before the last step would leave it.
      using other = makeFolder()
      cpSync(folder.path, other.path, { recursive: true })
      chmodSync(other.path, 0o700)
      const head = { magic: 'MYRAFTid', diskId, numbers: [1, 0] } as const
      writeFileSync(join(other.path, 'disk'), sealFileHead(head, checksum))
      await using log = await open(other, { start: START })
      expect(log.diskId).toBe(diskId)
      expect(log.storage.snapshot()).toEqual(START)
    }
    rmSync(path)
    const missing = within(folder, new LogIncompleteError('disk', `${segmentName(1)} exists`))
    await expect(open(folder)).rejects.toThrow(missing)
    identity[30] = 9
    writeFileSync(path, identity, { mode: 0o600 })
    const damaged = within(
      folder,
      new LogCorruptError('disk', 0, 'the header checksum does not match'),
    )
    await expect(open(folder)).rejects.toThrow(damaged)
  })

  it('with foreign or missing files is refused, with a specific error for each', async () => {
    using folder = makeFolder()
    using other = makeFolder()
    for (const one of [folder, other]) {
      await using log = await open(one, { start: START })
      await fill(log, 5)
      await log.saveSnapshot({ ...snapshotOf(3, START.data), parts: [] }, 2)
    }
    const at = (name: string): string => join(folder.path, name)
    const attempt = async (change: () => void): Promise<unknown> => {
      cpSync(folder.path, `${folder.path}.kept`, { recursive: true })
      change()
      const error: unknown = await open(folder).then(
        (log) => log[Symbol.asyncDispose](),
        (reason: unknown) => reason,
      )
      rmSync(folder.path, { recursive: true })
      renameSync(`${folder.path}.kept`, folder.path)
      chmodSync(folder.path, 0o700)
      return error
    }
    const [one, two] = [segmentName(1), segmentName(2)]
    const foreign = await attempt(() => copyFileSync(join(other.path, two), at(two)))
    expect(foreign).toBeInstanceOf(LogForeignError)
    expect(foreign).toMatchObject({ file: two })
    const copy = await attempt(() => copyFileSync(at(one), at(two)))
    expect(copy).toEqual(
      within(folder, new LogForeignError(two, 'its header identifies it as 1, 0')),
    )
    const twice = await attempt(() => copyFileSync(at(one), at(`${one}~`)))
    expect(twice).toBeInstanceOf(LogForeignError)
    const missing = await attempt(() => rmSync(at(two)))
    expect(missing).toBeInstanceOf(LogIncompleteError)
    const state = snapshotName({ term: 1, index: 3 })
    const state2 = await attempt(() => copyFileSync(join(other.path, state), at(state)))
    expect(state2).toBeInstanceOf(LogForeignError)
    const version = await attempt(() => {
      const bytes = readFileSync(at('disk'))
      bytes[8] = 7
      bytes.writeUInt32LE(crc32(bytes.subarray(0, 36)), 36)
      writeFileSync(at('disk'), bytes)
    })
    expect(version).toEqual(within(folder, new LogVersionError('disk', { version: 7, known: 1 })))
    // Files with other names are ignored.
    expect(await attempt(() => writeFileSync(at('lost+found'), ''))).toBeUndefined()
  })
})
