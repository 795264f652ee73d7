import { expect, test } from 'vitest'
import { FirstTraffic, FLOWS_MAX, FRAMES_MAX } from '../../../src/core/network/first-traffic.ts'
import { segmentOf } from '../../segments.ts'

const OWN_PORT = 2_376
const incoming = (to: number, from = 9) => ['in', segmentOf({ from, to })] as const
const outgoing = (from: number, data: number, to = 9) =>
  ['out', segmentOf({ from, to, data })] as const

function milestonesOf(frames: readonly (readonly ['in' | 'out', Uint8Array])[]): string {
  const traffic = new FirstTraffic([OWN_PORT])
  return frames.flatMap(([direction, frame]) => traffic.examine(direction, frame)).join()
}

test.each([
  ['data for a client', 'asked,sent,answered', [incoming(80), outgoing(80, 1), outgoing(80, 1)]],
  ['a refusal', 'asked,sent', [incoming(80), outgoing(80, 0)]],
  ['data for the operator', 'sent', [incoming(OWN_PORT), outgoing(OWN_PORT, 1)]],
  ["the guest's own request", 'sent', [outgoing(999, 0), incoming(999), outgoing(999, 1)]],
])('%s reaches %s', (_, expected, frames) => {
  expect(milestonesOf(frames)).toBe(expected)
})

test.each([
  ['connections', FLOWS_MAX, (index: number) => incoming(OWN_PORT, 10_000 + index)],
  ['frames', FRAMES_MAX - 1, () => incoming(OWN_PORT)],
])('it ignores a client after too many %s', (_, limit, frameOf) => {
  const after = (length: number): string => {
    const others = Array.from({ length }, (_unused, index) => frameOf(index))
    return milestonesOf([...others, incoming(80), outgoing(80, 1)])
  }
  expect(after(limit - 1)).toContain('answered')
  expect(after(limit)).not.toContain('answered')
})
