/** Checks the contract of a file store on any backend. */
import { randomBytes } from 'node:crypto'
import { expect } from 'vitest'
import type { FileStore } from '../src/index.ts'

export async function checkFileStore(store: FileStore): Promise<void> {
  const large = randomBytes(3 * 2 ** 20)
  const part = async (offset: number, length: number) =>
    Buffer.from((await store.readPart('a/large', { offset, length })) ?? 'missing')
  expect(await store.list('a')).toEqual([])
  expect(await store.read('a/large')).toBeUndefined()
  expect(`${await part(0, 1)}`).toBe('missing')

  for (const path of ['a/large', 'a/1', 'a/2', 'a/3', 'a/b/4', 'ab/5', 'top'])
    await store.write(path, Buffer.from(path))
  await store.write('a/large', large)
  expect(large.equals((await store.read('a/large'))!)).toBe(true)
  expect(await part(2 ** 21, 100)).toEqual(large.subarray(2 ** 21, 2 ** 21 + 100))
  expect(await part(large.length - 3, 100)).toEqual(large.subarray(-3))
  expect(await part(large.length + 1, 100)).toHaveLength(0)
  expect((await store.list('a')).toSorted()).toEqual(['1', '2', '3', 'large'])

  await store.remove('a/2')
  await store.remove('a/2')
  expect((await store.list('a')).toSorted()).toEqual(['1', '3', 'large'])
  await expect(store.read('../a')).rejects.toThrow(RangeError)
  await expect(part(0, 0)).rejects.toThrow(RangeError)
}
