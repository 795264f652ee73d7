import assert from 'node:assert/strict'
import type { ComplianceCase } from '../base.ts'
import {
  KEY_BYTES_MAX,
  KV_TTL_MS_MAX,
  KV_TTL_MS_MIN,
  RANGE_BOUND_BYTES_MAX,
  RANGE_BYTES_MAX,
  RANGE_LIMIT_DEFAULT,
  RANGE_LIMIT_MAX,
  TRANSACTION_BYTES_MAX,
  TRANSACTION_COMPARES_MAX,
  TRANSACTION_MUTATIONS_MAX,
  VALUE_BYTES_MAX,
} from '../constants.ts'
import { keyRangeAfter } from '../key-range.ts'
import type { Compare, KeyRange, Transaction } from '../key-value-state.ts'
import { codeOf } from './case-kit.ts'
import {
  assertFields,
  keyValueCase,
  type KeyValueActor,
  type KeyValueContext,
} from './key-value-state-kit.ts'
import { ALL, put, remove } from './key-value-state-lines.ts'
import type { KeyValueStateSetup } from './key-value-state-setup.ts'

/** Asserts that `ask` throws or rejects with ERR_KV_TOO_LARGE and these fields. */
async function tooLarge(
  context: KeyValueContext,
  ask: () => Promise<unknown>,
  fields: { readonly what: string; readonly got: number; readonly max: number },
): Promise<void> {
  const error = await context.errorOf((async () => await ask())())
  assertFields(error, { code: 'ERR_KV_TOO_LARGE', ...fields })
}

/** Asserts that `ask` throws or rejects with a RangeError that starts with the argument's name. */
async function misused(
  context: KeyValueContext,
  ask: () => Promise<unknown>,
  argument: string,
): Promise<void> {
  const error = await context.errorOf((async () => await ask())())
  assert.ok(error instanceof RangeError, String(error))
  assert.ok(error.message.startsWith(argument), error.message)
}

/** Returns all calls that take a key, applied to `key`. */
function callsWithKey({ state }: KeyValueActor, key: string): readonly (() => Promise<unknown>)[] {
  const transact = (part: Partial<Transaction>) => async () => {
    return await state.transact({ compare: [], success: [], ...part })
  }
  return [
    async () => await state.get(key),
    async () => await state.range({ key }),
    async () => await state.watch({ key })[Symbol.asyncIterator]().next(),
    transact({ compare: [{ key, modRevision: 0n }] }),
    transact({ compare: [{ key, value: new Uint8Array() }] }),
    transact({ success: [put('fine'), put(key)] }),
    transact({ failure: [put(key)] }),
    transact({ success: [remove({ key })] }),
  ]
}

