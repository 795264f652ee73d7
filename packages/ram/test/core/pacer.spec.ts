import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { createPacer, type Pacer, type PacerInit, type PacerInput } from '../../src/core/pacer.ts'

const MEBIBYTE = 2 ** 20

describe('a pacer', () => {
  it('throttles according to the buffer, threshold and curve of the profile', () => {
    const pacer = createPacer({ bufferBytes: 100 * MEBIBYTE })
    const at = (mebibytes: number, now: number) =>
      pacer.step({ type: 'backlog', bytes: mebibytes * MEBIBYTE }, now)
    expect(at(85, 0)).toMatchObject({ level: 0.85, profile: 'medium', state: 'normal' })
    expect(at(85, 0).intensity).toBeCloseTo(0.9 / 4, 12)
    pacer.step({ type: 'round-trip', ms: 1 }, 0)
    expect(at(40, 0)).toMatchObject({ level: 0.8, profile: 'low' })
    expect(at(40, 0).intensity).toBeCloseTo(0.45, 12)
    pacer.step({ type: 'round-trip', ms: 150 }, 10)
    expect(pacer.step({ type: 'round-trip', ms: 150 }, 2_010)).toMatchObject({ profile: 'high' })
    expect(at(270, 0).level).toBeCloseTo(0.9, 12)
    expect(at(270, 0).intensity).toBeCloseTo(0.9 / 8, 12)
  })

  it('lets explicit settings override the profile', () => {
    const curve = { type: 'linear' } as const
    const given = { threshold: 0.5, max: 1, curve }
    const pacer = createPacer({ throttle: given, emergencyPause: false, intervalMs: 70 })
    pacer.step({ type: 'round-trip', ms: 1 }, 0)
    const half = pacer.step({ type: 'backlog', bytes: 384 * MEBIBYTE }, 0)
    expect(half).toMatchObject({ level: 0.75, intensity: 0.5, intervalMs: 70 })
    const full = pacer.step({ type: 'backlog', bytes: 512 * MEBIBYTE }, 0)
    expect(full).toMatchObject({ level: 1, intensity: 1, state: 'degraded' })
  })

  it('checkpoints at once while the writer is paused, and resumes it when there is room', () => {
    const pacer = createPacer({ bufferBytes: 100, intervalMs: 1_000 })
    pacer.step({ type: 'checkpoint', startedAt: 500, pauseMs: 2 }, 502)
    expect(pacer.step({ type: 'backlog', bytes: 100 }, 600).state).toBe('paused')
    expect(pacer.checkpointAt(false)).toBe(502)
    expect(pacer.step({ type: 'backlog', bytes: 81 }, 700).state).toBe('paused')
    expect(pacer.step({ type: 'backlog', bytes: 80 }, 800).state).toBe('normal')
    expect(pacer.checkpointAt(false)).toBe(1_500)
  })

  it.each<[string, PacerInit]>([
    ['bufferBytes must be more than 0, got 0', { bufferBytes: 0 }],
    ['intervalMs must be more than 0, got -1', { intervalMs: -1 }],
    ['outputIntervalMs must be more than 0, got Infinity', { outputIntervalMs: Infinity }],
    ['throttle.max must be 0 to 1, got 2', { throttle: { max: 2 } }],
  ])('refuses: %s', (message, init) => {
    expect(() => createPacer(init)).toThrow(new RangeError(message))
  })
})

/** Simulates a writer and a link, with speeds in bytes per step and one checkpoint in flight. */
function run(pacer: Pacer, { writes, takes }: { writes: number; takes: number }, steps: number) {
  let [sent, waiting, written, most] = [0, 0, 0, 0]
  for (let now = 0; now < steps; now++) {
    const { intensity, state } = pacer.pacing
    const writing = state === 'paused' ? 0 : writes * (1 - intensity)
    written += writing
    waiting += writing
    sent = Math.max(0, sent - takes)
    if (sent === 0) [sent, waiting] = [waiting, 0] // The next checkpoint is taken.
    most = Math.max(most, sent + waiting)
    pacer.step({ type: 'backlog', bytes: sent + waiting }, now)
  }
  return { most, written }
}

