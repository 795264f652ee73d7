import { mkdtempSync, rmSync, writeSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { BlockVolume } from '@mycelium/interface'
import { expect, onTestFinished, test } from 'vitest'
import { sumOf } from '../src/block-sums.ts'
import { BLOCK_BYTES, CHUNK_BYTES, REGION_BYTES, REGIONS_MAX } from '../src/constants.ts'
import { lendImage, openFileVolume, openSnapshotVolume } from '../src/index.ts'

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'loan-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return folder
}

function newVolume(): Promise<BlockVolume> {
  const sizeBytes = (REGIONS_MAX + 1) * REGION_BYTES
  return openFileVolume(newFolder(), { sizeBytes, writer: { epoch: 1n } })
}

test('a volume reads what was written while its image was borrowed', async () => {
  await using volume = await newVolume()
  const [block, found] = [Buffer.alloc(BLOCK_BYTES, 7), Buffer.alloc(BLOCK_BYTES)]
  const loan = await lendImage(volume)
  const sums = await loan.pin(1, 'write')
  writeSync(loan.fd, block, 0, BLOCK_BYTES, REGION_BYTES)
  sums[0] = sumOf(block)
  await loan.end({ hasFlushFailed: false })
  await volume.read(REGION_BYTES, found)
  expect(found.equals(block)).toBe(true)
})

test('a snapshot keeps a chunk that the borrower has saved and overwritten', async () => {
  const options = { sizeBytes: REGION_BYTES + CHUNK_BYTES, writer: { epoch: 1n } }
  await using volume = await openSnapshotVolume(newFolder(), options)
  const [block, found] = [Buffer.alloc(BLOCK_BYTES, 7), Buffer.alloc(BLOCK_BYTES)]
  await volume.write(REGION_BYTES, block)
  await volume.takeSnapshot('held')
  const loan = await lendImage(volume)
  await loan.pin(1, 'write')
  expect(await loan.unsavedIn(1)).toEqual([63, 64])
  await loan.save(63)
  writeSync(loan.fd, Buffer.alloc(BLOCK_BYTES, 8), 0, BLOCK_BYTES, REGION_BYTES)
  await volume.openSnapshot('held').read(REGION_BYTES, found)
  expect([found.equals(block), await loan.unsavedIn(1)]).toEqual([true, [64]])
  await loan.end({ hasFlushFailed: false })
})

test("after a borrower's flush fails, later flushes and lendImage calls fail", async () => {
  await using volume = await newVolume()
  await (await lendImage(volume)).end({ hasFlushFailed: true })
  await expect(volume.flush()).rejects.toMatchObject({ code: 'ERR_VOLUME_IO' })
  await expect(lendImage(volume)).rejects.toMatchObject({ code: 'ERR_VOLUME_IO' })
})

test('a borrowed image pins checksums for at most REGIONS_MAX regions', async () => {
  await using volume = await newVolume()
  const loan = await lendImage(volume)
  await Promise.all(Array.from({ length: REGIONS_MAX }, (_, region) => loan.pin(region, 'read')))
  await expect(loan.pin(REGIONS_MAX, 'read')).rejects.toThrow(RangeError)
  await loan.end({ hasFlushFailed: false })
})
