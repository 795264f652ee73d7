import assert from 'node:assert/strict'
import type { ComplianceCase } from '../base.ts'
import { keyRangeAfter } from '../key-range.ts'
import type { KeyRange, KeyValue } from '../key-value-state.ts'
import { bytesOf, textOf } from './case-kit.ts'
import { keyValueCase, type KeyValueActor } from './key-value-state-kit.ts'
import { ALL, inByteOrder, put, remove } from './key-value-state-lines.ts'
import type { KeyValueStateSetup } from './key-value-state-setup.ts'

const keys = [
  keyValueCase('a new state holds nothing', async ({ a, b }) => {
    assert.equal(await a.get('k'), undefined)
    const { items, more } = await b.range(ALL)
    assert.deepEqual(items, [])
    assert.equal(more, false)
  }),
  keyValueCase('what is put is got, byte for byte, by everybody', async ({ a, b, c }) => {
    const bytes = Uint8Array.from({ length: 256 }, (_, index) => index)
    await a.write(put('bytes', bytes), put('empty', ''))
    for (const client of [a, b, c]) {
      const found = await client.get('bytes')
      assert.equal(found?.key, 'bytes')
      assert.deepEqual([...found.value], [...bytes])
      assert.equal((await client.get('empty'))?.value.length, 0, 'an empty value is a value')
    }
  }),
  keyValueCase('a put replaces, a delete removes, a put brings back', async ({ a, b }) => {
    await a.put('k', 'one')
    await b.put('k', 'two')
    assert.equal(await a.text('k'), 'two')
    await a.delete({ key: 'k' })
    assert.equal(await b.get('k'), undefined)
    assert.deepEqual(await b.keys(ALL), [])
    await b.put('k', 'three')
    assert.equal(await a.text('k'), 'three')
  }),
  keyValueCase('keys are compared byte by byte: case, normal forms, zero', async ({ a, b }) => {
    const near = ['e\u0301', '\u00e9', 'E', 'e', 'e\0', 'e ', ' e', '\0', '\u{1f344}', '\ufffd']
    await a.write(...near.map((key) => put(key, `value of ${key}`)))
    for (const key of near) assert.equal(await b.text(key), `value of ${key}`)
    await b.delete({ key: 'e' })
    for (const key of near) {
      assert.equal(await a.text(key), key === 'e' ? undefined : `value of ${key}`)
    }
  }),
  keyValueCase('a value belongs to the caller again after the call', async (context) => {
    const { a, b } = context
    const value = bytesOf('mine')
    const expected = bytesOf('mine')
    const first = a.state.transact({ compare: [], success: [put('k', value)] })
    value.fill(0)
    await context.drive(first)
    assert.equal(await b.text('k'), 'mine')
    const compare = [{ key: 'k', value: expected }]
    const second = a.state.transact({ compare, success: [] })
    expected.fill(0)
    assert.equal((await context.drive(second)).succeeded, true)
  }),
]

const revisions = [
  keyValueCase('each change makes the next revision; reads make none', async ({ a, b }) => {
    const first = await a.put('k', '1')
    assert.ok(first >= 1n)
    assert.equal(await b.put('other'), first + 1n)
    await a.get('k')
    await b.range(ALL)
    assert.equal(await b.write(put('x'), put('y'), put('z')), first + 2n)
    assert.equal((await a.range(ALL)).revision, first + 2n)
  }),
  keyValueCase('createRevision stays and modRevision moves with each put', async ({ a, b }) => {
    const created = await a.put('k', '1')
    assert.deepEqual(revisionsOf(await b.get('k')), [created, created])
    const changed = await b.put('k', '2')
    assert.deepEqual(revisionsOf(await a.get('k')), [created, changed])
    await a.put('other')
    assert.deepEqual(revisionsOf(await b.get('k')), [created, changed])
    const { items } = await b.range({ key: 'k' })
    assert.deepEqual(items.map(revisionsOf), [[created, changed]])
  }),
  keyValueCase('a key that was deleted is created anew', async ({ a }) => {
    await a.put('k', '1')
    await a.delete({ key: 'k' })
    const created = await a.put('k', '2')
    assert.deepEqual(revisionsOf(await a.get('k')), [created, created])
  }),
  keyValueCase('a put of the value that stands is a change', async ({ a, b }) => {
    const created = await a.put('k', 'same')
    const changed = await b.put('k', 'same')
    assert.equal(changed, created + 1n)
    assert.deepEqual(revisionsOf(await a.get('k')), [created, changed])
  }),
  keyValueCase('what changes nothing keeps the revision', async ({ a, b }) => {
    const revision = await a.put('k')
    assert.equal(await b.delete({ key: 'none' }), revision)
    assert.equal(await b.delete({ prefix: 'none' }), revision)
    assert.equal(await b.write(), revision)
    assert.equal(await b.write(put('new'), remove({ key: 'new' })), revision)
    assert.equal((await a.range(ALL)).revision, revision)
    assert.equal(await a.put('k'), revision + 1n)
  }),
]