it("a writer's backlog never exceeds the buffer plus one step, and it is not starved", async () => {
  const speed = fc.integer({ min: 1, max: 1_000 })
  const throttle = fc.constantFrom<PacerInit>(
    {},
    { throttle: { threshold: 1 } },
    { throttle: { threshold: 0, max: 0.5, curve: { type: 'linear' } } },
  )
  await fc.assert(
    fc.property(speed, speed, throttle, (writes, takes, init) => {
      const bufferBytes = 5_000
      const steps = 2_000
      const { most, written } = run(createPacer({ ...init, bufferBytes }), { writes, takes }, steps)
      expect(most).toBeLessThanOrEqual(bufferBytes + writes)
      // Expect at least a third of the best possible throughput.
      expect(written).toBeGreaterThan((steps * Math.min(writes, takes)) / 3)
    }),
  )
})

describe('the next checkpoint', () => {
  const after = (pauseMs: number, init: PacerInit = { intervalMs: 100 }) => {
    const pacer = createPacer(init)
    pacer.step({ type: 'checkpoint', startedAt: 1_000, pauseMs }, 1_000 + pauseMs)
    return pacer
  }

  it('is due at once if it is the first', () => {
    expect(createPacer().checkpointAt(false)).toBe(-Infinity)
  })

  it.each([
    [1, 1_006, '5 ms of work after the last'],
    [4, 1_012, 'twice the pause after it'],
  ])('after a pause of %d ms is due at %d while output waits: %s', (pauseMs, at) => {
    expect(after(pauseMs).checkpointAt(true)).toBe(at)
    expect(after(pauseMs).checkpointAt(false)).toBe(1_100)
  })

  it('is due after the interval, or after 8 times the pause if that is longer', () => {
    expect(after(3, {}).checkpointAt(false)).toBe(1_025)
    expect(after(20, {}).checkpointAt(false)).toBe(1_160)
    expect(after(20).checkpointAt(false)).toBe(1_160)
  })

  it('adapts to typical pause times, and ignores single outliers', () => {
    const pacer = after(2, { intervalMs: 5 })
    const intervalMs = (pauseMs: number): number =>
      pacer.step({ type: 'checkpoint', startedAt: 2_000, pauseMs }, 2_000).intervalMs
    expect([2, 50, 3, 50, 50, 50, 50].map(intervalMs)).toEqual([16, 16, 16, 24, 24, 400, 400])
  })

  it('is not brought forward by output if outputIntervalMs equals the interval', () => {
    const fixed = { intervalMs: 100, outputIntervalMs: 100 }
    expect(after(3, fixed).checkpointAt(true)).toBe(1_100)
  })

  it('leaves the writer most of its time, and pending output never delays it', async () => {
    const milliseconds = fc.double({ min: 0.1, max: 500, noNaN: true })
    const input: fc.Arbitrary<PacerInput> = fc.oneof(
      fc.record({
        type: fc.constant('checkpoint' as const),
        startedAt: fc.integer({ min: 0, max: 10_000 }),
        pauseMs: milliseconds,
      }),
      fc.record({ type: fc.constant('round-trip' as const), ms: milliseconds }),
    )
    await fc.assert(
      fc.property(fc.array(input, { minLength: 1 }), (inputs) => {
        const pacer = createPacer()
        const pauses: number[] = []
        let [startedAt, endedAt] = [-Infinity, -Infinity]
        for (const [now, one] of inputs.entries()) {
          pacer.step(one, now * 1_000)
          if (one.type !== 'checkpoint') continue
          pauses.push(one.pauseMs)
          startedAt = one.startedAt
          endedAt = startedAt + one.pauseMs
        }
        if (pauses.length === 0) return
        // Apart from rounding, the measured pause lies between the shortest and the longest.
        const least = Math.min(...pauses) * (1 - 1e-9)
        expect(pacer.checkpointAt(false) - startedAt).toBeGreaterThanOrEqual(8 * least - 1e-6)
        expect(pacer.checkpointAt(true)).toBeLessThanOrEqual(pacer.checkpointAt(false))
        if (pacer.checkpointAt(true) === pacer.checkpointAt(false)) return
        expect(pacer.checkpointAt(true) - endedAt).toBeGreaterThanOrEqual(5 - 1e-6)
        expect(pacer.checkpointAt(true) - endedAt).toBeGreaterThanOrEqual(2 * least - 1e-6)
      }),
    )
  })
})

it.each([
  [10, 70],
  [50, 200],
  [300, 600],
])('after a pause of %i ms, outputIntervalMsMax lets output wait %i ms', (pauseMs, restMs) => {
  const pacer = createPacer({ outputPausesMin: 8, outputIntervalMsMax: 200 })
  pacer.step({ type: 'checkpoint', startedAt: 0, pauseMs }, pauseMs)
  expect(pacer.checkpointAt(true)).toBe(pauseMs + restMs)
})
