/** Tests backups as volumes and as files, and files and bytes as volumes. */
import { readdirSync, readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { CACHED_BLOBS_MAX, createBackupVolume } from '../src/backup-volume.ts'
import { BLOB_BYTES } from '../src/constants.ts'
import { bytesAsVolume, openFileAsVolume } from '../src/index.ts'
import { hashOf, MEBIBYTE, noise, restoredHashOf, sampleDisk } from './backup-kit.ts'
import { newFolder } from './folders.ts'
import { flipBit, newRepository } from './test-repository.ts'

it('reads any range of a backup, reports its holes, and refuses writes', async () => {
  const { repository } = await newRepository()
  const disk = await sampleDisk(1)
  const volume = (await repository.open((await repository.save('web', disk)).id)).asVolume()
  expect(await hashOf(volume)).toBe(await hashOf(disk))
  for (let offset = 0; offset < 11 * MEBIBYTE; offset += BLOB_BYTES - 4_096) {
    const [got, wanted] = [Buffer.alloc(BLOB_BYTES + 8_192, 1), Buffer.alloc(BLOB_BYTES + 8_192)]
    await Promise.all([volume.read(offset, got), disk.read(offset, wanted)])
    expect(got.equals(wanted)).toBe(true)
  }
  expect(await volume.extents(2 * MEBIBYTE + 4_096, 10 * MEBIBYTE)).toEqual([
    { kind: 'data', length: MEBIBYTE - 4_096 },
    { kind: 'hole', length: 9 * MEBIBYTE },
    { kind: 'data', length: 4_096 },
  ])
  const block = Buffer.alloc(4_096)
  await expect(volume.read(1, block)).rejects.toThrow(RangeError)
  await expect(volume.write(0, block)).rejects.toMatchObject({ code: 'ERR_VOLUME_READ_ONLY' })
  await volume[Symbol.asyncDispose]()
  await expect(volume.read(0, block)).rejects.toMatchObject({ code: 'ERR_VOLUME_CLOSED' })
})

it('downloads only the blobs that are read, and keeps the most recent ones', async () => {
  const pieces = Int32Array.from({ length: CACHED_BLOBS_MAX + 1 }, (_, at) => at)
  const downloads: number[] = []
  const tree = { sizeBytes: pieces.length * BLOB_BYTES, pieces, manifest: 0 }
  const volume = createBackupVolume('id', tree, async (blob) =>
    Buffer.alloc(BLOB_BYTES, downloads.push(blob)),
  )
  for (const at of [...pieces, 1, 0]) await volume.read(at * BLOB_BYTES, Buffer.alloc(4_096))
  expect(downloads).toEqual([...pieces, 0])
})

it('serves the rest of a backup that has a damaged blob, and writes no file from it', async () => {
  const { repository, files } = await newRepository()
  const backup = await repository.open((await repository.save('web', await sampleDisk(1))).id)
  const [volume, block, folder] = [backup.asVolume(), Buffer.alloc(4_096), newFolder()]
  const damaged = { code: 'ERR_BACKUP_DAMAGED' }
  flipBit(files('data/*/*')[0])
  await expect(volume.read(0, block)).rejects.toMatchObject(damaged)
  await volume.read(12 * MEBIBYTE, block)
  expect(block).toEqual(noise(-1, 4_096))
  await expect(backup.restoreToFile(join(folder, 'a'), backup.sizeBytes)).rejects.toMatchObject(
    damaged,
  )
  expect(readdirSync(folder)).toEqual([])
  flipBit(files('data/*/*')[0])
  await volume.read(0, block)
})

it('restores the last backup of a chain whose middle was removed', async () => {
  const { repository } = await newRepository()
  const disk = await sampleDisk(1)
  let { id } = await repository.save('web', disk)
  for (const seed of [2, 3]) {
    await disk.write(0, noise(seed, 4_096))
    const changed = { since: id, ranges: [{ offset: 0, length: 4_096 }] }
    ;({ id } = await repository.save('web', disk, { changed }))
    if (seed === 2) await repository.remove(id)
  }
  expect(await restoredHashOf(repository, id)).toBe(await hashOf(disk))
})

it.each([0, 1, 4_096, 3 * MEBIBYTE + 5])('saves and restores a file of %i bytes', async (size) => {
  const { repository } = await newRepository()
  const [source, copy] = [join(newFolder(), 'source'), join(newFolder(), 'copy')]
  const bytes = Buffer.alloc(size, 1)
  bytes.subarray(1, -1).fill(0)
  writeFileSync(source, bytes)
  await using volume = await openFileAsVolume(source)
  expect(await hashOf(volume)).toBe(await hashOf(bytesAsVolume(bytes)))
  const backup = await repository.open((await repository.save('image', volume)).id)
  await expect(backup.restoreToFile(copy, size - 1)).rejects.toThrow('fileBytes must')
  await backup.restoreToFile(copy, volume.fileBytes)
  expect(readFileSync(copy).equals(bytes)).toBe(true)
  expect(statSync(copy).mode & 0o777).toBe(0o600)
  expect(statSync(copy).blocks).toBeLessThan(256)
  await expect(backup.restoreToFile(copy, size)).rejects.toMatchObject({
    code: 'ERR_BACKUP_EXISTS',
  })
})

it('refuses a directory, and a file that shrinks while it is read', async () => {
  await expect(openFileAsVolume(newFolder())).rejects.toThrow(RangeError)
  const path = join(newFolder(), 'file')
  writeFileSync(path, 'content')
  await using volume = await openFileAsVolume(path)
  truncateSync(path, 1)
  await expect(hashOf(volume)).rejects.toMatchObject({ code: 'ERR_VOLUME_IO' })
})
