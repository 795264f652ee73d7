import assert from 'node:assert/strict'
import type { ComplianceCase, Revision } from '../base.ts'
import { WATCH_UNREAD_MAX } from '../constants.ts'
import type { WatchBatch } from '../key-value-state.ts'
import {
  assertFields,
  keyValueCase,
  type KeyValueActor,
  type KeyValueContext,
} from './key-value-state-kit.ts'
import { ALL } from './key-value-state-lines.ts'
import type { KeyValueStateSetup } from './key-value-state-setup.ts'

const ends = [
  keyValueCase('abort ends a watch with the reason', async ({ a, b }) => {
    const log = await b.watchFromNow(ALL)
    const revision = await a.put('k', '1')
    await log.until(revision)
    await log.stop()
    await a.put('k', '2')
    assert.deepEqual(log.lines, [`${revision} k=1`])
  }),
  keyValueCase(
    'abort also ends a watch that is cut off, and one that was begun so',
    async (context) => {
      const standing = await context.a.watchFromNow(ALL)
      await context.connectA(false)
      const begun = context.a.watch(ALL)
      await context.elapse(50)
      await standing.stop()
      await begun.stop()
    },
  ),
  keyValueCase('an aborted signal: no batch, and the reason', async (context) => {
    const { a, b } = context
    await a.put('k', '1')
    const reason = new Error('never mind')
    const signal = AbortSignal.abort(reason)
    const iterator = b.state.watch(ALL, { from: 1n, signal })[Symbol.asyncIterator]()
    assert.equal(await context.errorOf(iterator.next()), reason)
  }),
  keyValueCase('a reader may leave its loop', async (context) => {
    const { a, b } = context
    const revision = await a.put('k', '1')
    const reading = (async () => {
      for await (const batch of b.state.watch(ALL, { from: revision })) {
        if (batch.changes.length > 0) return batch.revision
      }
      return undefined
    })()
    assert.equal(await context.drive(reading), revision)
    assert.equal(await b.text('k'), '1')
  }),
  keyValueCase('from a compacted revision: ERR_KV_COMPACTED', async (context) => {
    const { a, b } = context
    const one = await a.put('k', '1')
    const two = await a.put('gone', '2')
    const three = await a.delete({ key: 'gone' })
    const four = await a.put('k', '4')
    await context.compact(three)
    for (const from of [one, two]) {
      const error = await b.watch(ALL, { from }).ended()
      assertFields(error, { code: 'ERR_KV_COMPACTED', compactRevision: three })
    }
    const log = b.watch(ALL, { from: three })
    await log.until(four)
    assert.deepEqual(log.lines, [`${three} gone-`, `${four} k=4`], 'the oldest kept is whole')
    await log.stop()
  }),
  keyValueCase('compaction does not disturb a watch that keeps pace', async (context) => {
    const { a, b } = context
    const log = await b.watchFromNow(ALL)
    const lines: string[] = []
    for (let round = 0; round < 4; round++) {
      const revision = await a.put('k', `${round}`)
      lines.push(`${revision} k=${round}`)
      await log.until(revision)
      await context.compact(revision)
    }
    assert.deepEqual(log.lines, lines)
    await log.stop()
  }),
  keyValueCase('a watch whose next revision was compacted while cut off ends', async (context) => {
    const { a, b } = context
    const log = await a.watchFromNow(ALL)
    const seen = await b.put('k', '0')
    await log.until(seen)
    await context.connectA(false)
    await b.put('k', '1')
    await b.put('k', '2')
    const compactRevision = await b.put('k', '3')
    await context.compact(compactRevision)
    await context.connectA(true)
    assertFields(await log.ended(), { code: 'ERR_KV_COMPACTED', compactRevision })
    assert.deepEqual(log.lines, [`${seen} k=0`])
  }),
]

