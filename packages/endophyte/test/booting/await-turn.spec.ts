import type { NodeId } from '@mycelium/interface'
import { createMemoryLeases } from '@mycelium/lease/testing'
import { createVirtualClock } from '@mycelium/simulator'
import { describe, expect, onTestFinished, test } from 'vitest'
import { HEAD_START_MS } from '../../src/booting/await-former-host.ts'
import { type Turn, TurnWaiter } from '../../src/booting/await-turn.ts'
import { PATIENCE_MS_MAX } from '../../src/core/lease/patience.ts'
import { encodeVmRecord } from '../../src/core/vm-record.ts'

const TTL_MS = 3_000
const [FORMER, OTHER] = ['former', 'other'] as NodeId[] as [NodeId, NodeId]

/** Lets one host run a guest, and another wait, by default for much longer than a head start. */
async function startHosts(prefersRunner: boolean, waitedMs = 10 * HEAD_START_MS) {
  const clock = createVirtualClock()
  const grantor = createMemoryLeases({ clock })
  const [former, other] = [grantor.createClient(FORMER), grantor.createClient(OTHER)]
  const ending = new AbortController()
  onTestFinished(async () => {
    ending.abort()
    await Promise.all([former.leases.stop(), other.leases.stop()])
    grantor[Symbol.dispose]()
  })
  const config = { vm: 'vm', ttlMs: TTL_MS, after: 0n, prefersRunner }
  const first = { ...config, self: FORMER, isFirst: true }
  const running = await new TurnWaiter({ clock, leases: former.leases }, first).awaitTurn(
    ending.signal,
  )
  const watches = new Set<(isDown: boolean) => void>()
  const watchHost = (node: NodeId, signal: AbortSignal, changed: (isDown: boolean) => void) => {
    if (node === FORMER) watches.add(changed)
    signal.addEventListener('abort', () => watches.delete(changed))
  }
  const standby: { turn?: Turn | undefined } = {}
  const second = { ...config, self: OTHER, isFirst: false }
  const waiter = new TurnWaiter({ clock, leases: other.leases, watchHost }, second)
  waiter.awaitTurn(ending.signal).then(
    (turn) => (standby.turn = turn),
    (error: unknown) => expect(error).toBe(ending.signal.reason),
  )
  await clock.advance(waitedMs)
  return { clock, former, other, lease: running!.lease, standby, watches, waiter }
}

test('a standby of a guest without local data boots it when the lease expires', async () => {
  const { clock, former, standby } = await startHosts(false)
  former.setConnected(false)
  await clock.advance(TTL_MS)
  expect(standby.turn).toMatchObject({ away: FORMER, lease: { epoch: 2n, renewsLate: true } })
})

describe('the head start of a former host with local data', () => {
  test('counts from the expiry of its lease', async () => {
    const { clock, former, standby, watches } = await startHosts(true)
    former.setConnected(false)
    await clock.advance(HEAD_START_MS + (2 * TTL_MS) / 3 - 1)
    expect(standby.turn).toBeUndefined()
    await clock.advance(TTL_MS)
    expect(standby.turn).toMatchObject({ away: FORMER, lease: { epoch: 2n } })
    expect(watches.size).toBe(0)
  })

  test('lets it renew late, and begins anew at each expiry', async () => {
    const { clock, former, lease, standby } = await startHosts(true)
    for (let outages = 0; outages < 3; outages++) {
      former.setConnected(false)
      await clock.advance(HEAD_START_MS)
      former.setConnected(true)
      await clock.advance(1)
    }
    expect(standby.turn).toBeUndefined()
    expect(lease.validUntil).toBeGreaterThan(clock.now())
  })

  test('does not run out while nobody reaches the grantor', async () => {
    const { clock, former, other, lease, standby } = await startHosts(true)
    former.setConnected(false)
    await clock.advance(2 * TTL_MS)
    other.setConnected(false)
    await clock.advance(10 * HEAD_START_MS)
    other.setConnected(true)
    await clock.advance(HEAD_START_MS - 1)
    former.setConnected(true)
    await clock.advance(HEAD_START_MS)
    expect(standby.turn).toBeUndefined()
    expect(lease.validUntil).toBeGreaterThan(clock.now())
  })

  test('is not given after a release', async () => {
    const { clock, lease, standby } = await startHosts(true)
    await lease.release()
    await clock.advance(1)
    expect(standby.turn?.lease.epoch).toBe(2n)
  })

  test.each([1, 10 * HEAD_START_MS])('is not given if it is down after %i ms', async (ms) => {
    const { clock, former, standby, watches } = await startHosts(true, ms)
    former.setConnected(false)
    for (const changed of watches) changed(true)
    await clock.advance(TTL_MS)
    expect(standby.turn?.lease.epoch).toBe(2n)
  })

  test('is given again once its machine has come back', async () => {
    const { clock, former, standby, watches } = await startHosts(true)
    for (const isDown of [true, false]) {
      for (const changed of watches) changed(isDown)
      await clock.advance(TTL_MS)
    }
    former.setConnected(false)
    await clock.advance(HEAD_START_MS)
    expect(standby.turn).toBeUndefined()
    await clock.advance(2 * TTL_MS)
    expect(standby.turn?.lease.epoch).toBe(2n)
  })

  test('is given after an outage in which nobody reached it or the grantor', async () => {
    const { clock, former, other, lease, standby, watches } = await startHosts(true)
    for (const host of [former, other]) host.setConnected(false)
    for (const changed of watches) changed(true)
    await clock.advance(10 * TTL_MS)
    for (const changed of watches) changed(false)
    await clock.advance(TTL_MS)
    other.setConnected(true)
    await clock.advance(TTL_MS)
    former.setConnected(true)
    await clock.advance(HEAD_START_MS)
    expect(standby.turn).toBeUndefined()
    expect(lease.validUntil).toBeGreaterThan(clock.now())
  })
})

