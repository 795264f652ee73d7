/** Tests a holder that pauses and renews late at a remote leader, while a waiter is queued. */
import type { FencingLease } from '@mycelium/interface'
import { describe, expect, it } from 'vitest'
import { TestGroup, type TestNode } from '../client/group-kit.ts'

const TTL_MS = 3_000
const INIT = { ttlMs: TTL_MS, record: Buffer.from('r'), renewsLate: true }

/** A standby that asks again whenever the group is unavailable. */
class Standby {
  lease: FencingLease | undefined
  readonly #ended = new AbortController()
  readonly #running: Promise<void>

  constructor(node: TestNode, expectVersion: bigint) {
    this.#running = this.#run(node, expectVersion)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#ended.abort()
    await this.#running
  }

  async #run({ leases }: TestNode, expectVersion: bigint): Promise<void> {
    const { signal } = this.#ended
    while (this.lease === undefined) {
      try {
        this.lease = await leases.acquire('vm', { ...INIT, expectVersion, wait: true }, { signal })
      } catch (error) {
        if (signal.aborted) return
        expect(error).toMatchObject({ code: 'ERR_LEASE_UNAVAILABLE' })
      }
    }
  }
}

/** Grants the lease to a node without a replica, and queues a standby on the leader's node. */
async function contest(group: TestGroup): Promise<{ held: FencingLease; standby: Standby }> {
  const { leases } = group.node(0)
  const held = await group.drive(leases.acquire('vm', INIT))
  const { version } = await group.drive(leases.read('vm'))
  const leader = group.nodes.findIndex(({ name }) => name === group.leader?.name)
  const standby = new Standby(group.node(leader), version)
  await group.elapse(TTL_MS)
  return { held, standby }
}

describe.each([1, 2, 3])('a paused holder, seed %d', (seed) => {
  it.each([TTL_MS, 4 * TTL_MS, 20 * TTL_MS])(
    'goes on before the waiter is served, after %d ms without a majority',
    async (outageMs) => {
      await using group = await TestGroup.begin({ seed })
      const { held, standby } = await contest(group)
      await using _ = standby
      const followers = group.servers.filter((server) => server !== group.leader)
      for (const { name } of followers) group.cutOff(name)
      await group.elapse(outageMs)
      expect(held.validUntil).toBeLessThanOrEqual(group.clock.now())

      for (const { name } of followers) group.connect(name)
      await group.until(() => held.validUntil > group.clock.now())
      await group.elapse(3 * TTL_MS)
      expect([held.lost.aborted, standby.lease]).toEqual([false, undefined])

      // The waiter was queued all along.
      group.cutOff(group.node(0).name)
      await group.until(() => standby.lease !== undefined, 2 * TTL_MS)
      expect(held.validUntil).toBeLessThan(group.clock.now())
    },
  )

  it('is refused, and never valid again, once the waiter has been served', async () => {
    await using group = await TestGroup.begin({ seed })
    const { held, standby } = await contest(group)
    await using _ = standby
    group.cutOff(group.node(0).name)
    await group.until(() => standby.lease !== undefined)
    const { validUntil } = held
    expect(validUntil).toBeLessThan(group.clock.now())
    expect(held.lost.aborted).toBe(false)

    group.connect(group.node(0).name)
    await group.until(() => held.lost.aborted)
    expect(held.validUntil).toBe(validUntil)
    expect(standby.lease?.lost.aborted).toBe(false)
  })
})
