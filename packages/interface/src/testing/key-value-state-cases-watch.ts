import assert from 'node:assert/strict'
import type { ComplianceCase, Revision } from '../base.ts'
import type { KeyRange, Mutation, WatchBatch } from '../key-value-state.ts'
import { keyValueCase } from './key-value-state-kit.ts'
import { ALL, put, remove } from './key-value-state-lines.ts'
import type { KeyValueStateSetup } from './key-value-state-setup.ts'

const beginning = [
  keyValueCase('from now: first where it begins, then what comes after', async ({ a, b }) => {
    const before = await a.put('k', 'before')
    const log = b.watch(ALL)
    const first = await log.began()
    assert.ok(first.revision >= before, 'begins before the call')
    const one = await a.put('k', '1')
    const two = await a.delete({ key: 'k' })
    await log.until(two)
    assert.deepEqual(log.lines, [`${one} k=1`, `${two} k-`])
    await log.stop()
  }),
  keyValueCase('from a revision: it is the first that comes', async ({ a, b, c }) => {
    const one = await a.put('k', '1')
    const two = await a.put('k', '2')
    const three = await a.put('k', '3')
    const lines = [`${one} k=1`, `${two} k=2`, `${three} k=3`]
    for (const [index, from] of [one, two, three].entries()) {
      for (const client of [b, c]) {
        const log = client.watch(ALL, { from })
        await log.until(three)
        assert.deepEqual(log.lines, lines.slice(index))
        await log.stop()
      }
    }
  }),
  keyValueCase('from 1n: the whole history', async ({ a, b }) => {
    const one = await a.put('k', '1')
    const two = await a.put('k', '2')
    const log = b.watch(ALL, { from: 1n })
    await log.until(two)
    assert.deepEqual(log.lines, [`${one} k=1`, `${two} k=2`])
    await log.stop()
  }),
  keyValueCase('from a revision of the future: waits for it', async ({ a, b }) => {
    const now = await a.put('k', '0')
    const log = b.watch(ALL, { from: now + 3n })
    await a.put('k', '1')
    await a.put('k', '2')
    const third = await a.put('k', '3')
    const fourth = await a.put('k', '4')
    await log.until(fourth)
    assert.deepEqual(log.lines, [`${third} k=3`, `${fourth} k=4`])
    await log.stop()
  }),
  keyValueCase('what a range gave and a watch from the next revision fit', async ({ a, b, c }) => {
    const writing = (async () => {
      for (let round = 0; round < 30; round++) await a.put(`k${round % 7}`, `${round}`)
      return await a.put('end')
    })()
    await b.get('k')
    const { items, revision } = await b.range(ALL)
    const seen = new Map(items.map((item) => [item.key, item.modRevision]))
    const log = c.watch(ALL, { from: revision + 1n })
    await log.until(await writing)
    for (const batch of log.batches) apply(seen, batch)
    const now = await a.range(ALL)
    const expected = now.items.map((item) => [item.key, item.modRevision])
    assert.deepEqual([...seen].toSorted(), expected.toSorted())
    await log.stop()
  }),
]

function apply(seen: Map<string, Revision>, { changes }: WatchBatch): void {
  for (const { key, current } of changes) {
    if (current === undefined) seen.delete(key)
    else seen.set(key, current.modRevision)
  }
}

