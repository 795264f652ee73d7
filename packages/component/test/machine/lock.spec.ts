import { createVirtualClock } from '@mycelium/simulator'
import { expect, it, onTestFinished, vi } from 'vitest'
import { acquireLock, type StateService } from '../../src/index.ts'
import { createTestNetwork } from '../../src/testing.ts'

async function createNetwork() {
  const clock = createVirtualClock()
  const network = await createTestNetwork({ clock }, { components: [], nodes: ['full', 'full'] })
  onTestFinished(() => network[Symbol.asyncDispose]())
  const [one, two] = await Promise.all(
    network.nodes.map((node) => node.contextWith<StateService>(['state'])),
  )
  return { clock, holder: network.nodes[0]!, one: one!, two: two! }
}

it('lets one node work at a time, and says once that the other waits', async () => {
  const { clock, one, two } = await createNetwork()
  const onWait = vi.fn()
  const first = await acquireLock(one, 'work', { onWait })
  await expect(acquireLock(two, 'work', { wait: false, onWait })).rejects.toMatchObject({
    code: 'ERR_LEASE_HELD',
  })
  expect(onWait).not.toHaveBeenCalled()
  const waiting = acquireLock(two, 'work', { onWait })
  await clock.advance(60_000)
  expect([onWait.mock.calls.length, first.signal.aborted]).toEqual([1, false])
  await first[Symbol.asyncDispose]()
  await clock.advance(1_000)
  await using second = await waiting
  expect(second.epoch).toBeGreaterThan(first.epoch)
})

it('refuses a name whose record it would replace', async () => {
  const { one } = await createNetwork()
  await expect(acquireLock(one, 'volume/data')).rejects.toThrow(/not begin with volume\//)
})

it('aborts the work of a holder that is cut off, before another gets the lock', async () => {
  const { clock, holder, one, two } = await createNetwork()
  const first = await acquireLock(one, 'work', { ttlMs: 3_000 })
  holder.disconnect()
  const taken = acquireLock(two, 'work').then((lock) => ({ lock, isOver: first.signal.aborted }))
  await clock.advance(10_000)
  const { lock, isOver } = await taken
  await using _second = lock
  expect(isOver).toBe(true)
  await expect(first[Symbol.asyncDispose]()).resolves.toBeUndefined()
})

it("passes the caller's abort on, and still releases without a record", async () => {
  const { one, two } = await createNetwork()
  const stop = new AbortController()
  {
    await using lock = await acquireLock(one, 'work', stop)
    await lock.update(Uint8Array.of(1))
    stop.abort()
    expect([lock.signal.aborted, lock.lost.aborted]).toEqual([true, false])
  }
  const { holder, record = [] } = await two.leases.read('work')
  expect([holder, record.length]).toEqual([undefined, 0])
})
