import { createVirtualClock } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import { HandshakeQueue, HANDSHAKES_MIN, IDLE_CHECK_MS } from '../src/handshake-queue.ts'

/** Queues `count` handshakes, each of which runs until the test ends it. */
function queued(count: number, idleShare: number) {
  const clock = createVirtualClock()
  const queue = new HandshakeQueue({ clock, idleMs: () => idleShare * clock.now() })
  const started: number[] = []
  const handshakes = Array.from({ length: count }, (_, index) => {
    const ending = Promise.withResolvers<void>()
    const controller = new AbortController()
    const work = () => (started.push(index), ending.promise)
    const outcome = queue.run(work, controller).catch((error: unknown) => error)
    return { ...ending, controller, outcome }
  })
  return { clock, started, handshakes }
}

it('starts a handshake on a busy machine only when another ends, the newest first', async () => {
  const { clock, started, handshakes } = queued(HANDSHAKES_MIN + 3, 0.4)
  await clock.advance(5_000)
  expect(started).toEqual([0, 1])
  handshakes[0]!.resolve()
  handshakes[1]!.reject(new Error('refused'))
  await clock.advance(5_000)
  expect(started).toEqual([0, 1, 4, 3])
})

it('does not let silent peers hold up the others', async () => {
  const { clock, started } = queued(20, 1)
  await clock.advance(20 * IDLE_CHECK_MS)
  expect(started).toHaveLength(20)
  expect(clock.pendingCount).toBe(0)
})

it('never starts a handshake that was aborted while it waited', async () => {
  const { clock, started, handshakes } = queued(HANDSHAKES_MIN + 1, 0)
  handshakes[2]!.controller.abort('too late')
  expect(await handshakes[2]!.outcome).toBe('too late')
  expect(clock.pendingCount).toBe(0)
  handshakes[0]!.resolve()
  await clock.advance(1_000)
  expect(started).toEqual([0, 1])
})
