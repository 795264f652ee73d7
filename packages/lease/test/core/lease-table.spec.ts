import assert from 'node:assert/strict'
import { describe, test } from 'vitest'
import { LEASE_NAMES_MAX } from '../../src/core/eviction.ts'
import { LEASE_WAITERS_MAX, LEASE_WATCHERS_MAX } from '../../src/core/lease-table.ts'
import { Grantor, TTL_MS, a, acquireOf, b, c, token } from './lease-table-kit.ts'

const claim = (holder: typeof a, number: number, epoch: bigint) =>
  ({ name: 'x', epoch, holder, token: token(number) }) as const
const refused = (why: string) => ({ kind: 'refused', why })
const granted = (epoch: bigint) => ({ kind: 'granted', epoch })

describe('grants', () => {
  test('a grant is persisted before the reply, with the same epoch', () => {
    const grantor = new Grantor()
    grantor.ask(acquireOf(a, 1))
    assert.deepEqual(
      grantor.effects.map((effect) => effect.type),
      ['persist', 'reply'],
    )
    assert.equal(grantor.disk.get('x')?.epoch, 1n)
    assert.deepEqual(grantor.replies.get(0), granted(1n))
  })

  test('a second client is refused, or waits for exactly the TTL', () => {
    const grantor = new Grantor()
    grantor.ask(acquireOf(a, 1))
    assert.deepEqual(grantor.reply(acquireOf(b, 2, { wait: false })), refused('held'))
    const waiting = grantor.ask(acquireOf(b, 3))
    grantor.elapse(TTL_MS - 1)
    assert.equal(grantor.replies.get(waiting), undefined)
    grantor.elapse(1)
    assert.deepEqual(grantor.replies.get(waiting), granted(2n))
  })

  test('a non-waiting acquire is refused until the instant of expiry, then granted', () => {
    const grantor = new Grantor()
    grantor.ask(acquireOf(a, 1))
    grantor.elapse(TTL_MS - 1)
    assert.deepEqual(grantor.reply(acquireOf(b, 2, { wait: false })), refused('held'))
    grantor.elapse(1)
    assert.deepEqual(grantor.reply(acquireOf(b, 2, { wait: false })), granted(2n))
  })

  test('the time to live counts from the processing of the last renewal', () => {
    const grantor = new Grantor()
    grantor.ask(acquireOf(a, 1))
    const waiting = grantor.ask(acquireOf(b, 2))
    grantor.elapse(900)
    assert.deepEqual(grantor.reply({ op: 'renew', ...claim(a, 1, 1n) }), { kind: 'renewed' })
    grantor.elapse(TTL_MS - 1)
    assert.equal(grantor.replies.get(waiting), undefined)
    grantor.elapse(1)
    assert.deepEqual(grantor.replies.get(waiting), granted(2n))
  })

  test('waiters are served in order, and a retried request keeps its position', () => {
    const grantor = new Grantor()
    grantor.ask(acquireOf(a, 1))
    const first = grantor.ask(acquireOf(b, 2))
    const second = grantor.ask(acquireOf(c, 3))
    const firstAgain = grantor.ask(acquireOf(b, 2))
    grantor.elapse(TTL_MS)
    assert.deepEqual(grantor.replies.get(firstAgain), granted(2n))
    assert.equal(grantor.replies.get(first), undefined)
    assert.equal(grantor.replies.get(second), undefined)
  })

  test('a waiter is served before a request that arrives at the instant of expiry', () => {
    const grantor = new Grantor()
    grantor.ask(acquireOf(a, 1))
    const waiting = grantor.ask(acquireOf(b, 2))
    grantor.now = TTL_MS // the tick is late
    const late = grantor.ask(acquireOf(c, 3))
    assert.deepEqual(grantor.replies.get(waiting), granted(2n))
    assert.equal(grantor.replies.get(late), undefined)
  })

  test('a retried request gets its existing grant, with the same epoch, and renews it', () => {
    const grantor = new Grantor()
    grantor.ask(acquireOf(a, 1))
    grantor.elapse(900)
    assert.deepEqual(grantor.reply(acquireOf(a, 1)), granted(1n))
    grantor.elapse(900)
    assert.deepEqual(grantor.reply(acquireOf(b, 2, { wait: false })), refused('held'))
  })

  test('a late duplicate of a request whose grant was released is refused', () => {
    const grantor = new Grantor()
    grantor.ask(acquireOf(a, 1))
    grantor.ask({ op: 'release', ...claim(a, 1, 1n) })
    assert.deepEqual(grantor.reply(acquireOf(a, 1)), refused('lost'))
    assert.deepEqual(grantor.reply(acquireOf(b, 2)), granted(2n))
  })

  test('another process of the same node is treated like any other client', () => {
    const grantor = new Grantor()
    grantor.ask(acquireOf(a, 1))
    assert.deepEqual(grantor.reply(acquireOf(a, 2, { wait: false })), refused('held'))
  })

  test('a conditional acquire succeeds only if nothing changed, even while it waited', () => {
    const grantor = new Grantor()
    grantor.ask(acquireOf(a, 1))
    assert.deepEqual(grantor.reply(acquireOf(b, 2, { expectVersion: 0n })), refused('changed'))
    const stale = grantor.ask(acquireOf(b, 3, { expectVersion: 1n }))
    grantor.ask({ op: 'update', ...claim(a, 1, 1n), sequence: 1, record: new Uint8Array(3) })
    assert.deepEqual(grantor.replies.get(stale), refused('changed'))
    const fresh = grantor.ask(acquireOf(b, 4, { expectVersion: 2n }))
    const late = grantor.ask(acquireOf(c, 5, { expectVersion: 2n }))
    grantor.elapse(TTL_MS)
    assert.deepEqual(grantor.replies.get(fresh), granted(2n), 'running out is no change')
    assert.deepEqual(grantor.replies.get(late), refused('changed'))
  })

  test('a cancelled waiter is not granted the lease', () => {
    const grantor = new Grantor()
    grantor.ask(acquireOf(a, 1))
    const waiting = grantor.ask(acquireOf(b, 2))
    grantor.step({ type: 'cancel', key: waiting })
    assert.deepEqual(grantor.replies.get(waiting), refused('held'))
    assert.equal(grantor.table.nextDeadline(), undefined)
    grantor.elapse(2 * TTL_MS)
    assert.deepEqual(grantor.reply(acquireOf(c, 3)), granted(2n))
  })
})

