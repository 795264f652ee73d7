import { createVirtualClock } from '@mycelium/simulator'
import { expect, test } from 'vitest'
import { HeavyWorkQueue } from '../../src/health/heavy-work-queue.ts'
import { StallWatch } from '../../src/health/stall-watch.ts'

const FIGURES = { ranMs: 0, waitedMs: 2_000, majorFaults: 0 }
const PRESSURE = { cpuPressure: 90, memoryPressure: 0, ioPressure: 0 }

function createMachine() {
  const clock = createVirtualClock()
  const events: string[] = []
  const deps = { clock, logger: { log: (_: string, event: string) => void events.push(event) } }
  const stalls = new StallWatch(deps)
  const isStalling = (): boolean => stalls.fault !== undefined
  return { clock, events, stalls, queue: new HeavyWorkQueue({ ...deps, isStalling }, { cores: 1 }) }
}

test('a job that gives up leaves its place, and the next begins after a turn', async () => {
  const { queue } = createMachine()
  const boot = (name: string, signal?: AbortSignal) =>
    queue.turn({ kind: 'boot', name }, { ...(signal && { signal }) })
  const first = await boot('a')
  const stopped = new AbortController()
  const [second, third] = [boot('b', stopped.signal), boot('c')]
  stopped.abort(new Error('b was stopped'))
  await expect(second).rejects.toThrow('b was stopped')
  first[Symbol.dispose]()
  await expect(third).resolves.toBeDefined()
})

test('a scrub begins when the finding of repeated stalls has ended', async () => {
  const { clock, events, stalls, queue } = createMachine()
  for (let count = 0; count < 5; count++) {
    await clock.advance(3_000)
    stalls.record('the daemon', { cause: 'cpu', ms: 2_000, ...FIGURES, ...PRESSURE })
  }
  expect(stalls.fault).toMatchObject({
    name: 'machine-stalls',
    message: expect.stringContaining('CPU'),
  })
  const turn = queue.turn({ kind: 'upkeep', name: 'the scrub of data' }, {})
  await clock.advance(160_000)
  expect(events.at(-1)).toBe('heavy work waits')
  await clock.advance(10_000)
  await turn
  expect([events.at(-1), stalls.fault]).toEqual(['heavy work begins', undefined])
})
