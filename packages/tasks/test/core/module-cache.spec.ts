import { expect, it } from 'vitest'
import { ModuleCache } from '../../src/core/module-cache.ts'

it('holds at most bytesMax, and evicts the least recently used module', () => {
  const moduleCache = new ModuleCache<number>({ bytesMax: 10, modulesMax: 9 })
  moduleCache.put('a', 1, 4)
  moduleCache.put('b', 2, 6)
  expect(moduleCache.use('a')).toBe(1)
  moduleCache.put('c', 3, 5)
  expect([moduleCache.use('a'), moduleCache.use('b'), moduleCache.use('c')]).toEqual([
    1,
    undefined,
    3,
  ])
  expect([moduleCache.has('a'), moduleCache.has('b')]).toEqual([true, false])
  expect(moduleCache.bytes).toBe(9)
})

it('holds at most modulesMax modules', () => {
  const moduleCache = new ModuleCache<number>({ bytesMax: 10, modulesMax: 2 })
  for (const hash of ['a', 'b', 'c']) moduleCache.put(hash, 0, 0)
  expect(['a', 'b', 'c'].filter((hash) => moduleCache.has(hash))).toEqual(['b', 'c'])
})

it('skips a module larger than the cache, and counts no module twice', () => {
  const moduleCache = new ModuleCache<number>({ bytesMax: 10, modulesMax: 9 })
  moduleCache.put('a', 1, 10)
  moduleCache.put('b', 2, 11)
  moduleCache.put('a', 3, 10)
  expect([moduleCache.use('a'), moduleCache.use('b'), moduleCache.bytes]).toEqual([
    3,
    undefined,
    10,
  ])
})