describe('claims', () => {
  test('a renewal with a wrong epoch, holder or token, or too late, is refused', () => {
    const grantor = new Grantor()
    grantor.ask(acquireOf(a, 1))
    for (const wrong of [claim(a, 1, 2n), claim(b, 1, 1n), claim(a, 2, 1n)]) {
      assert.deepEqual(grantor.reply({ op: 'renew', ...wrong }), refused('lost'))
    }
    grantor.elapse(TTL_MS)
    assert.deepEqual(grantor.reply({ op: 'renew', ...claim(a, 1, 1n) }), refused('lost'))
  })

  test('an update is applied once, and a late older duplicate does not revert it', () => {
    const grantor = new Grantor()
    grantor.ask(acquireOf(a, 1))
    const update = (sequence: number) =>
      ({
        op: 'update',
        ...claim(a, 1, 1n),
        sequence,
        record: new Uint8Array([sequence]),
      }) as const
    assert.deepEqual(grantor.reply(update(1)), { kind: 'updated' })
    assert.deepEqual(grantor.reply(update(2)), { kind: 'updated' })
    assert.deepEqual(grantor.reply(update(2)), { kind: 'updated' })
    assert.deepEqual(grantor.reply(update(1)), refused('changed'))
    const entry = grantor.disk.get('x')
    assert.deepEqual([entry?.version, entry?.record], [3n, new Uint8Array([2])])
  })

  test('a release needs epoch, holder and token, and grants the lease to a waiter', () => {
    const grantor = new Grantor()
    grantor.ask(acquireOf(a, 1))
    const waiting = grantor.ask(acquireOf(b, 2))
    for (const wrong of [claim(a, 1, 2n), claim(b, 1, 1n), claim(a, 2, 1n)]) {
      assert.deepEqual(grantor.reply({ op: 'release', ...wrong }), refused('lost'))
    }
    const release = { op: 'release', ...claim(a, 1, 1n) } as const
    assert.deepEqual(grantor.reply(release), { kind: 'released' })
    assert.deepEqual(grantor.replies.get(waiting), granted(2n))
    assert.deepEqual(grantor.reply(release), refused('lost'), 'a copy cannot hurt the next')
  })

  test('a released lease shows its last record, no holder and a new version', () => {
    const grantor = new Grantor()
    grantor.ask(acquireOf(a, 1))
    const release = { op: 'release', ...claim(a, 1, 1n) } as const
    grantor.ask(release)
    assert.deepEqual(grantor.reply(release), { kind: 'released' }, 'a copy')
    assert.deepEqual(grantor.reply({ op: 'read', name: 'x' }), {
      kind: 'view',
      view: { name: 'x', epoch: 1n, version: 2n, record: new Uint8Array([1]) },
    })
  })
})

