/** Tests a witness that is a directory. */
import { execFileSync } from 'node:child_process'
import { chmodSync, mkdirSync, readdirSync, renameSync, statSync, writeFileSync } from 'node:fs'
import { open, readdir } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { PLACE_FILE_BYTES_MAX } from '@mycelium/interface'
import { placeCases } from '@mycelium/interface/testing'
import { afterAll, expect, it, vi } from 'vitest'
import { openPlace, provePlace } from '../src/index.ts'
import { scratch } from '@mycelium/test-support/server-process'

const data = Uint8Array.of(1)
const beside = [{ path: 'vote/1', data }]
const stack = new AsyncDisposableStack()
afterAll(() => stack.disposeAsync())

/** Creates a FIFO, whose readers hang as on a dead mount until something writes to it. */
function hanging(path: string): string {
  mkdirSync(dirname(path), { recursive: true })
  execFileSync('mkfifo', [path])
  return path
}

it.each(placeCases)('$name', ({ run }) => {
  const folder = scratch(stack)
  return run(async () => ({ one: openPlace(folder), other: openPlace(folder) }))
})

it('passes the race test, which leaves no files behind', async () => {
  const folder = scratch(stack)
  await using one = openPlace(folder)
  await using other = openPlace(folder)
  await provePlace([one, other], { namesCount: 10 })
  expect(readdirSync(folder)).toEqual([])
  expect(await one.isServedHere()).toBe(true)
})

it('creates nothing if the NAS is not mounted', async () => {
  const point = scratch(stack)
  await using at = openPlace(point)
  await expect(at.create('vote/2', data, { beside })).rejects.toThrow('unmounted')
  await using below = openPlace(join(point, 'garden'))
  await expect(below.create('vote/1', data)).rejects.toThrow('there is no such directory')
  await expect(below.write('seed', data)).rejects.toThrow('there is no such directory')
  await expect(below.read('seed')).rejects.toThrow('there is no such directory')
  expect(readdirSync(point)).toEqual([])
})

it('creates in the directory that it read from, even if that was renamed since', async () => {
  const folder = scratch(stack)
  const first = hanging(join(folder, 'vote/1@once/data'))
  await using place = openPlace(folder)
  const creation = place.create('vote/2', data, { beside })
  const writer = await open(first, 'w')
  renameSync(join(folder, 'vote'), join(folder, 'known'))
  mkdirSync(join(folder, 'vote'))
  await writer.write(data)
  await writer.close()
  expect(await creation).toBe(true)
  expect(readdirSync(join(folder, 'vote'))).toEqual([])
  expect(await place.read('known/2')).toEqual(data)
})

it('a hung directory blocks no thread in this process, and is usable again later', async () => {
  const folder = scratch(stack)
  hanging(join(folder, 'dead'))
  // The last read must start a new helper process within this time, also on a busy machine.
  await using place = openPlace(folder, { timeoutMs: 5_000 })
  const codes = await Promise.all(
    Array.from({ length: 32 }, () => place.read('dead').catch(({ code }) => code as string)),
  )
  expect(new Set(codes)).toEqual(new Set(['ERR_PLACE_UNAVAILABLE']))
  expect(await readdir(folder)).toEqual(['dead'])
  expect(await vi.waitFor(() => place.read('other'), 60_000)).toBeUndefined()
})

it('a program exits even if it does not close the witness', () => {
  const index = new URL('../src/index.ts', import.meta.url).href
  const program = `import(process.argv[1]).then(({ openPlace }) =>
    openPlace(process.argv[2]).create('a', Buffer.of(1))).then(String).then(console.log)`
  const args = ['--conditions=@mycelium/source', '--eval', program, index, scratch(stack)]
  expect(execFileSync(process.execPath, args, { encoding: 'utf8', timeout: 60_000 })).toBe('true\n')
})

it.each([0o700, 0o770])("new files inherit the directory's permissions (%i)", async (mode) => {
  const folder = scratch(stack)
  chmodSync(folder, mode)
  await using place = openPlace(folder)
  await place.create('a/1', data)
  const modes = ['a', 'a/1@once', 'a/1@once/data'].map((path) => statSync(join(folder, path)).mode)
  expect(modes.map((found) => found & 0o777)).toEqual([mode, mode, mode & 0o666])
})

it('rejects oversized files, and leaves nothing behind after a failed write', async () => {
  const folder = scratch(stack)
  writeFileSync(join(folder, 'large'), Buffer.alloc(PLACE_FILE_BYTES_MAX + 1))
  mkdirSync(join(folder, 'taken'))
  await using place = openPlace(folder)
  await expect(place.read('large')).rejects.toThrow('large has more than')
  await expect(place.write('taken', data)).rejects.toThrow('EISDIR')
  expect(readdirSync(folder)).toEqual(['large', 'taken'])
})