function revisionsOf(found: KeyValue | undefined): readonly unknown[] {
  return [found?.createRevision, found?.modRevision]
}

/** Keys that expose ordering by UTF-16 or signed bytes, or a wrongly computed next byte. */
const EDGES = [
  'a',
  '\x7f',
  '\u0080',
  '\u00ff',
  '\u07ff',
  '\u0800',
  '\ud7ff',
  '\ue000',
  '\ufffd',
  '\uffff',
  '\u{10000}',
  '\u{1f344}',
  '\u{10ffff}',
]

const ranges = [
  keyValueCase('order is that of UTF-8 bytes', async ({ a, b }) => {
    const unordered = ['\u{10000}', ...EDGES.toReversed(), 'ab', '\0', 'a\0', 'B', 'a\u{10000}']
    const all = [...new Set(unordered)]
    await a.write(...all.map((key) => put(key)))
    assert.deepEqual(await b.keys(ALL), inByteOrder(all))
    assert.deepEqual(
      await b.keys({ start: '\uffff', end: '\u{10001}' }),
      ['\uffff', '\u{10000}'],
      'U+FFFF comes before U+10000',
    )
  }),
  keyValueCase('a key alone: not what it begins, nor what begins it', async ({ a }) => {
    await a.write(put('k'), put('kk'), put('k\0'), put('l'))
    assert.deepEqual(await a.keys({ key: 'k' }), ['k'])
    assert.deepEqual(await a.keys({ key: 'none' }), [])
  }),
  keyValueCase('a prefix holds what begins with it, at every edge', async ({ a }) => {
    const all = EDGES.flatMap((edge) => [edge, `${edge}\0`, `${edge}z`, `${edge}\u{10ffff}`])
    const nested = ['\u{10ffff}\u{10ffff}a', '\uffff\u{10ffff}a']
    const present = [...all, ...nested, 'z']
    await a.write(...present.map((key) => put(key)))
    for (const prefix of ['', ...present]) {
      const expected = inByteOrder(present.filter((key) => key.startsWith(prefix)))
      assert.deepEqual(await a.keys({ prefix }), expected, JSON.stringify(prefix))
    }
  }),
  keyValueCase('bounds: the start is in, the end is not', async ({ a }) => {
    await a.write(...['a', 'b', 'b\0', 'c', 'd'].map((key) => put(key)))
    const expected: readonly (readonly [string, string, readonly string[]])[] = [
      ['b', 'd', ['b', 'b\0', 'c']],
      ['b', 'b\0', ['b']],
      ['b\0', 'c', ['b\0']],
      ['aa', 'cc', ['b', 'b\0', 'c']],
      ['', 'b', ['a']],
      ['c', '\u{10ffff}', ['c', 'd']],
      ['b', 'b', []],
      ['d', 'a', []],
      ['', '', []],
      ['e', 'f', []],
    ]
    for (const [start, end, found] of expected) {
      assert.deepEqual(await a.keys({ start, end }), found, JSON.stringify([start, end]))
    }
  }),
  keyValueCase('a range gives each key with its value and revisions', async ({ a, b }) => {
    const one = await a.put('a', '1')
    const two = await a.put('b', '2')
    const { items, revision } = await b.range(ALL)
    assert.equal(revision, two)
    assert.deepEqual(
      items.map((item) => [item.key, textOf(item.value), ...revisionsOf(item)]),
      [
        ['a', '1', one, one],
        ['b', '2', two, two],
      ],
    )
  }),
  keyValueCase('a range is deleted in one revision, and nothing beside it', async ({ a, b }) => {
    const present = ['a', 'p', 'p/', 'p/1', 'p/\u{10ffff}', 'p/\u{10ffff}1', 'p0', 'q']
    const revision = await a.write(...present.map((key) => put(key)))
    assert.equal(await b.delete({ prefix: 'p/' }), revision + 1n)
    assert.deepEqual(await a.keys(ALL), ['a', 'p', 'p0', 'q'])
    assert.equal(await b.delete({ start: 'p', end: 'q' }), revision + 2n)
    assert.deepEqual(await a.keys(ALL), ['a', 'q'])
    assert.equal(await b.delete(ALL), revision + 3n)
    assert.deepEqual(await a.keys(ALL), [])
  }),
]

