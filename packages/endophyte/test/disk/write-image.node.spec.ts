import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createMemoryDisk } from '@mycelium/interface/testing'
import { expect, onTestFinished, test } from 'vitest'
import { writeImage } from '../../src/index.ts'

test.each(['0000', '1001', '0100'])(
  'an image with the MiB pattern %s overwrites the volume',
  async (parts) => {
    const folder = await mkdtemp(join(tmpdir(), 'write-image-'))
    onTestFinished(() => rm(folder, { recursive: true }))
    const sizeBytes = 3 * 2 ** 20 + 4_096
    const image = Buffer.concat(
      Array.from(parts, (part) => Buffer.alloc(2 ** 20, Number(part))),
      sizeBytes,
    )
    await writeFile(join(folder, 'image'), image)
    await using volume = createMemoryDisk({ sizeBytes }).open({ writer: 1n })
    const found = Buffer.alloc(sizeBytes, 9)
    await volume.write(0, found)
    await writeImage(join(folder, 'image'), volume)
    await volume.read(0, found)
    expect(found.equals(image)).toBe(true)
  },
)
