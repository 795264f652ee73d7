import assert from 'node:assert/strict'
import type { ComplianceCase } from '../base.ts'
import { PLACE_BESIDE_MAX, PLACE_FILE_BYTES_MAX, PLACE_PATH_LENGTH_MAX } from '../constants.ts'
import type { Place } from '../place.ts'

/** The fixture of {@link placeCases}: two clients of an empty witness. A case disposes of both. */
export interface PlaceSetup {
  readonly one: Place
  readonly other: Place
}

const ROUNDS_COUNT = 4
const WRITERS_COUNT = 8

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)

function placeCase(
  name: string,
  body: (setup: PlaceSetup) => Promise<void>,
): ComplianceCase<PlaceSetup> {
  return {
    name,
    async run(setup) {
      const { one, other } = await setup()
      try {
        await body({ one, other })
      } finally {
        await Promise.all([one[Symbol.asyncDispose](), other[Symbol.asyncDispose]()])
      }
    },
  }
}

/** The compliance suite for {@link Place}. Every implementation runs it. */
export const placeCases: readonly ComplianceCase<PlaceSetup>[] = [
  placeCase('a file is created once, with its folders, and stays', async ({ one, other }) => {
    assert.equal(await other.read('a/b/1'), undefined)
    assert.equal(await one.create('a/b/1', bytes('first')), true)
    assert.equal(await other.create('a/b/1', bytes('second')), false)
    assert.equal(await one.create('a/b/1', bytes('first')), false)
    assert.deepEqual(await other.read('a/b/1'), bytes('first'))
    assert.equal(await other.read('a/b/2'), undefined)
  }),
  placeCase('of many who create at once one wins, and all read that', async ({ one, other }) => {
    for (let round = 0; round < ROUNDS_COUNT; round += 1) {
      const path = `round-${round}/file`
      const results = await Promise.all(
        Array.from({ length: WRITERS_COUNT }, async (_, writer) => {
          const place = writer % 2 === 0 ? one : other
          const data = bytes(`writer ${writer}`)
          return { data, hasWon: await place.create(path, data), found: await place.read(path) }
        }),
      )
      const winners = results.filter(({ hasWon }) => hasWon)
      assert.equal(winners.length, 1)
      for (const { found } of results) assert.deepEqual(found, winners[0]?.data)
    }
  }),
  placeCase('a file is created beside known files only', async ({ one, other }) => {
    const first = { path: 'vote/1', data: bytes('free') }
    const second = { path: 'vote/2', data: bytes('held') }
    const changed = { code: 'ERR_PLACE_CHANGED' }
    await assert.rejects(one.create(second.path, second.data, { beside: [first] }), changed)
    await one.create(first.path, first.data)
    const third = (...beside: (typeof first)[]) => other.create('vote/3', bytes('x'), { beside })
    await assert.rejects(third(first, second), { ...changed, path: second.path })
    assert.equal(await one.create(second.path, second.data, { beside: [first] }), true)
    await assert.rejects(third(first, { ...second, data: bytes('hold') }), changed)
    assert.equal(await third(first, second), true)
    assert.equal(await third(first, second), false)
    await assert.rejects(third({ ...first, data: bytes('fre') }, second), changed)
  }),
  placeCase('write makes folders and replaces', async ({ one, other }) => {
    await one.write('a/b/seed.json', bytes('the longer one'))
    await other.write('a/b/seed.json', bytes('short'))
    assert.deepEqual(await one.read('a/b/seed.json'), bytes('short'))
  }),
  placeCase('remove takes that file and no other', async ({ one, other }) => {
    await one.create('1', bytes('x'))
    await one.create('10', bytes('stays'))
    await one.write('written', bytes('x'))
    for (const path of ['1', 'written', 'never/there']) {
      await other.remove(path)
      assert.equal(await one.read(path), undefined)
    }
    assert.deepEqual(await one.read('10'), bytes('stays'))
    assert.equal(await one.create('1', bytes('again')), true)
  }),
  placeCase('the empty file, the largest and the longest path are kept', async ({ one, other }) => {
    const largest = new Uint8Array(PLACE_FILE_BYTES_MAX).map((_, at) => at % 251)
    for (const [path, data] of [
      ['empty', new Uint8Array()],
      ['x'.repeat(PLACE_PATH_LENGTH_MAX), largest],
    ] as const) {
      assert.equal(await one.create(path, data), true)
      assert.equal(await other.create(path, bytes('x')), false)
      assert.deepEqual(await other.read(path), data)
    }
  }),
  placeCase('what is no path, or too much, is refused', async ({ one }) => {
    const data = bytes('x')
    const long = 'x'.repeat(PLACE_PATH_LENGTH_MAX + 1)
    for (const path of ['', '/a', 'a/', 'a//b', '..', 'a/../b', '.a', 'a.', 'a?b', '%2e', long]) {
      await assert.rejects(one.create(path, data), RangeError)
      await assert.rejects(one.read(path), RangeError)
      await assert.rejects(one.write(path, data), RangeError)
      await assert.rejects(one.remove(path), RangeError)
    }
    await assert.rejects(one.create('a', new Uint8Array(PLACE_FILE_BYTES_MAX + 1)), RangeError)
    await assert.rejects(one.write('a', new Uint8Array(PLACE_FILE_BYTES_MAX + 1)), RangeError)
    await assert.rejects(one.create('a/2', data, { beside: [{ path: 'b/1', data }] }), RangeError)
    const beside = Array.from({ length: PLACE_BESIDE_MAX + 1 }, () => ({ path: '1', data }))
    await assert.rejects(one.create('2', data, { beside }), RangeError)
  }),
  placeCase('abort ends a call, and disposal all later ones', async ({ one, other }) => {
    const reason = new Error('enough')
    await assert.rejects(one.create('a', bytes('x'), { signal: AbortSignal.abort(reason) }), reason)
    assert.equal(await one.create('a', bytes('y')), true)
    await one[Symbol.asyncDispose]()
    await assert.rejects(one.read('a'), { code: 'ERR_PLACE_CLOSED' })
    assert.deepEqual(await other.read('a'), bytes('y'))
  }),
]