describe('transfer', () => {
  test('the target gets the epoch reported to the source, and a third client waits', () => {
    const grantor = new Grantor()
    grantor.ask(acquireOf(a, 1))
    const third = grantor.ask(acquireOf(c, 3))
    const transfer = { op: 'transfer', ...claim(a, 1, 1n), to: b } as const
    assert.deepEqual(grantor.reply(transfer), { kind: 'transferred', epoch: 2n })
    assert.deepEqual(grantor.reply(transfer), { kind: 'transferred', epoch: 2n }, 'a copy')
    assert.deepEqual(grantor.reply({ op: 'renew', ...claim(a, 1, 1n) }), refused('lost'))
    assert.deepEqual(grantor.reply(acquireOf(c, 4, { wait: false })), refused('held'))
    assert.deepEqual(grantor.reply(acquireOf(b, 2)), granted(2n))
    assert.deepEqual(grantor.reply(transfer), { kind: 'transferred', epoch: 2n }, 'a late copy')
    assert.equal(grantor.replies.get(third), undefined)
  })

  test('a target that is already waiting is granted at once, ahead of earlier waiters', () => {
    const grantor = new Grantor()
    grantor.ask(acquireOf(a, 1))
    const third = grantor.ask(acquireOf(c, 3))
    const target = grantor.ask(acquireOf(b, 2))
    grantor.ask({ op: 'transfer', ...claim(a, 1, 1n), to: b })
    assert.deepEqual(grantor.replies.get(target), granted(2n))
    assert.equal(grantor.replies.get(third), undefined)
  })

  test('an unclaimed transfer expires like any lease', () => {
    const grantor = new Grantor()
    grantor.ask(acquireOf(a, 1))
    grantor.ask({ op: 'transfer', ...claim(a, 1, 1n), to: b })
    const third = grantor.ask(acquireOf(c, 3))
    grantor.elapse(TTL_MS)
    assert.deepEqual(grantor.replies.get(third), granted(3n))
  })
})

describe('restart and failed writes', () => {
  test('after a restart each lease counts as renewed, and epochs keep increasing', () => {
    const grantor = new Grantor()
    grantor.ask(acquireOf(a, 1))
    grantor.elapse(10 * TTL_MS)
    grantor.restart()
    const waiting = grantor.ask(acquireOf(b, 2))
    grantor.elapse(TTL_MS - 1)
    assert.equal(grantor.replies.get(waiting), undefined)
    assert.deepEqual(grantor.reply({ op: 'renew', ...claim(a, 1, 1n) }), { kind: 'renewed' })
    grantor.elapse(TTL_MS)
    assert.deepEqual(grantor.replies.get(waiting), granted(2n))
  })

  test('an unwritten change is rolled back, and its epoch is reused', () => {
    const grantor = new Grantor()
    grantor.ask(acquireOf(a, 1))
    grantor.step({ type: 'not-durable', names: ['x'], durable: [], doubt: false })
    assert.deepEqual(grantor.reply(acquireOf(b, 2)), granted(1n))
  })

  test('an unwritten update keeps the holder, whose lease counts as renewed', () => {
    const grantor = new Grantor()
    grantor.ask(acquireOf(a, 1))
    const durable = [...grantor.disk.values()]
    grantor.elapse(900)
    grantor.ask({ op: 'update', ...claim(a, 1, 1n), sequence: 1, record: new Uint8Array(1) })
    grantor.step({ type: 'not-durable', names: ['x'], durable, doubt: false })
    grantor.elapse(900)
    assert.deepEqual(grantor.reply({ op: 'renew', ...claim(a, 1, 1n) }), { kind: 'renewed' })
  })

  test('a lease in doubt becomes unavailable, and other leases are unaffected', () => {
    const grantor = new Grantor()
    grantor.ask(acquireOf(a, 1))
    grantor.ask(acquireOf(a, 1, { name: 'y' }))
    const waiting = grantor.ask(acquireOf(b, 2))
    grantor.step({ type: 'not-durable', names: ['x'], durable: [], doubt: true })
    assert.deepEqual(grantor.replies.get(waiting), refused('unavailable'))
    for (const op of ['read', 'watch'] as const) {
      assert.deepEqual(grantor.reply({ op, name: 'x' }), refused('unavailable'))
    }
    const renewed = grantor.reply({ op: 'renew', ...claim(a, 1, 1n), name: 'y' })
    assert.deepEqual(renewed, { kind: 'renewed' })
  })

  test('a watch sees the rollback of a change that was not written', () => {
    const grantor = new Grantor()
    grantor.ask({ op: 'watch', name: 'x' })
    grantor.ask(acquireOf(a, 1))
    grantor.step({ type: 'not-durable', names: ['x'], durable: [], doubt: false })
    assert.deepEqual(grantor.views, [0n, 1n, 0n])
  })
})

