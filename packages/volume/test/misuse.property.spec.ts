/** Calls volumes and their factories with wrong types, twice, and after closing. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ABORTABLE, type Calls, checkMisuse, filesIn } from '@mycelium/test-support/misuse'
import { afterEach, beforeEach, test } from 'vitest'
import * as library from '../src/index.ts'

const OPTIONS = { sizeBytes: 4 * 4096, writer: { epoch: 1n } }
const BLOCKS: Calls = {
  write: [0, Buffer.alloc(4096, 1), { ...ABORTABLE, fua: false }],
  read: [0, Buffer.alloc(4096), ABORTABLE],
  extents: [0, 4096, ABORTABLE],
  writeZeroes: [4096, 4096, { ...ABORTABLE, unmap: false }],
  discard: [8192, 4096, ABORTABLE],
  flush: [ABORTABLE],
  resize: [8 * 4096, ABORTABLE],
  lend: 'is internal',
}

let root: string
beforeEach(async () => void (root = await mkdtemp(join(tmpdir(), 'misuse-'))))
afterEach(() => rm(root, { recursive: true }))
const stored = (): Promise<unknown> => filesIn(root, /image$/)

test('the factories', async () => {
  let count = 0
  const call = { args: () => [join(root, String(count++)), OPTIONS], accepts: ['1.writer.epoch'] }
  const calls = { openFileVolume: call, openSnapshotVolume: call }
  await checkMisuse({ target: library, calls, isPartial: true })
})

test('a file volume', async () => {
  await checkMisuse({ target: await library.openFileVolume(root, OPTIONS), stored, calls: BLOCKS })
})

test('a volume with snapshots', async () => {
  const target = await library.openSnapshotVolume(root, OPTIONS)
  await target.takeSnapshot('first')
  const calls = {
    ...BLOCKS,
    takeSnapshot: ['second'],
    openSnapshot: { args: ['first'], end: () => {} },
    changesSince: ['first', { ...ABORTABLE, to: 'second' }],
    checkSnapshot: ['first', 0],
    repairSnapshot: ['first', 0, Buffer.alloc(8 * 4096)],
    rollBack: ['first'],
    removeSnapshot: ['second'],
  }
  await checkMisuse({ target, stored, calls })
})
