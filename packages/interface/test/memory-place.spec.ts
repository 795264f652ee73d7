/** Runs the witness (place) compliance suite on the in-memory implementation. */
import { expect, it } from 'vitest'
import { createMemoryPlace, placeCases } from '../src/testing.ts'

it.each(placeCases)('$name', async (each) => {
  const files = new Map<string, Uint8Array>()
  await each.run(async () => ({
    one: createMemoryPlace({ files }),
    other: createMemoryPlace({ files }),
  }))
})

it('a create can take effect after its caller gave up', async () => {
  const files = new Map<string, Uint8Array>()
  const late: (() => unknown)[] = []
  const place = createMemoryPlace({
    files,
    around: (_, perform) => new Promise(() => late.push(perform)),
  })
  const caller = new AbortController()
  const creation = place.create('1', Uint8Array.of(7), { signal: caller.signal })
  caller.abort(new Error('too slow'))
  await expect(creation).rejects.toThrow('too slow')
  expect(files.size).toBe(0)
  for (const perform of late) perform()
  expect(files.get('1')).toEqual(Uint8Array.of(7))
})
