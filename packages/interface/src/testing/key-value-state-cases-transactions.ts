import assert from 'node:assert/strict'
import type { ComplianceCase } from '../base.ts'
import type { Compare } from '../key-value-state.ts'
import { bytesOf } from './case-kit.ts'
import { keyValueCase, type KeyValueActor, type KeyValueContext } from './key-value-state-kit.ts'
import { ALL, put, remove } from './key-value-state-lines.ts'
import type { KeyValueStateSetup } from './key-value-state-setup.ts'

/** Returns whether the compares hold, without changing the state. */
async function holds(client: KeyValueActor, ...compare: readonly Compare[]): Promise<boolean> {
  return (await client.transact({ compare, success: [] })).succeeded
}

const compares = [
  keyValueCase('compare by revision: the newest put, and no other', async ({ a, b }) => {
    const one = await a.put('k', '1')
    const two = await a.put('k', '2')
    await a.put('other')
    assert.equal(await holds(b, { key: 'k', modRevision: two }), true)
    for (const modRevision of [0n, one, two + 1n, two + 100n]) {
      assert.equal(await holds(b, { key: 'k', modRevision }), false, `${modRevision}`)
    }
    assert.equal(await holds(b, { key: 'none', modRevision: two }), false)
  }),
  keyValueCase('compare with 0n: the key does not exist, or no more', async ({ a, b }) => {
    assert.equal(await holds(b, { key: 'k', modRevision: 0n }), true)
    const one = await a.put('k')
    assert.equal(await holds(b, { key: 'k', modRevision: 0n }), false)
    await a.delete({ key: 'k' })
    assert.equal(await holds(b, { key: 'k', modRevision: 0n }), true)
    assert.equal(await holds(b, { key: 'k', modRevision: one }), false)
  }),
  keyValueCase('compare by value: all bytes, of a key that exists', async ({ a, b }) => {
    await a.write(put('k', 'value'), put('empty', ''))
    assert.equal(await holds(b, { key: 'k', value: bytesOf('value') }), true)
    assert.equal(await holds(b, { key: 'empty', value: bytesOf('') }), true)
    for (const wrong of ['', 'valu', 'value ', 'Value', 'valve']) {
      assert.equal(await holds(b, { key: 'k', value: bytesOf(wrong) }), false, wrong)
    }
    assert.equal(await holds(b, { key: 'none', value: bytesOf('') }), false)
    assert.equal(await holds(b, { key: 'none', value: bytesOf('value') }), false)
  }),
  keyValueCase('all compares must hold; none given holds', async ({ a, b }) => {
    const revision = await a.write(put('x', '1'), put('y', '2'))
    const x: Compare = { key: 'x', modRevision: revision }
    const y: Compare = { key: 'y', value: bytesOf('2') }
    const wrong: Compare = { key: 'z', modRevision: revision }
    assert.equal(await holds(b), true)
    assert.equal(await holds(b, x, y), true)
    assert.equal(await holds(b, x, x), true)
    for (const compare of [
      [wrong, x, y],
      [x, wrong, y],
      [x, y, wrong],
    ]) {
      assert.equal(await holds(b, ...compare), false)
    }
  }),
  keyValueCase('compares are asked of the state before the mutations', async ({ a, b }) => {
    const { succeeded } = await a.transact({
      compare: [{ key: 'k', modRevision: 0n }],
      success: [put('k', '1'), put('other', '2')],
    })
    assert.equal(succeeded, true)
    assert.deepEqual(await b.lines(), ['k=1', 'other=2'])
  }),
]

const branches = [
  keyValueCase('only the branch that was chosen runs', async ({ a, b }) => {
    const revision = await a.put('k', '1')
    const choice = { success: [put('yes', '!')], failure: [put('no', '!'), remove({ key: 'k' })] }
    const chosen = await b.transact({ compare: [{ key: 'k', modRevision: revision }], ...choice })
    assert.deepEqual(chosen, { succeeded: true, revision: revision + 1n })
    assert.deepEqual(await a.lines(), ['k=1', 'yes=!'])
    const other = await b.transact({ compare: [{ key: 'k', modRevision: 0n }], ...choice })
    assert.deepEqual(other, { succeeded: false, revision: revision + 2n })
    assert.deepEqual(await a.lines(), ['no=!', 'yes=!'])
  }),
  keyValueCase('without a failure branch a false compare changes nothing', async ({ a, b }) => {
    const revision = await a.put('k', '1')
    const compare = [{ key: 'k', modRevision: 0n }]
    const refused = await b.transact({ compare, success: [put('k', '2'), put('x')] })
    assert.deepEqual(refused, { succeeded: false, revision })
    assert.deepEqual(await a.lines(), ['k=1'])
  }),
  keyValueCase('mutations run in order: of two for one key the last counts', async ({ a, b }) => {
    const before = await a.write(put('x', 'old'), put('y', 'old'), put('p/1', 'old'))
    const revision = await b.write(
      put('x', '1'),
      put('x', '2'),
      put('y', '1'),
      remove({ key: 'y' }),
      put('p/2', 'gone'),
      remove({ prefix: 'p/' }),
      put('p/3', 'kept'),
      put('z', 'gone'),
      remove({ key: 'z' }),
    )
    assert.equal(revision, before + 1n)
    assert.deepEqual(await a.lines(), ['p/3=kept', 'x=2'])
    const { createRevision, modRevision } = (await a.get('x')) ?? {}
    assert.deepEqual([createRevision, modRevision], [before, revision])
  }),
  keyValueCase('a key deleted and put by one transaction is a new one', async ({ a, b }) => {
    await a.put('k', 'old')
    const revision = await b.write(remove(ALL), put('k', 'new'))
    const { createRevision, modRevision } = (await a.get('k')) ?? {}
    assert.deepEqual([createRevision, modRevision], [revision, revision])
    assert.equal(await a.text('k'), 'new')
  }),
  keyValueCase('a transaction is one revision for all its keys', async ({ a, b }) => {
    const revision = await a.write(put('x'), put('y'), put('z'))
    const { items } = await b.range(ALL)
    assert.deepEqual(
      items.map(({ modRevision }) => modRevision),
      [revision, revision, revision],
    )
  }),
]

