import assert from 'node:assert/strict'
import type { ComplianceCase } from '../base.ts'
import type { LeaseView } from '../fencing-leases.ts'
import { aborted, codeOf, expectCode } from './case-kit.ts'
import { atOnce, leaseCase, NAME, record, recordTextOf, waiting } from './fencing-leases-kit.ts'
import type { FencingLeasesSetup } from './fencing-leases-setup.ts'

const granting = [
  leaseCase('a name that nobody asked for is free, with epoch 0', async ({ a, setup }) => {
    const view = await a.read(NAME)
    assert.equal(view.name, NAME)
    assert.equal(view.epoch, 0n)
    assert.equal(view.holder, undefined)
    assert.equal(view.record.byteLength, 0)
    assert.ok(setup.clients.length >= 3)
  }),
  leaseCase('a grant is seen by everybody, with holder, epoch and record', async (context) => {
    const { a, b, setup, ttlMs } = context
    const before = setup.clock.now()
    const lease = await a.acquire(NAME, atOnce(context, 'hello'))
    assert.equal(lease.name, NAME)
    assert.ok(lease.epoch >= 1n)
    assert.ok(lease.validUntil > before)
    assert.ok(lease.validUntil <= setup.clock.now() + ttlMs)
    assert.equal(lease.lost.aborted, false)
    for (const view of [await a.read(NAME), await b.read(NAME)]) {
      assert.equal(view.epoch, lease.epoch)
      assert.equal(view.holder, setup.clients[0]?.self)
      assert.equal(recordTextOf(view), 'hello')
    }
  }),
  leaseCase('held by another and wait: false gives ERR_LEASE_HELD', async (context) => {
    await context.a.acquire(NAME, atOnce(context))
    await expectCode(context.b.acquire(NAME, atOnce(context)), 'ERR_LEASE_HELD')
    await expectCode(context.c.acquire(NAME, atOnce(context)), 'ERR_LEASE_HELD')
  }),
  leaseCase('names do not hinder each other', async (context) => {
    const leases = [
      await context.a.acquire('vm/one', atOnce(context)),
      await context.b.acquire('vm/two', atOnce(context)),
      await context.a.acquire('vm/three', atOnce(context)),
    ]
    assert.deepEqual(
      leases.map(({ name }) => name),
      ['vm/one', 'vm/two', 'vm/three'],
    )
    assert.ok(leases.every(({ lost }) => !lost.aborted))
  }),
  leaseCase('release frees at once; epochs strictly grow across holders', async (context) => {
    const epochs: bigint[] = []
    for (const node of [context.a, context.b, context.c, context.a]) {
      const lease = await node.acquire(NAME, atOnce(context))
      epochs.push(lease.epoch)
      await lease.release()
      assert.equal((await context.b.read(NAME)).holder, undefined)
    }
    assert.deepEqual(epochs, [...new Set(epochs)].sort(ascending))
    assert.equal((await context.a.read(NAME)).epoch, epochs.at(-1))
  }),
  leaseCase('release is the end of the lease: lost aborts', async (context) => {
    const lease = await context.a.acquire(NAME, atOnce(context))
    await lease.release()
    assert.equal(codeOf(await aborted(lease.lost)), 'ERR_LEASE_LOST')
    await assert.rejects(lease.update(record('late')))
  }),
  leaseCase('acquire waits for the release of another', async (context) => {
    const held = await context.a.acquire(NAME, atOnce(context))
    const waited = context.b.acquire(NAME, waiting(context, 'b'))
    await context.b.read(NAME)
    await held.release()
    const lease = await waited
    assert.ok(lease.epoch > held.epoch)
    assert.equal(recordTextOf(await context.a.read(NAME)), 'b')
  }),
  leaseCase('abort of a waiting acquire: signal.reason, and no lease later', async (context) => {
    const held = await context.a.acquire(NAME, atOnce(context))
    const controller = new AbortController()
    const reason = new Error('never mind')
    const waited = context.b.acquire(NAME, waiting(context), { signal: controller.signal })
    await context.b.read(NAME)
    controller.abort(reason)
    await assert.rejects(waited, reason)
    const signal = AbortSignal.abort(reason)
    await assert.rejects(context.b.acquire(NAME, atOnce(context), { signal }), reason)
    await context.b.read(NAME) // b's earlier requests have arrived
    await held.release()
    await context.c.acquire(NAME, atOnce(context))
  }),
  leaseCase('limits are checked: time to live, record', async ({ a, ttlMs }) => {
    const none = record('')
    for (const wrong of [0, 99, 60_001, NaN]) {
      await assert.rejects(a.acquire(NAME, { ttlMs: wrong, record: none }), RangeError)
    }
    const longest = new Uint8Array(4_096)
    await assert.rejects(a.acquire(NAME, { ttlMs, record: new Uint8Array(4_097) }), RangeError)
    const lease = await a.acquire(NAME, { ttlMs, record: longest })
    await assert.rejects(lease.update(new Uint8Array(4_097)), RangeError)
    assert.equal((await a.read(NAME)).record.byteLength, 4_096)
  }),
]

