import assert from 'node:assert/strict'
import type { ComplianceCase } from '../base.ts'
import { aborted, codeOf, expectCode } from './case-kit.ts'
import {
  atOnce,
  elapseUntil,
  leaseCase,
  NAME,
  record,
  recordTextOf,
  waiting,
} from './fencing-leases-kit.ts'
import type { FencingLeasesSetup } from './fencing-leases-setup.ts'

const time = [
  leaseCase('a lease renews itself: many times to live, one holder', async (context) => {
    const { setup, ttlMs } = context
    const lease = await context.a.acquire(NAME, atOnce(context))
    const first = lease.validUntil
    let last = first
    for (let step = 0; step < 40; step++) {
      await setup.elapse(ttlMs / 10)
      assert.ok(lease.validUntil >= last, 'validUntil went back')
      last = lease.validUntil
    }
    assert.ok(last > first)
    assert.equal(lease.lost.aborted, false)
    await expectCode(context.b.acquire(NAME, atOnce(context)), 'ERR_LEASE_HELD')
  }),
  leaseCase('a holder that is cut off loses; nobody is granted before', async (context) => {
    const { setup } = context
    const lease = await context.a.acquire(NAME, atOnce(context))
    let losses = 0
    lease.lost.addEventListener('abort', () => {
      losses++
    })
    const waited = context.b.acquire(NAME, waiting(context)).then((next) => {
      // Read both together, at or after the moment of the grant.
      return { next, at: setup.clock.now(), validUntil: lease.validUntil }
    })
    await context.b.read(NAME)
    await setup.setConnected(0, false)
    const { next, at, validUntil } = await elapseUntil(context, waited)
    assert.ok(at >= validUntil, `granted at ${at}, the old holder was valid until ${validUntil}`)
    assert.ok(next.epoch > lease.epoch)
    assert.equal(codeOf(await aborted(lease.lost)), 'ERR_LEASE_LOST')
    assert.equal(lease.validUntil, validUntil, 'a lost lease grew')
    await setup.setConnected(0, true)
    await setup.elapse(context.ttlMs)
    assert.equal(losses, 1)
    assert.equal(lease.validUntil, validUntil, 'a lost lease came back')
  }),
  leaseCase(
    'a candidate wins with the version that it read while the other held',
    async (context) => {
      await context.a.acquire(NAME, atOnce(context, 'in sync: b'))
      const { version } = await context.b.read(NAME)
      const waited = context.b.acquire(NAME, { ...waiting(context, 'b'), expectVersion: version })
      await context.b.read(NAME)
      await context.setup.setConnected(0, false)
      await elapseUntil(context, waited)
      assert.equal(recordTextOf(await context.c.read(NAME)), 'b')
    },
  ),
  leaseCase('a waiting candidate is refused when the record changes under it', async (context) => {
    const lease = await context.a.acquire(NAME, atOnce(context, 'in sync: b'))
    const { version } = await context.b.read(NAME)
    const waited = context.b.acquire(NAME, { ...waiting(context, 'b'), expectVersion: version })
    const refused = expectCode(waited, 'ERR_LEASE_CHANGED')
    await context.b.read(NAME)
    await lease.update(record('in sync: nobody'))
    await context.setup.setConnected(0, false)
    await elapseUntil(context, refused)
  }),
  leaseCase('disposing does not release: the lease runs out', async (context) => {
    const lease = await context.a.acquire(NAME, atOnce(context))
    await lease[Symbol.asyncDispose]()
    assert.equal((await context.b.read(NAME)).holder, context.setup.clients[0]?.self)
    const waited = context.b.acquire(NAME, waiting(context))
    const next = await elapseUntil(context, waited)
    assert.ok(context.setup.clock.now() >= lease.validUntil)
    assert.ok(next.epoch > lease.epoch)
  }),
]