const keys = [
  keyValueCase('keys of 1 to 1,024 bytes of UTF-8; longer: ERR_KV_TOO_LARGE', async (context) => {
    const { a, b } = context
    const half = KEY_BYTES_MAX / 2
    const longest = ['a'.repeat(2 * half), 'é'.repeat(half), '\u{10ffff}'.repeat(half / 2)]
    for (const key of ['a', ...longest]) {
      await a.put(key, key.slice(0, 2))
      assert.equal(await b.text(key), key.slice(0, 2))
      assert.equal((await b.transact({ compare: [], success: [remove({ key })] })).succeeded, true)
    }
    const fields = { what: 'key', got: KEY_BYTES_MAX + 1, max: KEY_BYTES_MAX }
    for (const key of [`${longest[0]}a`, `${longest[1]}a`, `a${longest[2]}`]) {
      for (const call of callsWithKey(a, key)) await tooLarge(context, call, fields)
    }
    assert.deepEqual(await b.keys(ALL), [])
  }),
  keyValueCase('no key is empty, nor ill-formed: RangeError', async (context) => {
    const { a, b } = context
    for (const key of ['', '\ud800', 'a\udc00', '\udc00\ud800', 'a\ud83c']) {
      for (const call of callsWithKey(a, key)) await misused(context, call, 'key')
    }
    const ranges: readonly (readonly [string, KeyRange])[] = [
      ['prefix', { prefix: 'a\ud800' }],
      ['start', { start: '\udc00', end: 'b' }],
      ['end', { start: 'a', end: '\ud800' }],
    ]
    for (const [name, range] of ranges) {
      await misused(context, async () => await a.state.range(range), name)
      const success = [put('k'), remove(range)]
      await misused(context, async () => await a.state.transact({ compare: [], success }), name)
    }
    assert.deepEqual(await b.keys(ALL), [])
  }),
  keyValueCase('a prefix is as long as a key, bounds are longer by one byte', async (context) => {
    const { a } = context
    const longest = '\u{10ffff}'.repeat(KEY_BYTES_MAX / 4)
    await a.write(put(longest), put('a'))
    const after = `${longest}\0`
    assert.deepEqual(await a.keys({ prefix: longest }), [longest])
    assert.deepEqual(await a.keys({ start: longest, end: after }), [longest])
    assert.deepEqual(await a.keys({ start: after, end: after }), [])
    assert.deepEqual(await a.keys(keyRangeAfter(ALL, longest)), [])
    assert.deepEqual(await a.keys(keyRangeAfter(ALL, 'a')), [longest])
    const wrong: readonly (readonly [KeyRange, number])[] = [
      [{ prefix: after }, KEY_BYTES_MAX],
      [{ start: `${after}a`, end: '' }, RANGE_BOUND_BYTES_MAX],
      [{ start: '', end: `${after}a` }, RANGE_BOUND_BYTES_MAX],
    ]
    for (const [range, max] of wrong) {
      const fields = { what: 'key', got: max + 1, max }
      await tooLarge(context, async () => await a.state.range(range), fields)
      const success = [remove(range)]
      await tooLarge(context, async () => await a.state.transact({ compare: [], success }), fields)
    }
  }),
]

const values = [
  keyValueCase('values of up to 1 MiB; longer: ERR_KV_TOO_LARGE', async (context) => {
    const { a, b } = context
    const longest = new Uint8Array(VALUE_BYTES_MAX).fill(7)
    const revision = await a.write(put('k', longest))
    const found = await b.get('k')
    assert.ok(found !== undefined && Buffer.from(longest).equals(found.value))
    const { succeeded } = await b.transact({
      compare: [{ key: 'k', value: longest }],
      success: [],
    })
    assert.equal(succeeded, true)
    const value = new Uint8Array(VALUE_BYTES_MAX + 1)
    const fields = { what: 'value', got: value.length, max: VALUE_BYTES_MAX }
    for (const wrong of [
      { compare: [], success: [put('x'), put('k', value)] },
      { compare: [], success: [put('x')], failure: [put('k', value)] },
      { compare: [{ key: 'k', value }], success: [put('x')] },
    ]) {
      await tooLarge(context, async () => await a.state.transact(wrong), fields)
    }
    assert.equal((await b.range({ prefix: 'x' })).revision, revision)
  }),
]

