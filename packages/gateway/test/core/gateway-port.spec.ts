import { expect, test } from 'vitest'
import { KEPT_BYTES_MAX, KEPT_FRAMES_MAX } from '../../src/constants.ts'
import { type FrameBatch, readBatch } from '../../src/core/frame-batch.ts'
import { GatewayPort, type HostMessage, ORIGINS_MAX } from '../../src/core/gateway-port.ts'
import { batch, marksIn, packet } from '../frames.ts'

/** A gateway port with a record of its effects. */
class Harness {
  readonly port = new GatewayPort(1)
  readonly seen: Uint8Array[] = []
  readonly told: string[] = []
  readonly given: Uint8Array[] = []

  step(input: Parameters<GatewayPort['step']>[0]): void {
    for (const effect of this.port.step(input)) {
      if (effect.type === 'pass') this.seen.push(effect.frames.bytes)
      else if (effect.message.type === 'arrived') this.given.push(effect.message.frames.bytes)
      else this.told.push(`${effect.host}: ${effect.message.type} ${effect.message.fencing}`)
    }
  }

  tell(message: HostMessage, host = 1): void {
    this.step({ type: 'told', host, message })
  }

  /** Activates a host with this fencing epoch, from its predecessor's first checkpoint. */
  activate(fencing: bigint, host = 1): void {
    const from = { fencing: fencing - 1n, counter: 1 }
    this.tell({ type: 'activate', fencing, from, received: 0 }, host)
  }

  send(fencing: bigint, frames: FrameBatch): void {
    this.tell({ type: 'sent', fencing, checkpoint: 1, frames })
  }

  release(fencing: bigint, received = 0): void {
    this.tell({ type: 'release', fencing, checkpoint: 1, received })
  }
}

const marked = (...marks: readonly number[]): FrameBatch =>
  readBatch(batch(...marks.map((mark) => packet({ mark }))))
const many = (count: number, bytes: number): FrameBatch =>
  readBatch(batch(...Array.from({ length: count }, () => new Uint8Array(bytes))))

test('only the newest host is accepted, and only over its latest connection', () => {
  const harness = new Harness()
  harness.activate(5n, 1)
  harness.activate(6n, 2)
  harness.send(5n, marked(1))
  harness.activate(5n, 3)
  harness.activate(6n, 4) // This is the same host on another connection.
  harness.tell({ type: 'sent', fencing: 6n, checkpoint: 1, frames: marked(2) }, 2)
  harness.tell({ type: 'open', fencing: 6n }, 4)
  expect(harness.told).toEqual([
    '1: activated 5',
    '2: activated 6',
    '1: fenced 6',
    '3: fenced 6',
    '4: activated 6',
  ])
  expect(harness.seen).toEqual([])
})

test('a cold boot discards the inbound and outbound frames of the previous run', () => {
  const harness = new Harness()
  harness.activate(2n)
  harness.send(2n, marked(1))
  harness.step({ type: 'arrived', frames: marked(2) })
  harness.given.length = 0
  harness.tell({ type: 'activate', fencing: 3n, received: 0 })
  harness.tell({ type: 'open', fencing: 3n })
  expect({ seen: harness.seen, given: harness.given }).toEqual({ seen: [], given: [] })
  expect(harness.port.stats).toMatchObject({ undone: 1, keptFrames: 0 })
})

test.each([
  ['frames', many(KEPT_FRAMES_MAX, 14)],
  ['bytes', many(KEPT_BYTES_MAX / 4_096, 4_092)],
])('buffers the maximum of %s until release, and drops the next frame', (_, full) => {
  const harness = new Harness()
  harness.activate(2n)
  harness.send(2n, full)
  harness.send(2n, marked(1))
  expect(harness.port.stats).toMatchObject({ heldFrames: full.count, overflowed: 1 })
  harness.release(2n)
  harness.send(2n, marked(2))
  harness.release(2n)
  expect(harness.seen[0]).toBe(full.bytes) // The bytes were not copied.
  expect(marksIn(harness.seen.slice(1))).toEqual([2])
})

test('the newest inbound frames for a guest are kept', () => {
  const harness = new Harness()
  harness.step({ type: 'arrived', frames: marked(1) })
  harness.step({ type: 'arrived', frames: many(KEPT_FRAMES_MAX - 1, 14) })
  expect(harness.port.stats).toMatchObject({ keptFrames: KEPT_FRAMES_MAX, forgotten: 0 })
  harness.step({ type: 'arrived', frames: marked(2) })
  expect(harness.port.stats).toMatchObject({ keptFrames: KEPT_FRAMES_MAX, forgotten: 1 })
  harness.activate(2n)
  expect(harness.given).toHaveLength(2)
  expect(marksIn(harness.given.slice(1))).toEqual([2])
})

test('after a takeover, frames not in a checkpoint are replayed before new ones', () => {
  const harness = new Harness()
  harness.activate(2n, 1)
  harness.step({ type: 'arrived', frames: marked(1) })
  harness.step({ type: 'arrived', frames: marked(2, 3) })
  harness.release(2n, 1)
  harness.step({ type: 'gone', host: 1 })
  harness.step({ type: 'arrived', frames: marked(4) })
  expect(marksIn(harness.given.splice(0))).toEqual([1, 2, 3])
  harness.activate(3n, 2)
  harness.step({ type: 'arrived', frames: marked(5) })
  expect(marksIn(harness.given)).toEqual([2, 3, 4, 5])
  expect(harness.port.stats).toMatchObject({ repeated: 2 })
})

test.each([
  [ORIGINS_MAX, [1]],
  [ORIGINS_MAX + 1, []],
])('after %i consecutive takeovers without a release, the output is %j', (takeovers, expected) => {
  const harness = new Harness()
  harness.tell({ type: 'activate', fencing: 1n, received: 0 })
  harness.send(1n, marked(1))
  for (let count = 0; count < takeovers; count++) harness.activate(BigInt(count) + 2n)
  harness.release(BigInt(takeovers) + 1n)
  expect(marksIn(harness.seen)).toEqual(expected)
})

test('a deposed host is counted if it releases what its successor lacks', () => {
  const harness = new Harness()
  harness.activate(5n, 1)
  harness.activate(6n, 2)
  harness.send(5n, marked(1))
  harness.release(5n)
  expect(harness.port.stats.contradictions).toBe(0)
  harness.tell({ type: 'release', fencing: 5n, checkpoint: 2, received: 0 })
  harness.tell({ type: 'open', fencing: 5n })
  expect(harness.port.stats).toMatchObject({ contradictions: 2, passed: 0 })
})
