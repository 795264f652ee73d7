import * as fs from 'node:fs'
import { join } from 'node:path'
import type { BlockVolume } from '@mycelium/interface'
import { shortOrLong } from '@mycelium/test-support/long-form'
import { describe, expect, it } from 'vitest'
import { bytesAsVolume, openExt4 } from '../../src/index.ts'
import { noise } from '../backup-kit.ts'
import { newFolder } from '../folders.ts'
import { debugfs, describeTree, extracted, fill, newImage, noTools, openImage } from './images.ts'

const NO_SUMS = ['-O', '^metadata_csum,^metadata_csum_seed']
const damaged = { code: 'ERR_BACKUP_FILE_SYSTEM', reason: 'damaged' }

describe.skipIf(noTools)(`a damaged file system${noTools}`, { timeout: 600_000 }, () => {
  it.each([
    ['a cycle of directories', ['link a a/b/loop']],
    ['a link to a deleted inode', ['sif hard links_count 0']],
    ['an extent beyond the disk', ['sif hard block[5] 4000000']],
    ['more blocks than the disk', ['sif hard block[4] 32768']],
    ['an impossible size', ['sif hard size 0x7fffffffffffffff']],
  ])('is refused for %s', async (_, commands) => {
    const image = newImage(['-d', fill(newFolder(), 0)])
    debugfs(image, ...commands)
    await expect(extracted(await openImage(image))).rejects.toMatchObject(damaged)
  })

  it.each(['../up', 'a\0bcd', 'short'])('is refused for a further entry %j', async (name) => {
    const source = fill(newFolder(), 0)
    fs.mkdirSync(join(source, 'QQQQQ'))
    const bytes = fs.readFileSync(newImage([...NO_SUMS, '-d', source]))
    bytes.write(name, bytes.indexOf('QQQQQ'))
    await expect(extracted(await openExt4(bytesAsVolume(bytes)))).rejects.toMatchObject(damaged)
  })

  it.each([
    ['with checksums', [], 'jo -c -v 3'],
    ['without checksums', NO_SUMS, 'jo'],
  ])('gives a copy or a coded error after seeded damage, %s', async (_, args, begin) => {
    const source = fill(newFolder(), 3)
    const image = newImage([...args, '-d', source])
    debugfs(image, begin, 'jw -b 8000,8001 /dev/zero', 'jw -r 8000', 'jc')
    const bytes = fs.readFileSync(image)
    const places = await findMetadata(bytes)
    const namesIn = (folder: string) =>
      describeTree(folder).map((line) => line.split(',', 5).join())
    let refusedCount = 0
    for (let seed = 0; seed < shortOrLong(150, 5_000); seed++) {
      const random = noise(seed, 64)
      const harmed = Array.from(
        { length: 1 + (seed % 8) },
        (_, at) => places[random.readUInt32LE(4 * at) % places.length]!,
      )
      const flip = (): void => harmed.forEach((place, at) => (bytes[place]! ^= random[32 + at]!))
      const folder = newFolder()
      flip()
      const error = await openExt4(bytesAsVolume(bytes))
        .then((tree) => tree.extract('/', join(folder, 'copy')))
        .then(
          () => undefined,
          (error: Error & { code?: string }) => error,
        )
      flip()
      expect(error?.code ?? error, `seed ${seed}`).toBeOneOf([undefined, damaged.code])
      expect(fs.readdirSync(folder), `seed ${seed}`).toEqual(error ? [] : ['copy'])
      if (error) refusedCount++
      else if (args.length === 0)
        expect(namesIn(join(folder, 'copy')), `seed ${seed}`).toEqual(namesIn(source))
    }
    expect(refusedCount).toBeGreaterThan(30)
  })
})

/** Returns the offsets of the bytes at or beside content, in the blocks that are read singly. */
async function findMetadata(bytes: Buffer): Promise<number[]> {
  const [whole, offsets] = [bytesAsVolume(bytes), new Set<number>()]
  const read: BlockVolume['read'] = async (offset, target) => {
    if (target.length === 4_096) offsets.add(offset)
    await whole.read(offset, target)
  }
  await extracted(await openExt4({ ...whole, read }))
  return [...offsets]
    .flatMap((offset) => Array.from({ length: 4_096 }, (_, at) => offset + at))
    .filter((place) => bytes[place] !== 0 || bytes[place - 1] !== 0)
}
