import { expect, test } from 'vitest'
import { isBootOverdue } from '../../../src/core/probe/boot-limit.ts'

test.each([
  ['has run for almost 8 s', 8_100, 7_999, 0, false],
  ['has run for 8 s', 8_100, 8_000, 0, true],
  ['has mostly waited for a CPU', 30_100, 30_000, 25_000, false],
  ['was started late by a slow QEMU', 20_000, 1_000, 0, false],
  ['has waited for a CPU for a minute', 60_000, 59_000, 58_000, true],
  ['never ran in a minute', 60_000, 0, 0, true],
])('boot timeout for a guest that %s', (_, elapsedMs, runningMs, runQueueMs, isOverdue) => {
  expect(isBootOverdue({ elapsedMs, runningMs, runQueueMs })).toBe(isOverdue)
})
