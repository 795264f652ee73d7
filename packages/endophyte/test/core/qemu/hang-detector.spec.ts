import { expect, test } from 'vitest'
import {
  HangDetector,
  HUNG_SAMPLES,
  type QemuSample,
} from '../../../src/core/qemu/hang-detector.ts'

/** Builds a sample with one thread per letter of `states`, each having used `cpuTicks`. */
function sampleOf(states: string, { cpuTicks = 7, mayWaitForDisk = false } = {}): QemuSample {
  const lineOf = (state: string): string =>
    `41 (CPU 0) R (x) ${state} 1 41 41 0 -1 4194304 95 0 0 0 ${cpuTicks} 3 0 0 20 0 1 0 5`
  return { threads: [...states].map(lineOf), mayWaitForDisk }
}

function after(count: number, sample: (index: number) => QemuSample): HangDetector {
  const detector = new HangDetector()
  for (let index = 0; index < count; index++) detector.silent(sample(index))
  return detector
}

test.each([
  ['is stopped', sampleOf('TTT')],
  ['is stopped, whatever its disk does', sampleOf('TTS', { mayWaitForDisk: true })],
  ['is held by a debugger', sampleOf('ttt')],
  ['sleeps for ever', sampleOf('SSS')],
])('an unresponsive QEMU counts as hung if it %s', (_, sample) => {
  expect(after(HUNG_SAMPLES - 1, () => sample).isHung).toBe(false)
  const detector = after(HUNG_SAMPLES, () => sample)
  expect(detector.isHung).toBe(true)
  detector.answered()
  expect(detector.isHung).toBe(false)
})

test.each<[string, (index: number) => QemuSample]>([
  ['waits for a processor', () => sampleOf('SRS')],
  ['waits for swapped memory', () => sampleOf('DSS')],
  ['waits for its disk', () => sampleOf('SSS', { mayWaitForDisk: true })],
  ['runs between the samples', (index) => sampleOf('SSS', { cpuTicks: index >> 3 })],
  ['is stopped again and again', (index) => sampleOf('TTT', { cpuTicks: index })],
  ['cannot be looked at', () => sampleOf('')],
])('an unresponsive QEMU counts as slow, not hung, if it %s', (_, sample) => {
  for (let count = 1; count <= 5 * HUNG_SAMPLES; count++) {
    expect(after(count, sample).isHung).toBe(false)
  }
})