/** Puts `count` times, many at once; returns the revisions in order. */
async function putMany(
  { setup }: KeyValueContext,
  client: KeyValueActor,
  count: number,
): Promise<readonly Revision[]> {
  const revisions: Revision[] = []
  const atOnce = Math.min(setup.limits.callsMax, 64)
  while (revisions.length < count) {
    const length = Math.min(atOnce, count - revisions.length)
    const made = await Promise.all(Array.from({ length }, () => client.put('k')))
    revisions.push(...made)
  }
  return revisions.toSorted((one, other) => (one < other ? -1 : 1))
}

/** More batches than any case reads, including progress notifications. */
const READS_MAX = 100_000

/** Reads a watch until `count` batches with changes came, or an error. */
async function readBatches(
  context: KeyValueContext,
  iterator: AsyncIterator<WatchBatch>,
  count: number,
): Promise<{ readonly revisions: Revision[]; readonly error?: unknown }> {
  const revisions: Revision[] = []
  for (let reads = 0; revisions.length < count; reads++) {
    assert.ok(reads < READS_MAX, 'nothing but progress')
    try {
      const { value, done } = await context.drive(iterator.next())
      assert.notEqual(done, true, 'the watch ended without an error')
      const batch = value as WatchBatch
      if (batch.changes.length > 0) revisions.push(batch.revision)
    } catch (error) {
      return { revisions, error }
    }
  }
  return { revisions }
}

/** Enough time for all acknowledged changes to reach the watches. */
const ARRIVAL_MS = 1_000

/** Enough time for a client to notice that it is disconnected. */
const GAP_MS = 15_000

const pace = [
  keyValueCase('unread batches are kept up to the bound; one more: slow', async (context) => {
    const { a, b, c } = context
    const watch = (from: Revision): AsyncIterator<WatchBatch> => {
      return b.state.watch({ key: 'k' }, { from })[Symbol.asyncIterator]()
    }
    const first = await a.put('k')
    const [kept, slow] = [watch(first), watch(first)]
    for (const iterator of [kept, slow]) {
      assert.deepEqual(await readBatches(context, iterator, 1), { revisions: [first] })
    }
    const made = await putMany(context, a, WATCH_UNREAD_MAX)
    await context.elapse(ARRIVAL_MS)
    assert.deepEqual(await readBatches(context, kept, WATCH_UNREAD_MAX), { revisions: made })
    const last = await c.put('k')
    const all = [...made, last]
    await context.elapse(ARRIVAL_MS)
    const { revisions, error } = await readBatches(context, slow, all.length)
    const resumeRevision = revisions.length === 0 ? first + 1n : (revisions.at(-1) ?? 0n) + 1n
    assertFields(error, { code: 'ERR_KV_WATCH_SLOW', resumeRevision })
    const rest = await readBatches(context, watch(resumeRevision), all.length - revisions.length)
    assert.deepEqual([...revisions, ...rest.revisions], all)
    assert.deepEqual(await readBatches(context, kept, 1), { revisions: [last] })
    await kept.return?.()
  }),
  keyValueCase('history comes at the pace of the reader, however long it is', async (context) => {
    const { a, b } = context
    const count = WATCH_UNREAD_MAX + 50
    const standing = a.state.watch(ALL)[Symbol.asyncIterator]()
    await context.drive(standing.next())
    await context.connectA(false)
    const made = await putMany(context, b, count)
    await context.elapse(GAP_MS)
    await context.connectA(true)
    const from = made[0] ?? 0n
    const fresh = b.state.watch(ALL, { from })[Symbol.asyncIterator]()
    for (const iterator of [standing, fresh]) {
      const { revisions, error } = await readBatches(context, iterator, 10)
      assert.equal(error, undefined)
      await context.elapse(ARRIVAL_MS)
      const rest = await readBatches(context, iterator, count - 10)
      assert.equal(rest.error, undefined)
      assert.deepEqual([...revisions, ...rest.revisions], made)
      await iterator.return?.()
    }
  }),
]

export const watchEndCases: readonly ComplianceCase<KeyValueStateSetup>[] = [...ends, ...pace]