describe('the epoch floor', () => {
  const FLOOR = 10n
  const renewed = { kind: 'renewed' }

  test('is below every new grant, for known and unknown names', () => {
    const grantor = new Grantor()
    grantor.ask(acquireOf(a, 1))
    grantor.restart({ epochFloor: FLOOR })
    assert.deepEqual(grantor.reply(acquireOf(b, 2, { name: 'y' })), granted(11n))
    const waiting = grantor.ask(acquireOf(b, 2))
    grantor.elapse(TTL_MS)
    assert.deepEqual(grantor.replies.get(waiting), granted(11n))
    grantor.ask({ op: 'release', ...claim(b, 2, 11n) })
    assert.deepEqual(grantor.reply(acquireOf(a, 3)), granted(12n), 'and they go on from there')
  })

  test('has no effect at or below the existing epochs', () => {
    for (const epochFloor of [0n, 1n]) {
      const grantor = new Grantor()
      grantor.ask(acquireOf(a, 1))
      grantor.restart({ epochFloor })
      grantor.ask({ op: 'transfer', ...claim(a, 1, 1n), to: b })
      assert.deepEqual(grantor.reply(acquireOf(b, 2)), granted(2n))
    }
  })

  test('leaves a held lease valid, and raises the epoch of its transfer', () => {
    const grantor = new Grantor()
    grantor.ask(acquireOf(a, 1))
    grantor.restart({ epochFloor: FLOOR })
    assert.deepEqual(grantor.reply({ op: 'renew', ...claim(a, 1, 1n) }), renewed)
    const transfer = { op: 'transfer', ...claim(a, 1, 1n), to: b } as const
    assert.deepEqual(grantor.reply(transfer), { kind: 'transferred', epoch: 11n })
    assert.deepEqual(grantor.reply(acquireOf(b, 2)), granted(11n))
  })

  test('raises the epoch of a pending transfer, which may have been claimed before', () => {
    const grantor = new Grantor()
    grantor.ask(acquireOf(a, 1))
    grantor.ask({ op: 'transfer', ...claim(a, 1, 1n), to: b })
    grantor.restart({ epochFloor: 2n })
    assert.deepEqual(grantor.reply(acquireOf(b, 2)), granted(3n))
  })

  test('is below every new version, even for an unknown name', () => {
    const grantor = new Grantor()
    grantor.restart({ epochFloor: FLOOR })
    const view = { name: 'x', epoch: 0n, record: new Uint8Array(), version: FLOOR }
    assert.deepEqual(grantor.reply({ op: 'read', name: 'x' }), { kind: 'view', view })
    const onCondition = acquireOf(a, 1, { expectVersion: 0n })
    assert.deepEqual(grantor.reply(onCondition), refused('changed'))
    grantor.ask(acquireOf(a, 2, { expectVersion: FLOOR }))
    assert.equal(grantor.disk.get('x')?.version, FLOOR + 1n)
  })

  test('is kept when a change is rolled back', () => {
    const grantor = new Grantor()
    grantor.restart({ epochFloor: FLOOR })
    grantor.ask(acquireOf(a, 1))
    grantor.step({ type: 'not-durable', names: ['x'], durable: [], doubt: false })
    assert.deepEqual(grantor.reply(acquireOf(b, 2)), granted(11n))
  })

  test('that is negative is refused', () => {
    const restart = () => new Grantor().restart({ epochFloor: -1n })
    assert.throws(restart, {
      name: 'RangeError',
      message: /^epochFloor must be at least 0, got -1/,
    })
  })
})

