/** Checks that writes which end late do not make a copy look newer than its content. */
import { utimes } from 'node:fs/promises'
import { expect, test } from 'vitest'
import { diskPathsIn, readDiskTime } from '../../src/disk/disk-files.ts'
import { DiskFolder } from '../../src/disk/disk-folder.ts'
import { openDiskParts } from '../../src/disk/disk-parts.ts'
import { block, COMMIT, DISK_BYTES, makeFolder, openDisk } from './disk-kit.ts'

const HANG_MS = 3_600_000

test('a replica is as old as its last checkpoint, however late that was stored', async () => {
  const folder = await makeFolder()
  const { parts } = await openDiskParts(
    { folder, sizeBytes: DISK_BYTES },
    new AsyncDisposableStack(),
  )
  let behindMs = HANG_MS
  await using disk = await DiskFolder.recover({ ...parts, now: () => parts.now() - behindMs })
  await disk.endFilling(1n, 1)
  const stored = disk.commit(2, [{ offset: 0, length: 4_096, bytes: block(1) }])
  behindMs = 0
  await stored
  await disk.drain()
  expect(await readDiskTime({ folder })).toBeLessThanOrEqual(Date.now() - HANG_MS)
})

test("a used disk is as old as the guest's last write, however late that ended", async () => {
  const folder = await makeFolder()
  const disk = await openDisk(folder)
  await disk.make()
  disk.use(1n, COMMIT, { failed: () => false, broken: () => {} })
  await disk.volume.write(0, block(1))
  await utimes(diskPathsIn(folder).image, 0, new Date(Date.now() + HANG_MS))
  await disk.close()
  expect(await readDiskTime({ folder })).toBeLessThanOrEqual(Date.now())
})