const transactions = [
  keyValueCase('128 mutations a branch, 128 compares; more: ERR_KV_TOO_LARGE', async (context) => {
    const { a, b } = context
    const puts = (count: number) => Array.from({ length: count }, (_, index) => put(`k${index}`))
    const most = puts(TRANSACTION_MUTATIONS_MAX)
    const compares = (count: number): Compare[] =>
      Array.from({ length: count }, (_, index) => ({ key: `k${index}`, modRevision: 0n }))
    const compare = compares(TRANSACTION_COMPARES_MAX)
    assert.equal((await a.transact({ compare, success: most, failure: most })).succeeded, true)
    const { items, revision } = await b.range(ALL)
    assert.equal(items.length, TRANSACTION_MUTATIONS_MAX)
    const mutations = {
      what: 'mutations',
      got: TRANSACTION_MUTATIONS_MAX + 1,
      max: TRANSACTION_MUTATIONS_MAX,
    }
    const tooMany = puts(TRANSACTION_MUTATIONS_MAX + 1)
    for (const wrong of [
      { compare: [], success: tooMany },
      { compare: [], success: [put('x')], failure: tooMany },
    ]) {
      await tooLarge(context, async () => await a.state.transact(wrong), mutations)
    }
    await tooLarge(
      context,
      async () => {
        const wrong = compares(TRANSACTION_COMPARES_MAX + 1)
        return await a.state.transact({ compare: wrong, success: [], failure: [put('x')] })
      },
      {
        what: 'compares',
        got: TRANSACTION_COMPARES_MAX + 1,
        max: TRANSACTION_COMPARES_MAX,
      },
    )
    assert.equal((await b.range(ALL)).revision, revision)
  }),
  keyValueCase('a transaction of 1.5 MiB; longer: ERR_KV_TOO_LARGE', async (context) => {
    const { a, b } = context
    // Bytes of each part: 1 + 3 + 2 + 2 + 1 + 0, and the value of `k`.
    const others = 9
    const transaction = (bytes: number): Transaction => ({
      compare: [
        { key: 'c', value: new Uint8Array(3) },
        { key: 'é', modRevision: 0n },
      ],
      success: [remove({ start: '1', end: '2' })],
      failure: [put('k', new Uint8Array(bytes - VALUE_BYTES_MAX - others - 1)), put('l', large)],
    })
    const large = new Uint8Array(VALUE_BYTES_MAX)
    const { succeeded } = await a.transact(transaction(TRANSACTION_BYTES_MAX - 1))
    assert.equal(succeeded, false)
    const got = TRANSACTION_BYTES_MAX + 1
    const fields = { what: 'transaction', got, max: TRANSACTION_BYTES_MAX }
    const revision = await a.delete(ALL)
    await tooLarge(context, async () => await a.state.transact(transaction(got)), fields)
    await a.transact(transaction(TRANSACTION_BYTES_MAX))
    assert.equal((await b.get('k'))?.modRevision, revision + 1n)
  }),
]

/** Puts keys `k00000`, `k00001`, ... without values, many at once. */
async function fill(client: KeyValueActor, count: number): Promise<void> {
  for (let first = 0; first < count; first += TRANSACTION_MUTATIONS_MAX) {
    const length = Math.min(TRANSACTION_MUTATIONS_MAX, count - first)
    await client.write(...Array.from({ length }, (_, index) => put(numbered(first + index))))
  }
}

function numbered(index: number): string {
  return `k${String(index).padStart(5, '0')}`
}

const pages = [
  keyValueCase('a page holds 1,000 items unless a limit says otherwise', async ({ a, b }) => {
    await fill(a, RANGE_LIMIT_DEFAULT)
    const whole = await b.range(ALL)
    assert.equal(whole.items.length, RANGE_LIMIT_DEFAULT)
    assert.equal(whole.more, false)
    await a.put('last')
    const page = await b.range(ALL)
    assert.equal(page.items.length, RANGE_LIMIT_DEFAULT)
    assert.equal(page.items.at(-1)?.key, numbered(RANGE_LIMIT_DEFAULT - 1))
    assert.equal(page.more, true)
    assert.equal((await b.range(ALL, { limit: RANGE_LIMIT_DEFAULT + 1 })).more, false)
  }),
  keyValueCase('limits of 1 to 10,000; others: RangeError', async (context) => {
    const { a, b } = context
    await fill(a, RANGE_LIMIT_MAX + 1)
    const page = await b.range(ALL, { limit: RANGE_LIMIT_MAX })
    assert.equal(page.items.length, RANGE_LIMIT_MAX)
    assert.equal(page.more, true)
    assert.equal((await b.range(ALL, { limit: 1 })).items.length, 1)
    for (const limit of [0, -1, 1.5, RANGE_LIMIT_MAX + 1, Number.NaN, Infinity]) {
      await misused(context, async () => await b.state.range(ALL, { limit }), 'limit')
    }
  }),
  keyValueCase('a page holds 1 MiB of keys and values, or one item', async ({ a, b }) => {
    const quarter = RANGE_BYTES_MAX / 4
    const part = new Uint8Array(quarter - 2)
    await a.write(put('k1', part), put('k2', part))
    await a.write(put('k3', part), put('k4', part))
    const whole = await b.range(ALL)
    assert.equal(whole.items.length, 4)
    assert.equal(whole.more, false)
    await a.write(put('k4', new Uint8Array(quarter - 1)))
    const page = await b.range(ALL)
    assert.equal(page.items.length, 3)
    assert.equal(page.more, true)
    assert.deepEqual(await b.keys(keyRangeAfter(ALL, 'k3')), ['k4'])
    await a.write(put('k0', new Uint8Array(VALUE_BYTES_MAX)))
    const alone = await b.range(ALL)
    assert.deepEqual(
      alone.items.map(({ key, value }) => [key, value.length]),
      [['k0', VALUE_BYTES_MAX]],
    )
    assert.equal(alone.more, true)
  }),
]