describe('a response must be confirmed (mustConfirm)', () => {
  /** @returns `mustConfirm` of each reply of the last step, in order */
  const confirmations = ({ effects }: Grantor): boolean[] =>
    effects.flatMap((effect) => (effect.type === 'reply' ? [effect.mustConfirm] : []))

  test('unless the same step persists the state that it depends on', () => {
    const grantor = new Grantor()
    const update = { op: 'update', ...claim(a, 1, 1n), sequence: 1, record: token(1) } as const
    const transfer = { op: 'transfer', ...claim(a, 1, 1n), to: b } as const
    const release = { op: 'release', ...claim(b, 2, 2n) } as const
    for (const [request, mustConfirm] of [
      [acquireOf(a, 1), false],
      [acquireOf(a, 1), true], // repeats the grant, which extends it
      [{ op: 'renew', ...claim(a, 1, 1n) }, true],
      [{ op: 'renew', ...claim(b, 9, 1n) }, true], // refused: another grantor may have granted it
      [acquireOf(c, 3, { wait: false }), true],
      [{ op: 'read', name: 'x' }, true],
      [update, false],
      [update, true],
      [transfer, false],
      [transfer, true],
      [acquireOf(b, 2), false],
      [release, false],
      [release, true],
    ] as const) {
      grantor.ask(request)
      assert.deepEqual(confirmations(grantor), [mustConfirm], request.op)
    }
  })

  test('for a waiter too, unless a persisted change of its lease ended the wait', () => {
    const grantor = new Grantor()
    grantor.ask(acquireOf(a, 1))
    grantor.ask(acquireOf(c, 3, { expectVersion: 1n }))
    const cancelled = grantor.ask(acquireOf(b, 2))
    grantor.step({ type: 'cancel', key: cancelled })
    assert.deepEqual(confirmations(grantor), [true])
    grantor.ask(acquireOf(b, 4))
    grantor.ask({ op: 'release', ...claim(a, 1, 1n) })
    assert.deepEqual(confirmations(grantor), [false, false, false], 'released, changed, granted')
    grantor.ask(acquireOf(c, 5, { name: 'y' }))
    assert.deepEqual(confirmations(grantor), [false])
  })

  test('unless it only reports that the lease is unavailable', () => {
    const grantor = new Grantor()
    grantor.ask(acquireOf(a, 1))
    grantor.step({ type: 'not-durable', names: ['x'], durable: [], doubt: true })
    grantor.ask({ op: 'renew', ...claim(a, 1, 1n) })
    assert.deepEqual(confirmations(grantor), [false])
  })
})

describe('watches and limits', () => {
  test('a watch sees the current state and each change in order, until it is cancelled', () => {
    const grantor = new Grantor()
    const watch = grantor.ask({ op: 'watch', name: 'x' })
    grantor.ask(acquireOf(a, 1))
    grantor.ask({ op: 'update', ...claim(a, 1, 1n), sequence: 1, record: new Uint8Array(1) })
    grantor.step({ type: 'cancel', key: watch })
    grantor.ask({ op: 'release', ...claim(a, 1, 1n) })
    assert.deepEqual(grantor.views, [0n, 1n, 2n])
    assert.deepEqual(grantor.replies.get(watch), refused('lost'))
  })

  test(`${LEASE_WAITERS_MAX} may wait for a lease, one more is refused`, () => {
    const grantor = new Grantor()
    grantor.ask(acquireOf(a, 255))
    for (let i = 0; i < LEASE_WAITERS_MAX; i++) {
      assert.equal(grantor.reply(acquireOf(b, i)), undefined)
    }
    assert.deepEqual(grantor.reply(acquireOf(b, 254)), refused('full'))
  })

  test(`${LEASE_WATCHERS_MAX} may watch a lease, one more is refused`, () => {
    const grantor = new Grantor()
    for (let i = 0; i < LEASE_WATCHERS_MAX; i++) {
      assert.equal(grantor.reply({ op: 'watch', name: 'x' }), undefined)
    }
    assert.deepEqual(grantor.reply({ op: 'watch', name: 'x' }), refused('full'))
  })

  test(`${LEASE_NAMES_MAX} names fit, one more does not; reads use no slot`, () => {
    const grantor = new Grantor()
    for (let i = 0; i < LEASE_NAMES_MAX; i++) {
      grantor.ask({ op: 'read', name: `read-${i}` })
      assert.deepEqual(grantor.reply(acquireOf(a, 1, { name: `n-${i}` })), granted(1n))
    }
    assert.deepEqual(grantor.reply(acquireOf(a, 1, { name: 'more' })), refused('full'))
    assert.deepEqual(grantor.reply(acquireOf(b, 2, { name: 'n-0', wait: false })), refused('held'))
  })
})
