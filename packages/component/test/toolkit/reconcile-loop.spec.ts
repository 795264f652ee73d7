import { createVirtualClock } from '@mycelium/simulator'
import { expect, it, onTestFinished } from 'vitest'
import { ReconcileLoop, type ReconcileLoopInit } from '../../src/toolkit/reconcile-loop.ts'

/** Starts a loop on a virtual clock. `starts` has the time at which each pass began. */
function startLoop(
  init: Partial<ReconcileLoopInit> = {},
  pass: (index: number) => Promise<void> | void = () => {},
) {
  const clock = createVirtualClock()
  const begun = clock.now()
  const stop = new AbortController()
  onTestFinished(() => stop.abort())
  const levels: string[] = []
  const logger = { log: (level: string) => void levels.push(level) }
  const defaults = { name: 'test', intervalMs: 100, signal: stop.signal }
  const loop = new ReconcileLoop({ clock, logger }, { ...defaults, ...init })
  const starts: number[] = []
  const running = loop.run(() => pass(starts.push(clock.now() - begun) - 1))
  return { clock, stop, levels, loop, starts, running }
}

it('runs a pass at once and then at its interval, until the signal aborts', async () => {
  const { clock, stop, starts, running } = startLoop()
  expect(starts).toEqual([0])
  await clock.advance(250)
  stop.abort()
  await running
  await clock.advance(1_000)
  expect(starts).toEqual([0, 100, 200])
})

it('delays the first pass, and waits to be woken if the interval is infinite', async () => {
  const { clock, loop, starts } = startLoop({ firstDelayMs: 30, intervalMs: () => Infinity })
  await clock.advance(1_000)
  loop.wake()
  await clock.advance(1_000)
  expect(starts).toEqual([30, 1_000])
})

it('runs one more pass for all wake-ups during a pass, and never two at a time', async () => {
  const slow = Promise.withResolvers<void>()
  const { clock, loop, starts } = startLoop({}, () => slow.promise)
  loop.wake()
  loop.wake()
  await clock.advance(500)
  slow.resolve()
  await clock.advance(150)
  expect(starts).toEqual([0, 500, 600])
})

it('logs a failed pass, and retries after retryMs', async () => {
  const { clock, starts, levels } = startLoop({ retryMs: 700 }, (index) => {
    if (index === 0) throw new Error('no leader')
  })
  await clock.advance(850)
  expect([starts, levels]).toEqual([[0, 700, 800], ['warn']])
})

it('awaits the running pass when it ends, and does not log its abort', async () => {
  const slow = Promise.withResolvers<void>()
  const { clock, stop, levels, running } = startLoop({}, () => slow.promise)
  let isEnded = false
  void running.then(() => (isEnded = true))
  stop.abort()
  await clock.advance(1_000)
  expect(isEnded).toBe(false)
  slow.reject(new Error('aborted'))
  await running
  expect(levels).toEqual([])
})

it('waits until a condition holds, the time is up, or the loop ends', async () => {
  const { clock, stop, loop, starts } = startLoop()
  const held = loop.until(() => starts.length === 3, {})
  const late = loop.until(() => false, { withinMs: 150 })
  const ended = loop.until(() => false, {}).catch((error: unknown) => error)
  await clock.advance(250)
  stop.abort('stopped')
  expect(await Promise.all([held, late, ended])).toEqual([true, false, 'stopped'])
})
