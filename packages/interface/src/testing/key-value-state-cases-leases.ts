import assert from 'node:assert/strict'
import type { ComplianceCase, MonotonicMs } from '../base.ts'
import { KV_TTL_MS_MAX, KV_TTL_MS_MIN } from '../constants.ts'
import { turn } from './case-kit.ts'
import { keyValueCase, type KeyValueActor, type KeyValueContext } from './key-value-state-kit.ts'
import { ALL, put, remove } from './key-value-state-lines.ts'
import type { KeyValueStateSetup } from './key-value-state-setup.ts'
import type { WatchLog } from './key-value-state-watch-log.ts'

/** The cases use the minimum TTL, to keep waits short on a real clock. */
const TTL_MS = KV_TTL_MS_MIN

/** The polling interval of waits, including around the time at which a lease may end. */
const POLL_INTERVAL_MS = 50

/** A lease must end within this many TTLs. The contract itself sets no bound. */
const TTLS_MAX = 20

/**
 * Waits until a watch sees a lease's keys deleted, and asserts that this was at least one TTL after
 * `since`, which was read before the grant or keep-alive was sent.
 */
async function assertEndsInTime(
  context: KeyValueContext,
  log: WatchLog,
  { since, ttlMs = TTL_MS }: { readonly since: MonotonicMs; readonly ttlMs?: number },
): Promise<void> {
  const before = log.batches.length
  const due = since + ttlMs
  while (log.batches.length === before) {
    assert.ok(context.now < since + TTLS_MAX * ttlMs, 'the lease never ended')
    const rest = due - 1 - context.now
    await context.elapse(
      rest >= 1 ? Math.min(rest, ttlMs / 4) : context.now < due + 5 ? 1 : POLL_INTERVAL_MS,
    )
    await turn() // lets an expiry be reported before time advances
  }
  const endedAt = log.times[before] ?? 0
  assert.ok(endedAt >= due, `ended ${due - endedAt} ms early`)
}

/** Advances time, and sends a keep-alive every quarter of a TTL. */
async function keepFor(
  context: KeyValueContext,
  client: KeyValueActor,
  leaseId: bigint,
  ms: number,
) {
  const end = context.now + ms
  let renewedAt = context.now
  while (context.now < end) {
    await context.elapse(TTL_MS / 4)
    renewedAt = context.now
    await client.keepAlive(leaseId)
  }
  return renewedAt
}

const ending = [
  keyValueCase('a lease that nobody keeps alive ends, and its keys with it', async (context) => {
    const { a, b } = context
    await a.write(put('other', '1'))
    const since = context.now
    const leaseId = await a.grant(TTL_MS)
    assert.ok(leaseId > 0n)
    const revision = await a.write(put('p/2', '', leaseId), put('p/1', '', leaseId), put('free'))
    const log = b.watch(ALL, { from: revision + 1n })
    await assertEndsInTime(context, log, { since })
    assert.deepEqual(log.lines, [`${revision + 1n} p/1- p/2-`], 'one revision for all keys')
    assert.deepEqual(await b.keys(ALL), ['free', 'other'])
    await log.stop()
  }),
  keyValueCase('keys stay until the end', async (context) => {
    const since = context.now
    const leaseId = await context.a.grant(TTL_MS)
    await context.a.put('k', '1', leaseId)
    for (;;) {
      await context.elapse(POLL_INTERVAL_MS)
      const found = await context.b.get('k')
      if (context.now >= since + TTL_MS) break
      assert.notEqual(found, undefined, `gone ${since + TTL_MS - context.now} ms early`)
    }
  }),
  keyValueCase('keepAlive begins the time to live anew', async (context) => {
    const { a, b } = context
    const leaseId = await a.grant(TTL_MS)
    const revision = await a.put('k', '1', leaseId)
    const log = b.watch(ALL, { from: revision + 1n })
    const since = await keepFor(context, a, leaseId, 4 * TTL_MS)
    assert.deepEqual(log.lines, [])
    await assertEndsInTime(context, log, { since })
    assert.deepEqual(log.lines, [`${revision + 1n} k-`])
    await log.stop()
  }),
  keyValueCase('anybody may keep a lease alive, use it and revoke it', async (context) => {
    const { a, b, c } = context
    const leaseId = await a.grant(TTL_MS)
    await b.put('k', '1', leaseId)
    await keepFor(context, c, leaseId, 2 * TTL_MS)
    assert.equal(await a.text('k'), '1')
    await b.revoke(leaseId)
    assert.equal(await a.get('k'), undefined)
  }),
  keyValueCase('each lease has its own time to live', async (context) => {
    const { a, b } = context
    const since = context.now
    const long = await a.grant(3 * TTL_MS)
    const short = await a.grant(TTL_MS)
    assert.notEqual(long, short)
    const revision = await a.write(put('long', '', long), put('short', '', short))
    const log = b.watch(ALL, { from: revision + 1n })
    await assertEndsInTime(context, log, { since })
    await assertEndsInTime(context, log, { since, ttlMs: 3 * TTL_MS })
    assert.deepEqual(log.lines, [`${revision + 1n} short-`, `${revision + 2n} long-`])
    await log.stop()
  }),
  keyValueCase('two leases that end together make one revision each', async (context) => {
    const { a, b } = context
    const since = context.now
    const leases = [await a.grant(TTL_MS), await a.grant(TTL_MS)]
    const mutations = leases.flatMap((id, index) => [
      put(`k${index}`, '', id),
      put(`l${index}`, '', id),
    ])
    const revision = await a.write(...mutations)
    const log = b.watch(ALL, { from: revision + 1n })
    await assertEndsInTime(context, log, { since })
    await log.until(revision + 2n)
    const [first, second] = log.batches.map(({ changes }) => changes.map(({ key }) => key))
    assert.deepEqual([first, second].toSorted(), [
      ['k0', 'l0'],
      ['k1', 'l1'],
    ])
    await log.stop()
  }),
  keyValueCase('a lease without keys ends without a revision', async (context) => {
    const { a, b } = context
    const revision = await a.put('k', '1')
    const leaseId = await a.grant(TTL_MS)
    const revoked = await a.grant(TTL_MS)
    await a.revoke(revoked)
    await untilEnded(context, leaseId)
    assert.equal((await b.range(ALL)).revision, revision)
  }),
]

