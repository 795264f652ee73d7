/** Tests snapshots in real files. */
import { mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { findDamage, openFileVolume, openSnapshotVolume } from '../../src/index.ts'

const writer = { epoch: 1n }
const sizeBytes = 4 * 2 ** 30
/** A write here crosses a page of the table, and lies beyond 32 bits. */
const OFFSET = 3 * 2 ** 30 - 4_096

async function newFolder(): Promise<string> {
  const parent = await mkdtemp(join(tmpdir(), 'snapshots-'))
  onTestFinished(() => rm(parent, { recursive: true }))
  return join(parent, 'disk')
}

it('keeps snapshots of an existing volume across opens, in little space', async () => {
  const folder = await newFolder()
  {
    await using plain = await openFileVolume(folder, { sizeBytes, writer })
    await plain.write(OFFSET, Buffer.alloc(8_192, 'old'))
  }
  {
    await using volume = await openSnapshotVolume(folder, { writer })
    await volume.takeSnapshot('first')
    await volume.write(OFFSET, Buffer.alloc(8_192, 'new'))
    await volume.takeSnapshot('second')
    await volume.writeZeroes(0, sizeBytes)
  }
  const saved = await stat(join(folder, 'snapshots/2.chunks'))
  expect([saved.mode & 0o777, saved.blocks * 512 < 2 ** 20]).toEqual([0o600, true])
  await expect(openFileVolume(folder, { writer })).rejects.toThrow('it has snapshots')
  {
    await using volume = await openSnapshotVolume(folder, { writer })
    const changes = await volume.changesSince('first', { to: 'second' })
    expect(changes).toEqual([{ offset: 3 * 2 ** 30 - 65_536, length: 131_072 }])
    for await (const offset of findDamage(volume.openSnapshot('second'))) expect.fail(`${offset}`)
    await volume.removeSnapshot('second')
    await volume.rollBack('first')
    await volume.removeSnapshot('first')
  }
  expect(await readdir(join(folder, 'snapshots'))).toEqual(['catalog.json'])
  await using plain = await openFileVolume(folder, { writer })
  const found = Buffer.alloc(8_192)
  await plain.read(OFFSET, found)
  expect(found).toEqual(Buffer.alloc(8_192, 'old'))
})

it.each([
  ['{', 'it is not JSON'],
  ['{"format":3}', 'its format is 3, not 1 or 2'],
  ['{"format":1,"entries":[{"name":"a"}]}', 'no valid list of snapshots'],
])('refuses the catalog %s, and leaves the volume unlocked', async (text, message) => {
  const folder = await newFolder()
  {
    await using volume = await openSnapshotVolume(folder, { sizeBytes, writer })
    await volume.takeSnapshot('first')
  }
  await writeFile(join(folder, 'snapshots/catalog.json'), text)
  for (const open of [openSnapshotVolume, openFileVolume, openSnapshotVolume])
    await expect(open(folder, { writer })).rejects.toThrow(message)
})

it('drops the snapshots of a missing image, which would read zeroes', async () => {
  const folder = await newFolder()
  {
    await using volume = await openSnapshotVolume(folder, { sizeBytes, writer })
    await volume.write(OFFSET, Buffer.alloc(8_192, 'old'))
    await volume.takeSnapshot('first')
  }
  await rm(join(folder, 'image'))
  const dropped: string[] = []
  const onDropped = ({ name }: { name: string }) => void dropped.push(name)
  await using volume = await openSnapshotVolume(folder, { sizeBytes, writer, onDropped })
  expect([volume.snapshots, dropped]).toEqual([[], ['first']])
})

it('has a catalog of format 1 whenever all its snapshots have that format', async () => {
  const folder = await newFolder()
  const formats: (1 | 2)[] = [1, 2]
  const snapshotFormat = (): 1 | 2 => formats.shift()!
  await using volume = await openSnapshotVolume(folder, { sizeBytes, writer, snapshotFormat })
  const catalog = (): Promise<string> => readFile(join(folder, 'snapshots/catalog.json'), 'utf8')
  await volume.takeSnapshot('old')
  const before = await catalog()
  expect(before).toContain('"format":1')
  await volume.takeSnapshot('new')
  expect(await catalog()).toContain('"format":2')
  await volume.removeSnapshot('new')
  expect(await catalog()).toBe(before)
})
