import assert from 'node:assert/strict'
import type { ComplianceCase, Revision } from '../base.ts'
import { assertFields, keyValueCase, type KeyValueContext } from './key-value-state-kit.ts'
import { ALL, put, remove } from './key-value-state-lines.ts'
import type { KeyValueStateSetup } from './key-value-state-setup.ts'

const ROUNDS = 30

const consistency = [
  keyValueCase('what one wrote, every other reads', async ({ a, b, c }) => {
    for (let round = 0; round < ROUNDS; round++) {
      const [writer, ...readers] = [a, b, c, a, b].slice(round % 3, (round % 3) + 3)
      assert.ok(writer !== undefined)
      const revision = await writer.put('k', `${round}`)
      for (const reader of readers) {
        assert.equal(await reader.text('k'), `${round}`)
        const page = await reader.range({ key: 'k' })
        assert.equal(page.items[0]?.modRevision, revision)
        assert.ok(page.revision >= revision)
      }
    }
  }),
  keyValueCase('reads at once of what was just acknowledged are not behind', async (context) => {
    const { a, b, c } = context
    for (let round = 0; round < ROUNDS; round++) {
      await a.put('k', `${round}`)
      const texts = await Promise.all([b, c, a, b, c].map((client) => client.text('k')))
      assert.deepEqual([...new Set(texts)], [`${round}`])
    }
  }),
  keyValueCase('stale never goes back, nor behind what the client has seen', async (context) => {
    const { a, b } = context
    const consistency = 'stale'
    let last = 0n
    for (let round = 0; round < ROUNDS; round++) {
      const revision = await a.put('k', `${round}`)
      const own = await a.get('k', { consistency })
      assert.ok((own?.modRevision ?? 0n) >= revision, 'behind a transaction of its own')
      const found = await b.get('k', { consistency })
      assert.ok((found?.modRevision ?? 0n) >= last, `back from ${last}`)
      last = found?.modRevision ?? last
      const page = await b.range(ALL, { consistency })
      assert.ok(page.revision >= last, `range: back from ${last} to ${page.revision}`)
      assert.ok((page.items[0]?.modRevision ?? 0n) >= last)
      last = page.revision
      if (round % 3 > 0) continue
      await b.text('k')
      const after = await b.get('k', { consistency })
      assert.ok((after?.modRevision ?? 0n) >= revision, 'behind a read of its own')
      last = revision
    }
  }),
  keyValueCase('stale is not behind a watch of the same client', async ({ a, b }) => {
    const log = await b.watchFromNow(ALL)
    for (let round = 0; round < ROUNDS; round++) {
      const revision = await a.put('k', `${round}`)
      await log.until(revision)
      const found = await b.get('k', { consistency: 'stale' })
      assert.ok((found?.modRevision ?? 0n) >= revision)
    }
    await log.stop()
  }),
  keyValueCase('stale arrives at the newest state', async (context) => {
    const { a, b } = context
    await a.put('k', 'newest')
    for (let attempts = 0; ; attempts++) {
      if ((await b.text('k', { consistency: 'stale' })) === 'newest') break
      assert.ok(attempts < 100, 'stale for ever')
      await context.elapse(100)
    }
  }),
]

interface Moment {
  readonly revision: Revision
  readonly lines: readonly string[]
}

/** Writes a short history of puts, deletes and ranges, and returns the state at each revision. */
async function makeHistory({ a, b }: KeyValueContext): Promise<readonly Moment[]> {
  const { revision } = await b.range(ALL)
  const moments: Moment[] = [{ revision, lines: [] }]
  const steps = [
    [put('x', '1')],
    [put('y', '1')],
    [put('x', '2'), put('z', '1')],
    [remove({ key: 'y' })],
    [put('y', '2'), remove({ key: 'z' })],
    [remove(ALL)],
    [put('x', '3')],
  ]
  for (const step of steps) {
    const made = await a.write(...step)
    moments.push({ revision: made, lines: await b.lines() })
  }
  return moments
}

async function assertReads(
  { a, b, c }: KeyValueContext,
  moments: readonly Moment[],
): Promise<void> {
  for (const { revision, lines } of moments) {
    for (const client of [a, b, c]) assert.deepEqual(await client.lines({ revision }), lines)
    const [x] = lines.filter((line) => line.startsWith('x='))
    assert.equal(await b.text('x', { revision }), x?.slice('x='.length), `x at ${revision}`)
    assert.equal((await b.range(ALL, { revision })).revision, revision)
  }
}