/** Advances time until a put with the lease is refused. A refused put changes nothing. */
async function untilEnded(context: KeyValueContext, leaseId: bigint): Promise<void> {
  const end = context.now + TTLS_MAX * TTL_MS
  for (;;) {
    // The compare fails, so the put in the failure branch is the one that is checked.
    const compare = [{ key: 'none', modRevision: 1n }]
    const failure = [put('on the lease', '', leaseId), remove({ key: 'on the lease' })]
    const asked = context.a.state.transact({ compare, success: [], failure })
    if ((await context.errorOf(asked)) !== 'no error') return
    assert.ok(context.now < end, 'the lease never ended')
    await context.elapse(TTL_MS / 4)
  }
}

const hanging = [
  keyValueCase('revoke deletes the keys at once, in one revision', async ({ a, b }) => {
    const leaseId = await a.grant(KV_TTL_MS_MAX)
    const revision = await a.write(put('y', '', leaseId), put('x', '', leaseId), put('free'))
    const log = b.watch(ALL, { from: revision + 1n })
    await a.revoke(leaseId)
    assert.deepEqual(await b.keys(ALL), ['free'])
    const end = await b.put('end')
    await log.until(end)
    assert.deepEqual(log.lines, [`${revision + 1n} x- y-`, `${end} end=`])
    await log.stop()
  }),
  keyValueCase('a put without a lease takes the key off it', async ({ a, b }) => {
    const leaseId = await a.grant(KV_TTL_MS_MAX)
    await a.write(put('taken', '1', leaseId), put('kept', '1', leaseId))
    await b.put('taken', '2')
    await a.revoke(leaseId)
    assert.deepEqual(await b.lines(), ['taken=2'])
  }),
  keyValueCase('a put on another lease moves the key', async ({ a, b }) => {
    const [first, second] = [await a.grant(KV_TTL_MS_MAX), await a.grant(KV_TTL_MS_MAX)]
    await a.put('k', '1', first)
    await b.put('k', '2', second)
    await a.revoke(first)
    assert.equal(await b.text('k'), '2')
    await a.revoke(second)
    assert.equal(await b.get('k'), undefined)
  }),
  keyValueCase('a put on a lease hangs a key there that hung nowhere', async ({ a, b }) => {
    await a.put('k', '1')
    const leaseId = await a.grant(KV_TTL_MS_MAX)
    await b.put('k', '2', leaseId)
    await a.revoke(leaseId)
    assert.equal(await b.get('k'), undefined)
  }),
  keyValueCase('a key that was deleted hangs on no lease any more', async ({ a, b }) => {
    const leaseId = await a.grant(KV_TTL_MS_MAX)
    await a.put('k', '1', leaseId)
    await b.delete({ key: 'k' })
    await b.put('k', '2')
    await a.revoke(leaseId)
    assert.equal(await b.text('k'), '2')
  }),
  keyValueCase('within a transaction the last put says on which lease', async ({ a, b }) => {
    const leaseId = await a.grant(KV_TTL_MS_MAX)
    await a.write(put('on', '1'), put('on', '2', leaseId))
    await a.write(put('off', '1', leaseId), put('off', '2'))
    await a.revoke(leaseId)
    assert.deepEqual(await b.lines(), ['off=2'])
  }),
  keyValueCase('ids of leases are never given again', async (context) => {
    const ids = new Set<bigint>()
    for (let round = 0; round < 4; round++) {
      for (const client of [context.a, context.b]) {
        const leaseId = await client.grant(KV_TTL_MS_MAX)
        ids.add(leaseId)
        if (round % 2 === 0) await context.c.revoke(leaseId)
      }
      await context.restart()
    }
    assert.equal(ids.size, 8)
  }),
]

