/** Tests the race that proves that a witness lets only one of two writers win. */
import { dirname } from 'node:path/posix'
import { createMemoryPlace } from '@mycelium/interface/testing'
import { expect, it } from 'vitest'
import { provePlace } from '../src/index.ts'
import type { Place } from '../src/index.ts'

const FLAWED: readonly [string, string, (place: Place) => Place['create']][] = [
  [
    'looks first and writes then',
    'two-winners',
    (place) => async (path, data) => {
      if ((await place.read(path)) !== undefined) return false
      return place.write(path, data).then(() => true)
    },
  ],
  [
    'refuses and replaces all the same',
    'wrong-content',
    (place) => (path, data) => place.create(path, data).finally(() => place.write(path, data)),
  ],
  ['keeps nothing', 'wrong-content', () => async () => true],
]

it.each(FLAWED)('rejects a witness that %s', async (_, flaw, createAt) => {
  const files = new Map<string, Uint8Array>()
  const place = createMemoryPlace({ files })
  const view = { ...place, create: createAt(place) }
  await expect(provePlace([view, view])).rejects.toMatchObject({ code: 'ERR_PLACE_UNFIT', flaw })
  expect(files.size).toBe(0)
})

it('rejects two separate witnesses with the same name', async () => {
  const proof = provePlace([createMemoryPlace(), createMemoryPlace()])
  await expect(proof).rejects.toMatchObject({ flaw: 'not-shared' })
})

it('accepts a witness that does not allow deletion', async () => {
  const view = { ...createMemoryPlace(), remove: () => Promise.reject(new Error('no right')) }
  expect(await provePlace([view], { namesCount: 2 })).toEqual({ namesCount: 2, writersCount: 2 })
})

it('rejects an empty test, and can be aborted', async () => {
  await expect(provePlace([])).rejects.toThrow(RangeError)
  await expect(provePlace([createMemoryPlace()], { namesCount: 0 })).rejects.toThrow(RangeError)
  const signal = AbortSignal.abort(new Error('enough'))
  await expect(provePlace([createMemoryPlace()], { signal })).rejects.toThrow('enough')
})

it('rejects credentials that get 403 for a missing file', async () => {
  const place = createMemoryPlace()
  const read: Place['read'] = async (path) =>
    (await place.read(path)) ?? Promise.reject(new Error('it answers 403'))
  await expect(provePlace([{ ...place, read }])).rejects.toThrow('403')
})

it('rejects a machine that caches missing files in a subdirectory', async () => {
  const files = new Map<string, Uint8Array>()
  const place = createMemoryPlace({ files })
  const missed = new Set<string>()
  const read: Place['read'] = async (path) => {
    const found = missed.has(path) ? undefined : await place.read(path)
    const isFolderThere = [...files.keys()].some((one) => one.startsWith(`${dirname(path)}/`))
    if (found === undefined && isFolderThere) missed.add(path)
    return found
  }
  const views = [place, { ...place, read }]
  await expect(provePlace(views)).rejects.toMatchObject({ flaw: 'not-shared' })
  expect(files.size).toBe(0)
  await provePlace(views, { namesCount: 1, hasSubfolders: false })
})
