import { expect, it } from 'vitest'
import { ModuleCache } from '../../src/core/module-cache.ts'

it('holds so many bytes, and gives up what was not used for longest', () => {
  const shelf = new ModuleCache<number>({ bytesMax: 10, modulesMax: 9 })
  shelf.put('a', 1, 4)
  shelf.put('b', 2, 6)
  expect(shelf.use('a')).toBe(1)
  shelf.put('c', 3, 5)
  expect([shelf.use('a'), shelf.use('b'), shelf.use('c')]).toEqual([1, undefined, 3])
  expect([shelf.has('a'), shelf.has('b')]).toEqual([true, false])
  expect(shelf.bytes).toBe(9)
})

it('holds so many modules', () => {
  const shelf = new ModuleCache<number>({ bytesMax: 10, modulesMax: 2 })
  for (const hash of ['a', 'b', 'c']) shelf.put(hash, 0, 0)
  expect(['a', 'b', 'c'].filter((hash) => shelf.has(hash))).toEqual(['b', 'c'])
})

it('does not take what is larger than itself, nor count anything twice', () => {
  const shelf = new ModuleCache<number>({ bytesMax: 10, modulesMax: 9 })
  shelf.put('a', 1, 10)
  shelf.put('b', 2, 11)
  shelf.put('a', 3, 10)
  expect([shelf.use('a'), shelf.use('b'), shelf.bytes]).toEqual([3, undefined, 10])
})
