import { createWorld } from '@mycelium/simulator'
import { expect, test } from 'vitest'
import { PROBE_MS, ProbeDetector } from '../../src/core/probe-detector.ts'
import { ProbeLosses } from '../../src/core/probe-losses.ts'

const INIT = { quietMs: 120, probes: 4 }

/** A silent peer behind a path that answers each probe after a delay, or never. */
class Path {
  readonly losses = new ProbeLosses()
  detector = new ProbeDetector({ ...INIT, losses: this.losses })
  now = 0
  probes = 0
  delayMs: () => number | undefined = () => 0
  #answers: { sentAt: number; at: number }[] = []

  /** Returns when the machine was first found down, if that happens within `ms`. */
  run(ms: number): number | undefined {
    const until = this.now + ms
    for (;;) {
      const due = Math.min(this.detector.nextDeadline(), ...this.#answers.map(({ at }) => at))
      this.now = Math.max(this.now, Math.min(due, until))
      if (due > until) return undefined
      const arrived = this.#answers.filter(({ at }) => at <= this.now)
      this.#answers = this.#answers.filter(({ at }) => at > this.now)
      for (const { sentAt } of arrived) this.detector.answered(sentAt, this.now)
      const wasDown = this.detector.isDown
      if (this.detector.tick(this.now)) this.#send()
      if (this.detector.isDown && !wasDown) return this.now
    }
  }

  /** Cuts the path right after a message, and returns the time until that is detected. */
  cut(): number {
    const cutAt = this.now
    this.detector.heard(cutAt)
    this.#answers = []
    this.delayMs = () => undefined
    return (this.run(60_000) ?? Infinity) - cutAt
  }

  #send(): void {
    this.probes++
    const delayMs = this.delayMs()
    if (delayMs !== undefined) this.#answers.push({ sentAt: this.now, at: this.now + delayMs })
  }
}

test('a silent process whose kernel answers is not down, and a dead machine is', () => {
  const path = new Path()
  expect(path.run(60_000)).toBeUndefined()
  expect(path.cut()).toBe(INIT.quietMs + INIT.probes * PROBE_MS)
  path.delayMs = () => 0
  path.run(300)
  expect(path.detector.isDown).toBe(false)
})

test('a path that never answered a probe is not judged', () => {
  const path = new Path()
  expect(path.cut()).toBe(Infinity)
})

test('a peer that sends messages is probed only to measure the round trip', () => {
  const path = new Path()
  for (let beat = 0; beat < 600; beat++) {
    path.run(100)
    path.detector.heard(path.now)
  }
  expect(path.probes).toBeLessThanOrEqual(7)
})

test('a distant machine gets four round trips more', () => {
  const path = new Path()
  path.delayMs = () => 300
  expect(path.run(60_000)).toBeUndefined()
  expect(path.cut()).toBe(INIT.quietMs + INIT.probes * PROBE_MS + 4 * 300)
})

test('a pause of this process costs one probe, however long it is', () => {
  const path = new Path()
  path.run(1_000)
  path.delayMs = () => undefined
  path.now += 60_000
  expect(path.run(PROBE_MS)).toBeUndefined()
})

test('lost probes make rounds longer for a while, so that a lossy path raises no alarm', () => {
  const { random } = createWorld({ seed: 1 })
  const path = new Path()
  // 5 % of the packets are lost in each direction, and the process is silent for an hour.
  path.delayMs = () => (random.below(10) === 0 ? undefined : 1)
  expect(path.run(3_600_000)).toBeUndefined()
  path.delayMs = () => 0
  path.run(600_000)
  expect(path.cut()).toBe(INIT.quietMs + INIT.probes * PROBE_MS)
})

test.each([
  { awayMs: 500, extraProbes: 8 },
  { awayMs: 5_000, extraProbes: 0 },
])('a return after $awayMs ms adds $extraProbes probes to the next watch', (one) => {
  const path = new Path()
  path.run(1_000)
  path.cut()
  path.run(one.awayMs)
  path.detector = new ProbeDetector({ ...INIT, losses: path.losses })
  path.delayMs = () => 0
  path.run(1_000)
  expect(path.cut()).toBe(INIT.quietMs + (INIT.probes + one.extraProbes) * PROBE_MS)
})

test('a machine that is heard elsewhere is not probed, and is found down as soon', () => {
  const path = new Path()
  path.detector.isHeardElsewhere = true
  expect(path.run(60_000)).toBeUndefined()
  expect(path.probes).toBeLessThanOrEqual(7)
  path.run(1_000)
  const cutAt = path.now
  path.delayMs = () => undefined
  path.run(INIT.quietMs)
  path.detector.isHeardElsewhere = false
  expect(path.run(60_000)).toBe(cutAt + INIT.quietMs + INIT.probes * PROBE_MS)
})

test('a machine that is no longer heard elsewhere is not down while its kernel answers', () => {
  const path = new Path()
  for (const isHeard of [true, false, true, false]) {
    path.detector.isHeardElsewhere = isHeard
    expect(path.run(60_000)).toBeUndefined()
  }
})

test('a path that stays lossy raises no alarm when its worst loss is forgotten', () => {
  const { random } = createWorld({ seed: 1 })
  const path = new Path()
  // An active host drops its standby after three probes.
  path.detector = new ProbeDetector({ ...INIT, probes: 3, losses: path.losses })
  path.delayMs = () => (random.below(10) === 0 ? undefined : 1)
  expect(path.run(10 * 3_600_000)).toBeUndefined()
})
