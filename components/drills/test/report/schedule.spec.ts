import { once } from 'node:events'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { Schedule, UnmeasurableError } from '../../src/report/schedule.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

function create(signal = new AbortController().signal) {
  const notes: string[] = []
  const note = (line: string): void => void notes.push(line.trim())
  return { notes, schedule: new Schedule({ signal, totalMs: 100, cleanupMs: 10, note }) }
}

it('ends in its time although parts ignore their signals, and names what did not fit', async () => {
  const { schedule } = create()
  const never = vi.fn<() => Promise<never>>(() => new Promise(() => {}))
  const parts = ['disk', 'takeover', 'pause'] as const
  const startedAt = performance.now()
  const running = (async () => {
    for (const part of parts) await schedule.run(part, 60, never)
    return performance.now() - startedAt
  })()
  await vi.runAllTimersAsync()
  expect(await running).toBe(100)
  expect(never).toHaveBeenCalledTimes(2)
  expect(schedule.missing).toEqual(parts.map((part) => ({ part, reason: 'out-of-time' })))
})

it('shows the text of an error, but records only its kind', async () => {
  const { schedule, notes } = create()
  await schedule.run('links', 60, () => Promise.reject(new Error('192.0.2.1 refuses')))
  await schedule.run('pause', 60, () => Promise.reject(new UnmeasurableError('no-memory')))
  expect(await schedule.run('disk', 60, () => Promise.resolve(7))).toBe(7)
  expect(notes[0]).toBe('not measured: 192.0.2.1 refuses')
  expect(schedule.missing).toEqual([
    { part: 'links', reason: 'failed' },
    { part: 'pause', reason: 'no-memory' },
  ])
})

it('lets a part clean up after an abort, and then rejects with the reason', async () => {
  const ending = new AbortController()
  const steps: string[] = []
  const outcome = create(ending.signal)
    .schedule.run('takeover', 60, async ({ signal, cleanup }) => {
      await once(signal, 'abort')
      await vi.advanceTimersByTimeAsync(9)
      steps.push(cleanup.aborted ? 'too late' : 'cleaned up')
      signal.throwIfAborted()
    })
    .catch((error: unknown) => steps.push(String(error)))
  ending.abort(new Error('Ctrl-C'))
  await outcome
  expect(steps).toEqual(['cleaned up', 'Error: Ctrl-C'])
})