describe.each([false, true])('a standby that stalls, with local data: %s', (prefersRunner) => {
  const HEAD_MS = prefersRunner ? HEAD_START_MS : 0

  async function startStalling() {
    const hosts = await startHosts(prefersRunner)
    hosts.waiter.meet([FORMER])
    const stallFor = async (ms: number): Promise<void> => {
      for (let passed = 0; passed < ms; passed += 1_000) {
        hosts.waiter.stalled(600)
        await hosts.clock.advance(1_000)
      }
    }
    return { ...hosts, stallFor }
  }

  test('lets the former host renew late', async () => {
    const { clock, former, lease, standby, stallFor } = await startStalling()
    for (let outages = 0; outages < 3; outages++) {
      former.setConnected(false)
      await stallFor(PATIENCE_MS_MAX - 1_000)
      former.setConnected(true)
      await stallFor(TTL_MS)
    }
    expect(standby.turn).toBeUndefined()
    expect(lease.validUntil).toBeGreaterThan(clock.now())
  })

  test('boots after ten minutes all the same, and notes that', async () => {
    const { clock, former, standby, stallFor } = await startStalling()
    former.setConnected(false)
    await stallFor(PATIENCE_MS_MAX + 2 * TTL_MS)
    expect(standby.turn?.takenOverAt).toBeGreaterThan(clock.unixMs() - 2 * TTL_MS)
  })

  test('boots soon after its stalls have ended, unless a takeover was recent', async () => {
    for (const isRecent of [false, true]) {
      const { clock, former, lease, standby, stallFor } = await startStalling()
      const noted = isRecent && { takenOverAt: clock.unixMs() }
      await lease.update(encodeVmRecord({ state: 'running', inSync: [], runner: FORMER, ...noted }))
      former.setConnected(false)
      await stallFor(1_000)
      await clock.advance(HEAD_MS + 2 * TTL_MS)
      expect(standby.turn === undefined).toBe(isRecent)
      await clock.advance(PATIENCE_MS_MAX)
      expect(standby.turn).toBeDefined()
    }
  })

  test('does not wait for a machine that is down, or a lease that is released', async () => {
    const down = await startStalling()
    down.former.setConnected(false)
    await down.stallFor(1_000)
    for (const changed of down.watches) changed(true)
    await down.stallFor(TTL_MS - 1_000)
    expect(down.standby.turn?.lease.epoch).toBe(2n)
    const released = await startStalling()
    await released.stallFor(TTL_MS)
    await released.lease.release()
    await released.clock.advance(1)
    expect(released.standby.turn?.lease.epoch).toBe(2n)
  })

  test('does not wait for a host that it has never met', async () => {
    const { clock, former, standby, waiter } = await startHosts(prefersRunner)
    former.setConnected(false)
    await clock.advance(HEAD_MS + TTL_MS / 2)
    waiter.stalled(600)
    await clock.advance(TTL_MS - 1)
    expect(standby.turn).toBeDefined()
  })
})
