import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { FrameQueue, QUEUED_BYTES_MAX } from '../../../src/core/network/frame-queue.ts'
import { takeFrames } from '../../../src/core/network/frame-stream.ts'
import { segmentOf } from '../../segments.ts'

/** Returns the source port and the first data byte of each frame. */
function labelsOf(runs: readonly Uint8Array[]): (readonly [number, number])[] {
  const frames = Buffer.concat(runs)
  const labels: (readonly [number, number])[] = []
  takeFrames(frames, (at) => labels.push([frames.readUInt16BE(at + 34), frames[at + 54]!]) > 0)
  return labels
}

test('every frame is delivered once, in the order of its connection', async () => {
  const step = fc.record({ ports: fc.array(fc.nat(3)), room: fc.constantFrom(-1, 1, 5_000) })
  await fc.assert(
    fc.property(fc.array(fc.tuple(step, fc.boolean()), { maxLength: 20 }), (steps) => {
      const queue = new FrameQueue()
      const [sent, delivered]: [Uint8Array[], Uint8Array[]] = [[], []]
      for (const [{ ports, room }, isCaptured] of steps) {
        const frames = ports.map((from, index) =>
          segmentOf({ from, data: Buffer.alloc(1_400, sent.length + index) }),
        )
        sent.push(...frames)
        delivered.push(...queue.push(Buffer.concat(frames), room))
        if (isCaptured) delivered.push(...queue.release(room))
      }
      delivered.push(...queue.release(Infinity))
      const byPort = (runs: Uint8Array[]) => Map.groupBy(labelsOf(runs), ([port]) => port)
      expect(byPort(delivered)).toEqual(byPort(sent))
    }),
  )
})

test('connections share the room, and what exceeds the queue is dropped', () => {
  const queue = new FrameQueue()
  const frames = [1, 2].map((from) => segmentOf({ from, data: 1_400 }))
  for (let count = 0; count < 2_000; count++) queue.push(Buffer.concat(frames), 0)
  const ports = labelsOf(queue.release(10 * frames[0]!.length)).map(([port]) => port)
  expect(ports).toEqual([1, 1, 1, 1, 1, 2, 2, 2, 2, 2])
  expect(Buffer.concat(queue.release(Infinity)).length).toBeLessThan(QUEUED_BYTES_MAX)
  expect(queue.isEmpty).toBe(true)
})