const unknown = [
  keyValueCase(
    'a put on a lease that is not: ERR_KV_LEASE_NOT_FOUND, all of it',
    async (context) => {
      const { a, b } = context
      const revoked = await a.grant(KV_TTL_MS_MAX)
      await a.revoke(revoked)
      const revision = await a.put('k', '1')
      for (const leaseId of [revoked, revoked + 1_000n, 0n]) {
        const success = [put('k', '2'), remove({ key: 'k' }), put('x', '', leaseId)]
        const refused = a.state.transact({ compare: [], success })
        await context.rejectsWithCode(refused, 'ERR_KV_LEASE_NOT_FOUND')
      }
      assert.deepEqual(await b.lines(), ['k=1'])
      assert.equal((await b.range(ALL)).revision, revision)
    },
  ),
  keyValueCase('only the branch that runs must name leases that are', async (context) => {
    const { a, b } = context
    const on = put('k', '1', 1_000_000n)
    const [yes, no] = [
      { key: 'none', modRevision: 0n },
      { key: 'none', modRevision: 1n },
    ]
    await a.transact({ compare: [yes], success: [put('x', '1')], failure: [on] })
    await a.transact({ compare: [no], success: [on], failure: [put('y', '1')] })
    assert.deepEqual(await b.lines(), ['x=1', 'y=1'])
    const refused = a.state.transact({ compare: [no], success: [], failure: [on] })
    await context.rejectsWithCode(refused, 'ERR_KV_LEASE_NOT_FOUND')
  }),
  keyValueCase(
    'keepAlive of a lease that is not rejects; revoke has nothing to do',
    async (context) => {
      const { a, b } = context
      const revoked = await a.grant(KV_TTL_MS_MAX)
      await b.revoke(revoked)
      const ended = await a.grant(TTL_MS)
      await untilEnded(context, ended)
      const revision = await a.put('k', '1')
      for (const leaseId of [revoked, ended, ended + 1_000n, 0n]) {
        await context.rejectsWithCode(a.state.keepAlive(leaseId), 'ERR_KV_LEASE_NOT_FOUND')
        await a.revoke(leaseId)
      }
      assert.equal((await b.range(ALL)).revision, revision)
    },
  ),
  keyValueCase('the error names the lease', async (context) => {
    const { a } = context
    const refused = context.errorOf(a.state.keepAlive(1_000_000n))
    assert.equal(Reflect.get(Object(await refused), 'leaseId'), 1_000_000n)
  }),
]

const restarting = [
  keyValueCase('a restart keeps leases and their keys, and counts anew', async (context) => {
    const { a, b } = context
    const leaseId = await a.grant(TTL_MS)
    const revision = await a.put('k', '1', leaseId)
    const log = b.watch(ALL, { from: revision + 1n })
    await context.elapse(TTL_MS / 2)
    assert.deepEqual(log.lines, [])
    const since = context.now
    await context.restart()
    await assertEndsInTime(context, log, { since })
    assert.deepEqual(log.lines, [`${revision + 1n} k-`])
    await log.stop()
  }),
  keyValueCase('after a restart a lease can be kept alive, and revoked', async (context) => {
    const { a, b } = context
    const [kept, revoked] = [await a.grant(TTL_MS), await a.grant(KV_TTL_MS_MAX)]
    await a.write(put('kept', '1', kept), put('revoked', '1', revoked))
    await context.restart()
    await keepFor(context, b, kept, 2 * TTL_MS)
    await b.revoke(revoked)
    assert.deepEqual(await a.lines(), ['kept=1'])
  }),
  keyValueCase('what was taken off a lease stays off over a restart', async (context) => {
    const { a, b } = context
    const leaseId = await a.grant(KV_TTL_MS_MAX)
    await a.write(put('off', '1', leaseId), put('on', '1', leaseId))
    await a.put('off', '2')
    await context.restart()
    await b.revoke(leaseId)
    assert.deepEqual(await a.lines(), ['off=2'])
  }),
  keyValueCase('a lease ends while its owner is cut off', async (context) => {
    const { a, b } = context
    const since = context.now
    const leaseId = await a.grant(TTL_MS)
    const revision = await a.put('k', '1', leaseId)
    const log = b.watch(ALL, { from: revision + 1n })
    await context.connectA(false)
    await assertEndsInTime(context, log, { since })
    await context.connectA(true)
    await context.rejectsWithCode(a.state.keepAlive(leaseId), 'ERR_KV_LEASE_NOT_FOUND')
    await log.stop()
  }),
]

export const leaseCases: readonly ComplianceCase<KeyValueStateSetup>[] = [
  ...ending,
  ...hanging,
  ...unknown,
  ...restarting,
]