const changes = [
  keyValueCase('a batch holds all changes of its revision, in order of keys', async ({ a, b }) => {
    const log = await b.watchFromNow(ALL)
    const one = await a.write(put('b', '1'), put('\u{10000}', '1'), put('a', '1'), put('\uffff'))
    const two = await a.write(put('c', '2'), remove({ key: 'a' }), put('b', '2'))
    const three = await a.delete(ALL)
    await log.until(three)
    assert.deepEqual(log.lines, [
      `${one} a=1 b=1 \uffff= \u{10000}=1`,
      `${two} a- b=2 c=2`,
      `${three} b- c- \uffff- \u{10000}-`,
    ])
    await log.stop()
  }),
  keyValueCase('a key is in a batch once, as the last mutation left it', async ({ a, b }) => {
    const first = await a.write(put('old', '0'), put('gone', '0'))
    const log = b.watch(ALL, { from: first + 1n })
    const one = await a.write(
      put('k', '1'),
      put('k', '2'),
      put('never'),
      remove({ prefix: 'n' }),
      put('gone', '1'),
      remove({ key: 'gone' }),
      remove({ key: 'old' }),
      put('old', '1'),
    )
    const end = await a.put('end')
    await log.until(end)
    assert.deepEqual(log.lines, [`${one} gone- k=2 old=1`, `${end} end=`])
    const old = log.batches[0]?.changes.find(({ key }) => key === 'old')?.current
    assert.equal(old?.createRevision, one)
    await log.stop()
  }),
  keyValueCase('a change carries both revisions of the key', async ({ a, b }) => {
    const created = await a.put('k', '1')
    const changed = await a.put('k', '1')
    const log = b.watch(ALL, { from: created })
    await log.until(changed)
    const found = log.batches.map(({ changes: [change] }) => change?.current)
    assert.deepEqual(
      found.map((current) => [current?.createRevision, current?.modRevision]),
      [
        [created, created],
        [created, changed],
      ],
    )
    await log.stop()
  }),
  keyValueCase('what changes nothing makes no batch with changes', async ({ a, b }) => {
    const log = await b.watchFromNow(ALL)
    await a.delete({ key: 'none' })
    await a.write(put('k'), remove({ key: 'k' }))
    await a.transact({ compare: [{ key: 'k', value: new Uint8Array() }], success: [put('x')] })
    const end = await a.put('end')
    await log.until(end)
    assert.deepEqual(log.lines, [`${end} end=`])
    await log.stop()
  }),
  keyValueCase('only what lies in the range comes', async (context) => {
    const { a, b, c } = context
    const watched: readonly (readonly [KeyRange, (key: string) => boolean])[] = [
      [{ key: 'p' }, (key) => key === 'p'],
      [{ prefix: 'p' }, (key) => key.startsWith('p')],
      [{ prefix: 'p\u{10ffff}' }, (key) => key.startsWith('p\u{10ffff}')],
      [{ start: 'p/', end: 'p0' }, (key) => key.startsWith('p/')],
      [{ start: 'q', end: 'a' }, () => false],
      [ALL, () => true],
    ]
    const keys = ['a', 'p', 'p\0', 'p/', 'p/1', 'p0', 'p\u{10ffff}', 'p\u{10ffff}1', 'q']
    const begin = (await a.range(ALL)).revision + 1n
    const logs = watched.map(([range], index) => {
      return [b, c][index % 2]?.watch(range, { from: begin })
    })
    const revisions: Revision[] = []
    for (const key of keys) revisions.push(await a.put(key, '1'))
    const end = await a.delete(ALL)
    for (const [index, [range, isInside]] of watched.entries()) {
      const inside = keys.filter(isInside)
      const lines = inside.map((key) => `${revisions[keys.indexOf(key)]} ${key}=1`)
      const last = inside.length === 0 ? [] : [`${end} ${inside.map((key) => `${key}-`).join(' ')}`]
      if (inside.length > 0) await logs[index]?.until(end)
      assert.deepEqual(logs[index]?.lines, [...lines, ...last], JSON.stringify(range))
      await logs[index]?.stop()
    }
  }),
  keyValueCase('all watchers see the same, whatever they began with', async ({ a, b, c }) => {
    const begin = (await a.range(ALL)).revision + 1n
    const logs = [a, b, c, b].map((client) => client.watch(ALL, { from: begin }))
    const writes = [a, b, c].map(async (client, index) => {
      for (let round = 0; round < 10; round++) {
        await client.write(put(`k${index}`, `${round}`), put('shared', `${index}/${round}`))
        if (round % 4 === 3) await client.delete({ prefix: `k${index}` })
      }
    })
    await Promise.all(writes)
    const end = await a.put('end')
    logs.push(c.watch(ALL, { from: begin }))
    for (const log of logs) await log.until(end)
    const [lines] = logs.map((log) => log.lines)
    assert.equal(lines?.length, 3 * 12 + 1)
    for (const log of logs) assert.deepEqual(log.lines, lines)
    for (const log of logs) await log.stop()
  }),
]

const breaks = [
  keyValueCase('a watch goes on without gap after a break', async (context) => {
    const { a, b } = context
    const log = await a.watchFromNow(ALL)
    const lines: string[] = []
    const write = async (...mutations: Mutation[]): Promise<Revision> => {
      const revision = await b.write(...mutations)
      lines.push(`${revision} ${mutations.map(lineOfMutation).join(' ')}`)
      return revision
    }
    await log.until(await write(put('before', '1')))
    for (let round = 0; round < 4; round++) {
      await context.connectA(false)
      await write(put('during', `${round}`))
      await context.elapse(100 * round)
      await write(remove({ key: 'during' }))
      await context.connectA(true)
      const last = await write(put('after', `${round}`))
      if (round % 2 === 0) await log.until(last)
    }
    await log.until(await write(put('end')))
    assert.deepEqual(log.lines, lines)
    await log.stop()
  }),
  keyValueCase('a watch hears nothing while cut off, and is not ended', async (context) => {
    const { a, b } = context
    const log = await a.watchFromNow(ALL)
    await context.connectA(false)
    const during = await b.put('k', 'during')
    await context.elapse(2_000)
    assert.deepEqual(log.lines, [])
    await context.connectA(true)
    await log.until(during)
    assert.deepEqual(log.lines, [`${during} k=during`])
    await log.stop()
  }),
  keyValueCase('a watch goes on without gap after a restart', async (context) => {
    const { a, b, c } = context
    const first = await b.put('k', '0')
    const logs = [a, c].map((client) => client.watch(ALL, { from: first }))
    const lines = [`${first} k=0`]
    for (let round = 1; round <= 3; round++) {
      lines.push(`${await b.put('k', `${round}`)} k=${round}`)
      await context.restart()
      lines.push(`${await b.delete({ key: 'k' })} k-`)
    }
    const end = await b.put('end')
    for (const log of logs) {
      await log.until(end)
      assert.deepEqual(log.lines, [...lines, `${end} end=`])
      await log.stop()
    }
  }),
  keyValueCase('a new watch resumes after the last batch of another', async (context) => {
    const { a, b, c } = context
    const first = await a.watchFromNow({ prefix: 'p' })
    const one = await b.put('p1', '1')
    await first.until(one)
    await first.stop()
    const two = await b.put('p2', '2')
    await context.restart()
    const next = c.watch({ prefix: 'p' }, { from: (first.batches.at(-1)?.revision ?? 0n) + 1n })
    const three = await b.delete({ key: 'p1' })
    await next.until(three)
    assert.deepEqual(
      [...first.lines, ...next.lines],
      [`${one} p1=1`, `${two} p2=2`, `${three} p1-`],
    )
    await next.stop()
  }),
]

function lineOfMutation(mutation: Mutation): string {
  if (mutation.type === 'put') return `${mutation.key}=${new TextDecoder().decode(mutation.value)}`
  assert.ok('key' in mutation.range)
  return `${mutation.range.key}-`
}

export const watchCases: readonly ComplianceCase<KeyValueStateSetup>[] = [
  ...beginning,
  ...changes,
  ...breaks,
]
