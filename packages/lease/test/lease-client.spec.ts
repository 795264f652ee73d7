/** Tests the client over links other than sockets. */
import assert from 'node:assert/strict'
import { fencingLeasesCases } from '@mycelium/interface/testing'
import { createVirtualClock } from '@mycelium/simulator'
import { describe, test } from 'vitest'
import type { LeaseClientFrame } from '../src/wire.ts'
import { decodeLeaseClientFrame } from '../src/wire.ts'
import { MemoryGrantor, type MemoryLink } from '../src/testing/memory-grantor.ts'

const TTL_MS = 1_000
const record = new Uint8Array([1])

/** Returns the requests that were sent since the last call. */
function asked(link: MemoryLink): string[] {
  const frames: LeaseClientFrame[] = link.sent.splice(0)
  return frames.map((frame) => ('cancel' in frame ? 'cancel' : frame.request.op))
}

describe('fencing leases over an in-memory link', () => {
  for (const { name, run } of fencingLeasesCases) {
    test(name, () =>
      run(async () => {
        const grantor = new MemoryGrantor(createVirtualClock())
        const clients = ['a', 'b', 'c'].map((self) => grantor.createClient(self))
        await Promise.resolve()
        return {
          clients,
          clock: grantor.clock,
          ttlMs: TTL_MS,
          elapse: (ms) => grantor.clock.advance(ms),
          setConnected: async (index, isConnected) => {
            clients[index]?.link.setConnected(isConnected)
            await Promise.resolve()
          },
          restartGrantor: async () => {
            grantor.restart()
            await Promise.resolve()
          },
          stop: async (index) => clients[index]?.leases.stop(),
          [Symbol.asyncDispose]: async () => {
            for (const { leases } of clients) await leases.stop()
          },
        }
      }),
    )
  }
})

describe('a client', () => {
  test('does not connect before its first request', async () => {
    const grantor = new MemoryGrantor(createVirtualClock())
    const { leases, link } = grantor.createClient('a')
    await grantor.clock.advance(10)
    assert.equal(link.isUp, false)
    await leases.read('x')
    assert.equal(link.isUp, true)
    await leases.stop()
    assert.equal(link.isUp, false)
  })

  test('resolves ready() once the grantor is reachable, however long that takes', async () => {
    const grantor = new MemoryGrantor(createVirtualClock())
    const [one, other] = [grantor.createClient('a'), grantor.createClient('b')]
    for (const { link } of [one, other]) link.setConnected(false)
    let isReady = false
    const ready = one.leases.ready().then(() => (isReady = true))
    const acquired = one.leases.acquire('x', { ttlMs: TTL_MS, record })
    await Promise.all([
      assert.rejects(acquired, { code: 'ERR_LEASE_UNAVAILABLE' }),
      grantor.clock.advance(60_000),
    ])
    assert.equal(isReady, false)
    one.link.setConnected(true)
    await ready
    await one.leases.acquire('x', { ttlMs: TTL_MS, record, wait: false })

    const controller = new AbortController()
    const given = other.leases.ready({ signal: controller.signal })
    const waiting = other.leases.ready()
    const reason = new Error('no patience')
    controller.abort(reason)
    await assert.rejects(given, reason)
    await Promise.all([assert.rejects(waiting, { code: 'ERR_LEASE_CLOSED' }), other.leases.stop()])
    await assert.rejects(other.leases.ready(), { code: 'ERR_LEASE_CLOSED' })
  })

  test("releases another client's lease with its release message", async () => {
    const grantor = new MemoryGrantor(createVirtualClock())
    const [one, other] = [grantor.createClient('a'), grantor.createClient('b')]
    const held = await one.leases.acquire('x', { ttlMs: TTL_MS, record })
    await assert.rejects(other.leases.giveBack(new Uint8Array([1])), { code: 'ERR_LEASE_FRAME' })
    await other.leases.giveBack(held.releaseMessage())
    const next = await other.leases.acquire('x', { ttlMs: TTL_MS, record, wait: false })
    assert.equal(next.epoch, held.epoch + 1n)
    // the older grant has ended, so nothing happens
    await other.leases.giveBack(held.releaseMessage())
    assert.equal(next.lost.aborted, false)
    await other.leases.read('x')
  })

  test('resends all unanswered requests on reconnect', async () => {
    const grantor = new MemoryGrantor(createVirtualClock())
    const { leases, link } = grantor.createClient('a')
    const held = await leases.acquire('x', { ttlMs: TTL_MS, record })
    grantor.isMute = true
    const update = held.update(new Uint8Array([2]))
    const read = leases.read('x')
    const watch = leases.watch('x')[Symbol.asyncIterator]()
    const seen = watch.next()
    const waited = leases.acquire('y', { ttlMs: TTL_MS, record })
    await grantor.clock.advance(0)
    assert.deepEqual(asked(link), ['acquire', 'update', 'read', 'watch', 'acquire'])
    grantor.isMute = false
    grantor.restart()
    await update
    await waited
    assert.deepEqual((await read).record, new Uint8Array([2]))
    const first = await seen
    assert.ok(first.done !== true)
    assert.deepEqual(first.value.record, new Uint8Array([2]))
    assert.deepEqual(asked(link).sort(), ['acquire', 'read', 'renew', 'update', 'watch'])
    assert.equal(grantor.disk.get('x')?.version, 2n, 'the update was recognised')
    assert.equal(grantor.disk.get('y')?.epoch, 1n, 'so was the grant')
    await watch.return?.()
    await leases.stop()
  })

  test('sends nothing while the link is down, and fails after a timeout', async () => {
    const grantor = new MemoryGrantor(createVirtualClock())
    const { leases, link } = grantor.createClient('a')
    link.setConnected(false)
    const failed = assert.rejects(leases.read('x'), { code: 'ERR_LEASE_UNAVAILABLE' })
    const refused = assert.rejects(leases.acquire('x', { ttlMs: TTL_MS, record }), {
      code: 'ERR_LEASE_UNAVAILABLE',
    })
    await grantor.clock.advance(5_000)
    await Promise.all([failed, refused])
    assert.deepEqual(asked(link), [])
    await leases.stop()
  })

  test('provides a release message as a length-prefixed frame', async () => {
    const grantor = new MemoryGrantor(createVirtualClock())
    const { leases } = grantor.createClient('a')
    const { epoch, releaseMessage } = await leases.acquire('x', { ttlMs: TTL_MS, record })
    const message = releaseMessage()
    assert.equal(Buffer.from(message).readUInt32BE(), message.length - 4)
    const frame = decodeLeaseClientFrame(message.subarray(4))
    const token = Uint8Array.from(grantor.disk.get('x')?.token ?? [])
    assert.deepEqual(frame, {
      id: 0,
      request: { op: 'release', name: 'x', epoch, holder: 'a', token },
    })
    await leases.stop()
  })
})