function ascending(a: bigint, b: bigint): number {
  return a < b ? -1 : Number(a > b)
}

const conditions = [
  leaseCase('expectVersion: granted when nothing changed', async (context) => {
    const { version } = await context.b.read(NAME)
    await context.b.acquire(NAME, { ...atOnce(context), expectVersion: version })
  }),
  leaseCase('expectVersion: ERR_LEASE_CHANGED after any change', async (context) => {
    const { version } = await context.b.read(NAME)
    const lease = await context.a.acquire(NAME, atOnce(context))
    const granted = await context.b.read(NAME)
    await lease.update(record('other'))
    const updated = await context.b.read(NAME)
    await lease.release()
    const released = await context.b.read(NAME)
    const versions = [version, granted.version, updated.version, released.version]
    assert.deepEqual(versions, [...new Set(versions)].sort(ascending))
    for (const old of versions.slice(0, 3)) {
      const init = { ...atOnce(context), expectVersion: old }
      await expectCode(context.b.acquire(NAME, init), 'ERR_LEASE_CHANGED')
    }
    await context.b.acquire(NAME, { ...atOnce(context), expectVersion: released.version })
  }),
  leaseCase('expectVersion: of two candidates one wins', async (context) => {
    const { version } = await context.a.read(NAME)
    const init = { ...atOnce(context), expectVersion: version }
    const outcomes = await Promise.allSettled(
      [context.a, context.b, context.c].map(async (node) => await node.acquire(NAME, init)),
    )
    assert.equal(outcomes.filter(({ status }) => status === 'fulfilled').length, 1)
    for (const outcome of outcomes) {
      if (outcome.status === 'rejected') assert.equal(codeOf(outcome.reason), 'ERR_LEASE_CHANGED')
    }
  }),
]

const updating = [
  leaseCase('an update is seen by every later read and acquire', async (context) => {
    const lease = await context.a.acquire(NAME, atOnce(context, 'first'))
    const before = await context.b.read(NAME)
    await lease.update(record('second'))
    const after = await context.b.read(NAME)
    assert.equal(recordTextOf(after), 'second')
    assert.equal(after.epoch, lease.epoch)
    assert.ok(after.version > before.version)
    const init = { ...atOnce(context), expectVersion: before.version }
    await expectCode(context.b.acquire(NAME, init), 'ERR_LEASE_CHANGED')
  }),
  leaseCase('a record survives the release until the next holder', async (context) => {
    const lease = await context.a.acquire(NAME, atOnce(context, 'kept'))
    await lease.release()
    assert.equal(recordTextOf(await context.b.read(NAME)), 'kept')
    await context.b.acquire(NAME, atOnce(context, 'new'))
    assert.equal(recordTextOf(await context.a.read(NAME)), 'new')
  }),
  leaseCase('the record belongs to the caller again after the call', async (context) => {
    const bytes = record('mine')
    const lease = await context.a.acquire(NAME, { ...atOnce(context), record: bytes })
    bytes.fill(0)
    const next = record('next')
    const updated = lease.update(next)
    await updated
    next.fill(0)
    assert.equal(recordTextOf(await context.b.read(NAME)), 'next')
  }),
]

const watching = [
  leaseCase('watch gives views in order and reaches the newest', async (context) => {
    const controller = new AbortController()
    const views: LeaseView[] = []
    const reached = (async () => {
      for await (const view of context.c.watch(NAME, { signal: controller.signal })) {
        views.push(view)
        if (view.holder === undefined && view.epoch === 2n) return
      }
    })()
    const first = await context.a.acquire(NAME, atOnce(context, '0'))
    for (let index = 1; index <= 5; index++) await first.update(record(String(index)))
    await first.release()
    const second = await context.b.acquire(NAME, atOnce(context, 'b'))
    assert.equal(second.epoch, 2n, 'an epoch is the one before + 1 when nothing was lost')
    await second.release()
    await reached
    const versions = views.map(({ version }) => version)
    assert.deepEqual(versions, [...new Set(versions)].sort(ascending))
    assert.equal(views.at(-1)?.version, (await context.a.read(NAME)).version)
  }),
  leaseCase('a watch ends with signal.reason', async (context) => {
    const controller = new AbortController()
    const reason = new Error('seen enough')
    const watched = (async () => {
      for await (const { name } of context.b.watch(NAME, { signal: controller.signal })) {
        assert.equal(name, NAME)
      }
    })()
    await context.b.read(NAME)
    controller.abort(reason)
    await assert.rejects(watched, reason)
  }),
  leaseCase(
    'a watch that is read when its leases are stopped ends as a loop does',
    async (context) => {
      const { setup } = context
      let count = 0
      const watched = (async () => {
        for await (const _ of context.a.watch(NAME)) count++
      })()
      await context.a.read(NAME)
      await setup.stop?.(0)
      if (setup.stop) await watched
      assert.ok(count <= 1)
    },
  ),
]

export const grantCases: readonly ComplianceCase<FencingLeasesSetup>[] = [
  ...granting,
  ...conditions,
  ...updating,
  ...watching,
]
