import { createVirtualClock } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import { SETTLE_MS, SettlingLoop } from '../../src/component/settling-loop.ts'

it('passes at a change, polls while that settles or work is due, and otherwise rests', async () => {
  const clock = createVirtualClock()
  const stop = new AbortController()
  const start = clock.now()
  let dueAt = start + 60_000
  const passes: number[] = []
  const init = { name: 'test', signal: stop.signal, dueAt: () => dueAt }
  const loop = new SettlingLoop({ clock, logger: { log: () => {} } }, init)
  const running = loop.run(() => void passes.push(clock.now() - start))
  const passesIn = async (ms: number): Promise<readonly number[]> => {
    await clock.advance(ms)
    return passes.splice(0)
  }
  expect(await passesIn(SETTLE_MS)).toHaveLength(9)
  expect(await passesIn(10_000 - SETTLE_MS)).toEqual([])
  loop.changed()
  expect(await passesIn(500)).toEqual([10_000, 10_250, 10_500])
  expect((await passesIn(49_000)).at(-1)).toBe(10_000 + SETTLE_MS)
  expect(await passesIn(1_000)).toEqual([60_000, 60_250, 60_500])
  dueAt = Infinity
  expect(await passesIn(60_000)).toEqual([60_750])
  stop.abort()
  await running
})