const fencing = [
  leaseCase('an old holder can neither update, release nor transfer', async (context) => {
    const { setup } = context
    const old = await context.a.acquire(NAME, atOnce(context, 'a'))
    const waited = context.b.acquire(NAME, waiting(context, 'b'))
    await context.b.read(NAME)
    await setup.setConnected(0, false)
    const next = await elapseUntil(context, waited)
    await setup.setConnected(0, true)
    await elapseUntil(context, context.a.read(NAME))
    await assert.rejects(old.update(record('a again')))
    await assert.rejects(old.transfer(context.third))
    await old.release().catch(() => {}) // may be refused or do nothing; the view below decides
    const view = await context.c.read(NAME)
    assert.equal(view.epoch, next.epoch)
    assert.equal(view.holder, setup.clients[1]?.self)
    assert.equal(recordTextOf(view), 'b')
    assert.equal(next.lost.aborted, false)
  }),
  leaseCase('a holder that comes back in time keeps its lease', async (context) => {
    const lease = await context.a.acquire(NAME, atOnce(context))
    const waited = new AbortController()
    const refused = context.b.acquire(NAME, waiting(context), { signal: waited.signal })
    const outcome = refused.then(
      () => 'granted',
      () => 'aborted',
    )
    await context.setup.setConnected(0, false)
    await context.setup.setConnected(0, true)
    await elapseUntil(context, context.a.read(NAME))
    if (!lease.lost.aborted) {
      for (let step = 0; step < 20; step++) await context.setup.elapse(context.ttlMs / 10)
      assert.equal(lease.lost.aborted, false)
    }
    waited.abort()
    if (!lease.lost.aborted) assert.equal(await outcome, 'aborted')
  }),
]

const transferring = [
  leaseCase('transfer: one step, the target holds with a new epoch', async (context) => {
    const { setup } = context
    const old = await context.a.acquire(NAME, atOnce(context, 'kept'))
    const target = setup.clients[1]?.self
    assert.ok(target !== undefined)
    const third = new AbortController()
    const robbed = context.c.acquire(NAME, waiting(context), { signal: third.signal })
    const outcome = robbed.then(
      () => 'granted',
      () => 'aborted',
    )
    await context.c.read(NAME)
    const epoch = await old.transfer(target)
    assert.ok(epoch > old.epoch)
    assert.equal(codeOf(await aborted(old.lost)), 'ERR_LEASE_LOST')
    const view = await context.c.read(NAME)
    assert.equal(view.holder, target)
    assert.equal(view.epoch, epoch)
    assert.equal(recordTextOf(view), 'kept')
    const lease = await context.b.acquire(NAME, atOnce(context, 'b'))
    assert.ok(lease.epoch >= epoch)
    await expectCode(context.a.acquire(NAME, atOnce(context)), 'ERR_LEASE_HELD')
    third.abort()
    assert.equal(await outcome, 'aborted')
  }),
  leaseCase('transfer to a node that already waits', async (context) => {
    const target = context.setup.clients[1]?.self
    assert.ok(target !== undefined)
    const old = await context.a.acquire(NAME, atOnce(context))
    const waited = context.b.acquire(NAME, waiting(context, 'b'))
    await context.b.read(NAME)
    const epoch = await old.transfer(target)
    const lease = await waited
    assert.ok(lease.epoch >= epoch)
    assert.equal((await context.c.read(NAME)).holder, target)
    await expectCode(context.c.acquire(NAME, atOnce(context)), 'ERR_LEASE_HELD')
  }),
]

const restarting = [
  leaseCase('after a restart the holder, epoch and record are known', async (context) => {
    const lease = await context.a.acquire(NAME, atOnce(context, 'durable'))
    await lease.update(record('durable too'))
    await context.setup.restartGrantor()
    const view = await elapseUntil(context, context.b.read(NAME))
    assert.equal(view.epoch, lease.epoch)
    assert.equal(view.holder, context.setup.clients[0]?.self)
    assert.equal(recordTextOf(view), 'durable too')
  }),
  leaseCase('after a restart nobody is granted for one time to live', async (context) => {
    const { setup, ttlMs } = context
    const lease = await context.a.acquire(NAME, atOnce(context))
    await setup.setConnected(0, false)
    const restartedAfter = setup.clock.now()
    await setup.restartGrantor()
    const waited = context.b.acquire(NAME, waiting(context)).then((next) => {
      return { next, at: setup.clock.now() }
    })
    const { next, at } = await elapseUntil(context, waited)
    assert.ok(at >= restartedAfter + ttlMs, `granted ${at - restartedAfter} ms after the restart`)
    assert.ok(at >= lease.validUntil)
    assert.ok(next.epoch > lease.epoch)
  }),
  leaseCase('epochs never repeat, also over restarts with a free name', async (context) => {
    let last = 0n
    for (let round = 0; round < 3; round++) {
      const lease = await elapseUntil(context, context.a.acquire(NAME, waiting(context)))
      assert.ok(lease.epoch > last)
      last = lease.epoch
      await lease.release()
      await context.setup.restartGrantor()
      assert.equal((await elapseUntil(context, context.b.read(NAME))).epoch, last)
    }
  }),
]

export const lossCases: readonly ComplianceCase<FencingLeasesSetup>[] = [
  ...time,
  ...fencing,
  ...transferring,
  ...restarting,
]