const ROUNDS = 12

/** Increments a counter with compare-and-swap. It retries at most as often as others increment. */
async function increment(client: KeyValueActor, key: string): Promise<void> {
  for (let attempts = 0; attempts <= 2 * ROUNDS; attempts++) {
    const found = await client.get(key)
    const value = Number(found === undefined ? '0' : new TextDecoder().decode(found.value))
    const { succeeded } = await client.transact({
      compare: [{ key, modRevision: found?.modRevision ?? 0n }],
      success: [put(key, `${value + 1}`)],
    })
    if (succeeded) return
  }
  assert.fail('compare and set failed without another that succeeded')
}

async function race({ a, b, c }: KeyValueContext, round: number): Promise<void> {
  const before = await a.get('k')
  const clients = [a, b, c]
  const results = await Promise.all(
    clients.map(async (client, index) => {
      return await client.transact({
        compare: [{ key: 'k', modRevision: before?.modRevision ?? 0n }],
        success: [put('k', `${round} by ${index}`)],
        failure: [put(`lost/${index}`, `${round}`)],
      })
    }),
  )
  const winner = results.findIndex(({ succeeded }) => succeeded)
  const won = results.filter(({ succeeded }) => succeeded)
  assert.equal(won.length, 1, `${won.length} won in round ${round}`)
  const revisions = results.map(({ revision }) => revision)
  assert.equal(new Set(revisions).size, clients.length, 'each changed something')
  for (const client of clients) assert.equal(await client.text('k'), `${round} by ${winner}`)
  assert.equal((await b.get('k'))?.modRevision, results[winner]?.revision)
}

const concurrency = [
  keyValueCase('of three that compare and set, one wins each round', async (context) => {
    for (let round = 0; round < ROUNDS; round++) await race(context, round)
  }),
  keyValueCase('three clients count together without losing one', async ({ a, b, c }) => {
    await Promise.all(
      [a, b, c].map(async (client) => {
        for (let round = 0; round < ROUNDS; round++) await increment(client, 'count')
      }),
    )
    assert.equal(await a.text('count'), `${3 * ROUNDS}`)
  }),
  keyValueCase('a range sees a transaction as a whole or not at all', async ({ a, b, c }) => {
    await a.write(put('from', '0'), put('middle'), put('to', '0'))
    let isOver = false
    const writing = (async () => {
      for (let round = 1; round <= 3 * ROUNDS; round++) {
        await a.write(put('to', `${round}`), put(`middle`, 'x'), put('from', `${round}`))
      }
      isOver = true
    })()
    const readers = [b, c].map(async (client) => {
      let last = 0
      while (!isOver) {
        const [from, , to] = await client.lines()
        assert.equal(from?.replace('from', 'to'), to)
        const now = Number(from?.split('=')[1])
        assert.ok(now >= last, `${now} after ${last}`)
        last = now
      }
    })
    await Promise.all([writing, ...readers])
  }),
  keyValueCase('transactions of one client under way at once all happen', async (context) => {
    const { a, b, setup } = context
    const count = Math.min(setup.limits.callsMax, 3 * ROUNDS)
    const numbers = Array.from({ length: count }, (_, index) => index)
    const revisions = await Promise.all(numbers.map((index) => a.put(`k${index}`, `${index}`)))
    assert.equal(new Set(revisions).size, count, 'two of them have one revision')
    assert.equal((await b.keys({ prefix: 'k' })).length, count)
    for (const index of numbers) {
      assert.equal((await b.get(`k${index}`))?.modRevision, revisions[index])
    }
  }),
]

export const transactionCases: readonly ComplianceCase<KeyValueStateSetup>[] = [
  ...compares,
  ...branches,
  ...concurrency,
]