const times = [
  keyValueCase('times to live of 1,000 to 86,400,000 ms; others: RangeError', async (context) => {
    const { a } = context
    for (const ttlMs of [KV_TTL_MS_MIN, KV_TTL_MS_MAX]) await a.grant(ttlMs)
    for (const ttlMs of [KV_TTL_MS_MIN - 1, KV_TTL_MS_MAX + 1, 1_000.5, 0, -1, Number.NaN]) {
      await misused(context, async () => await a.state.grant(ttlMs), 'ttlMs')
    }
  }),
  keyValueCase('revisions that there cannot be: RangeError', async (context) => {
    const { state } = context.a
    await misused(context, async () => await state.get('k', { revision: -1n }), 'revision')
    await misused(context, async () => await state.range(ALL, { revision: -1n }), 'revision')
    const compare = [{ key: 'k', modRevision: -1n }]
    await misused(
      context,
      async () => await state.transact({ compare, success: [] }),
      'modRevision',
    )
    for (const from of [0n, -1n]) {
      const watch = async () => await state.watch(ALL, { from })[Symbol.asyncIterator]().next()
      await misused(context, watch, 'from')
    }
  }),
]

const FILLING_BYTES: number = 256 * 1_024

const quota = [
  keyValueCase('at the quota: ERR_KV_FULL, and only deletes go on', async (context) => {
    const { a, b, setup } = context
    const { quotaBytes } = setup.limits
    const value = new Uint8Array(FILLING_BYTES)
    const leaseId = await a.grant(KV_TTL_MS_MAX)
    let count = 0
    for (; count * FILLING_BYTES <= quotaBytes; count++) {
      const { state } = a
      const filling = state.transact({ compare: [], success: [put(numbered(count), value)] })
      if ((await context.drive(filling.catch(codeOf))) === 'ERR_KV_FULL') break
    }
    assert.ok(count * FILLING_BYTES > quotaBytes / 2, `full with ${count} of ${FILLING_BYTES}`)
    const { revision } = await b.range({ key: 'none' })
    const more = b.state.transact({ compare: [], success: [put('more', value)] })
    await context.rejectsWithCode(more, 'ERR_KV_FULL')
    const mixed = [remove({ key: 'none' }), put('x'), put('more', value)]
    await context.rejectsWithCode(a.state.transact({ compare: [], success: mixed }), 'ERR_KV_FULL')
    assert.deepEqual(await b.keys({ start: 'm', end: 'z' }), [], 'a part of it was done')
    assert.equal((await b.range({ key: 'none' })).revision, revision)
    assert.equal((await b.get(numbered(0)))?.value.length, FILLING_BYTES)
    await b.keepAlive(leaseId)
    assert.equal(await a.delete({ key: numbered(0) }), revision + 1n)
    assert.equal(await a.write(put('more', value)), revision + 2n)
    await a.delete(ALL)
    await a.write(put('x', value), put('y', value))
  }),
]

export const limitCases: readonly ComplianceCase<KeyValueStateSetup>[] = [
  ...keys,
  ...values,
  ...transactions,
  ...pages,
  ...times,
  ...quota,
]