const pages = [
  keyValueCase('limit cuts, and more says so', async ({ a }) => {
    await a.write(...['a', 'b', 'c'].map((key) => put(key)))
    const expected = [
      { limit: 1, keys: ['a'], more: true },
      { limit: 2, keys: ['a', 'b'], more: true },
      { limit: 3, keys: ['a', 'b', 'c'], more: false },
      { limit: 4, keys: ['a', 'b', 'c'], more: false },
    ]
    for (const { limit, keys: found, more } of expected) {
      const page = await a.range(ALL, { limit })
      assert.deepEqual(
        page.items.map(({ key }) => key),
        found,
      )
      assert.equal(page.more, more, `limit ${limit}`)
    }
    assert.equal((await a.range({ prefix: 'b' }, { limit: 1 })).more, false, 'outside is not more')
  }),
  keyValueCase(
    'pages of one revision are the range, whatever is written between',
    async (context) => {
      const { a, b } = context
      const present = inByteOrder(EDGES.flatMap((edge) => [`p${edge}`, `p${edge}1`, edge]))
      await a.write(...present.map((key) => put(key)))
      const ranges: readonly KeyRange[] = [
        ALL,
        { prefix: 'p' },
        { prefix: '\u{10ffff}' },
        { start: '\x7f', end: '\uffff' },
        { key: 'a' },
      ]
      const paged: (readonly string[])[] = []
      for (const [index, range] of ranges.entries()) paged.push(await pagesOf(a, b, range, index))
      assert.deepEqual(paged, [
        present,
        present.filter((key) => key.startsWith('p')),
        ['\u{10ffff}'],
        ['\x7f', '\u0080', '\u00ff', '\u07ff', '\u0800', '\ud7ff', '\ue000', '\ufffd'],
        ['a'],
      ])
    },
  ),
]

/** More keys than these cases write. */
const KEYS_MAX = 1_000

/** Reads a range's keys in pages of 2, while another client writes between the pages. */
async function pagesOf(
  reader: KeyValueActor,
  writer: KeyValueActor,
  range: KeyRange,
  round: number,
): Promise<readonly string[]> {
  const found: string[] = []
  const before = await reader.range(range, { limit: 2 })
  for (let page = before, rest = range; ;) {
    assert.equal(page.revision, before.revision)
    found.push(...page.items.map(({ key }) => key))
    const last = page.items.at(-1)
    if (!page.more || last === undefined) break
    assert.ok(found.length < KEYS_MAX, 'the pages have no end')
    await writer.write(put(`${last.key}\0`, `${round}`))
    rest = keyRangeAfter(rest, last.key)
    page = await reader.range(rest, { limit: 2, revision: before.revision })
  }
  await writer.write(...found.map((key) => remove({ key: `${key}\0` })))
  return found
}

export const dataCases: readonly ComplianceCase<KeyValueStateSetup>[] = [
  ...keys,
  ...revisions,
  ...ranges,
  ...pages,
]
