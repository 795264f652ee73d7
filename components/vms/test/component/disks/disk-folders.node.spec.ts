import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { diskNameOf, sweepDisks } from '../../../src/component/disks/disk-folders.ts'

const HOUR_MS = 3_600_000
const DB = diskNameOf({ name: 'db', id: '0123456789abcdef' })
const OLD = diskNameOf({ name: 'db', id: 'fedcba9876543210' })

let home: string
beforeEach(async () => {
  home = await mkdtemp(join(tmpdir(), 'disk-folders-'))
  for (const name of [DB, OLD]) {
    await mkdir(join(home, name))
    await writeFile(join(home, name, 'volume'), 'bytes')
  }
})
afterEach(async () => {
  await rm(home, { recursive: true })
})

async function sweep(hours: number, ...wanted: readonly string[]): Promise<readonly string[]> {
  await sweepDisks(home, new Set(wanted), 1 + hours * HOUR_MS)
  return (await readdir(home)).toSorted()
}

it('the disk of a deleted VM is removed a day later', async () => {
  expect(await sweep(0, DB)).toEqual([DB, OLD])
  expect(await sweep(23, DB)).toEqual([DB, OLD])
  expect(await sweep(24, DB)).toEqual([DB])
})

it('the one-day grace period restarts if the disk is needed again', async () => {
  await sweep(0, DB)
  await sweep(23, DB, OLD)
  expect(await sweep(25, DB)).toEqual([DB, OLD])
  expect(await sweep(48, DB)).toEqual([DB, OLD])
  expect(await sweep(49, DB)).toEqual([DB])
})

it('a missing directory is created', async () => {
  const folder = join(home, 'disks')
  await sweepDisks(folder, new Set(), 0)
  expect(await readdir(folder)).toEqual([])
})