const past = [
  keyValueCase('every revision of the past can be read', async (context) => {
    const moments = await makeHistory(context)
    assert.deepEqual(
      moments.map(({ lines }) => lines.join()),
      ['', 'x=1', 'x=1,y=1', 'x=2,y=1,z=1', 'x=2,z=1', 'x=2,y=2', '', 'x=3'],
    )
    await assertReads(context, moments)
  }),
  keyValueCase('the past keeps its own revisions of keys', async ({ a, b }) => {
    const created = await a.put('k', '1')
    const changed = await a.put('k', '2')
    await a.delete({ key: 'k' })
    await a.put('k', '3')
    for (const [revision, modRevision] of [
      [created, created],
      [changed, changed],
    ]) {
      const found = await b.get('k', { revision: revision ?? 0n })
      assert.equal(found?.createRevision, created)
      assert.equal(found.modRevision, modRevision)
    }
  }),
  keyValueCase('limit and prefix hold in the past too', async ({ a, b }) => {
    const revision = await a.write(put('p/1'), put('p/2'), put('p/3'), put('q'))
    await a.write(remove({ key: 'p/1' }), put('p/4'))
    const page = await b.range({ prefix: 'p/' }, { revision, limit: 2 })
    assert.deepEqual(
      page.items.map(({ key }) => key),
      ['p/1', 'p/2'],
    )
    assert.equal(page.more, true)
    assert.equal((await b.range({ prefix: 'p/' }, { revision, limit: 3 })).more, false)
  }),
  keyValueCase('a revision of the future: ERR_KV_FUTURE_REVISION', async (context) => {
    const { a } = context
    const revision = await a.put('k')
    assert.equal((await a.get('k', { revision }))?.modRevision, revision)
    const future = { revision: revision + 1n }
    await context.rejectsWithCode(a.state.get('k', future), 'ERR_KV_FUTURE_REVISION')
    await context.rejectsWithCode(a.state.range(ALL, future), 'ERR_KV_FUTURE_REVISION')
    await a.put('k')
    assert.equal((await a.get('k', future))?.modRevision, revision + 1n)
  }),
]

const compaction = [
  keyValueCase('what is compacted cannot be read; what is kept can', async (context) => {
    const moments = await makeHistory(context)
    const [gone, kept] = [moments.slice(0, 4), moments.slice(4)]
    const compactRevision = kept[0]?.revision ?? 0n
    await context.compact(compactRevision)
    await assertReads(context, kept)
    for (const { revision } of gone) {
      for (const { state } of [context.a, context.b, context.c]) {
        await assertCompacted(context, state.get('x', { revision }), compactRevision)
        await assertCompacted(context, state.range(ALL, { revision }), compactRevision)
      }
    }
  }),
  keyValueCase('compacting again moves on, and never back', async (context) => {
    const moments = await makeHistory(context)
    const [, , second, , fourth] = moments.map(({ revision }) => revision)
    assert.ok(second !== undefined && fourth !== undefined)
    await context.compact(fourth)
    await context.compact(second)
    await assertCompacted(context, context.a.state.get('x', { revision: second }), fourth)
    await assertReads(context, moments.slice(4))
    const newest = moments.at(-1)?.revision ?? 0n
    await context.compact(newest)
    await assertCompacted(context, context.a.state.get('x', { revision: newest - 1n }), newest)
    await assertReads(context, moments.slice(-1))
  }),
  keyValueCase('compaction changes neither keys nor revisions', async (context) => {
    const { a, b } = context
    const created = await a.put('k', '1')
    const changed = await a.put('k', '2')
    await a.write(put('gone'))
    const revision = await a.write(remove({ key: 'gone' }))
    await context.compact(revision)
    const found = await b.get('k')
    assert.deepEqual([found?.createRevision, found?.modRevision], [created, changed])
    assert.deepEqual(await b.lines(), ['k=2'])
    assert.equal(await b.put('k', '3'), revision + 1n)
  }),
]

async function assertCompacted(
  context: KeyValueContext,
  promise: Promise<unknown>,
  compactRevision: Revision,
): Promise<void> {
  assertFields(await context.errorOf(promise), { code: 'ERR_KV_COMPACTED', compactRevision })
}

export const historyCases: readonly ComplianceCase<KeyValueStateSetup>[] = [
  ...consistency,
  ...past,
  ...compaction,
]
