import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { CHUNK_BYTES, groupChunks } from '@mycelium/storage'
import { openFileVolume } from '@mycelium/volume'
import { expect, onTestFinished, test, vi } from 'vitest'
import { sparseReader } from '../../src/disk/sparse-reader.ts'

test('finds all data on a large sparse disk with few extent queries', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'sparse-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const count = 16_384
  const init = { sizeBytes: count * CHUNK_BYTES, writer: { epoch: 1n } }
  await using volume = await openFileVolume(join(folder, 'disk'), init)
  const written = [14, 15, 1_024, 5_000, count - 1]
  for (const at of written)
    await volume.write((at + 1) * CHUNK_BYTES - 4_096, Buffer.alloc(4_096, 1))
  const asked = vi.spyOn(volume, 'extents')
  const read = sparseReader(volume)
  const found: number[] = []
  for (const chunks of groupChunks(Array(count).keys())) {
    for (const { offset, bytes } of await read(chunks)) if (bytes) found.push(offset / CHUNK_BYTES)
  }
  expect(found).toEqual(written)
  expect(asked.mock.calls.length).toBeLessThan(count / 20)
})
