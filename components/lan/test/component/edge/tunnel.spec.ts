import { duplexPair } from 'node:stream'
import { setImmediate } from 'node:timers/promises'
import type { Clock } from '@mycelium/interface'
import { expect, it, vi } from 'vitest'
import {
  CONTROL_LIMIT,
  MESSAGE_BYTES_MAX,
  SILENT_HEARTBEATS_MAX,
  Tunnel,
} from '../../../src/component/edge/tunnel.ts'
import { fromEdge } from '../../../src/component/edge/wire.ts'
import { WINDOW_BYTES_MIN } from '../../../src/core/send-window.ts'

const STATUS = { address: '203.0.113.7', mtu: 1_500, served: [443], isRelaying: true }

function setUp() {
  const timers: (() => void)[] = []
  const schedule: Clock['schedule'] = (_, run) => (timers.push(run), () => {})
  const clock: Clock = { now: () => 0, unixMs: () => 0, schedule }
  const received: unknown[] = []
  const deps = {
    ...{ clock, schema: fromEdge, tick: () => {} },
    control: (message: object) => received.push(message),
    frames: (frames: Iterable<Uint8Array>) =>
      received.push(...[...frames].map((one) => one.length)),
  }
  const [near, far] = duplexPair()
  return { tunnel: new Tunnel(deps, near), deps, far, received, timers }
}

function message(type: number, body: string | Uint8Array): Buffer {
  const { length } = Buffer.from(body)
  return Buffer.concat([Uint8Array.of(type, length >> 16, length >> 8, length), Buffer.from(body)])
}

it('drops frames beyond its window, and has room again after an acknowledgment', async () => {
  const { deps, far, received } = setUp()
  const sender = new Tunnel(deps, far)
  const frames = Array.from({ length: 1_000 }, () => new Uint8Array(1_020))
  sender.send(frames)
  sender.tell({ status: STATUS })
  await vi.waitUntil(() => typeof received.at(-1) === 'object')
  expect(received.splice(0)).toEqual([
    ...Array(WINDOW_BYTES_MIN / 1_024).fill(1_020),
    { status: STATUS },
  ])
  await setImmediate()
  sender.send(frames.slice(0, 1))
  await vi.waitUntil(() => received.length === 1)
})

it('reads messages that arrive byte by byte, and skips an unknown type', async () => {
  const { far, received } = setUp()
  const bytes = Buffer.concat([message(9, 'later'), message(2, JSON.stringify({ status: STATUS }))])
  far.resume()
  for (const byte of bytes) far.write(Uint8Array.of(byte))
  await vi.waitUntil(() => received.length > 0)
  expect(received).toEqual([{ status: STATUS }])
})

it.for([
  ['too long a message', message(2, new Uint8Array(MESSAGE_BYTES_MAX + 1)).subarray(0, 4), /bytes/],
  ['no JSON', message(2, '\u001b[2J'), /^a control message is malformed$/],
  [
    'another port',
    message(2, JSON.stringify({ status: { ...STATUS, served: [22] } })),
    /malformed/,
  ],
  ['a truncated frame', message(1, Uint8Array.of(0, 0, 0, 20, 1)), /truncated/],
  ['a false acknowledgment', message(3, Uint8Array.of(0, 0, 0, 0, 0, 1)), /was not sent/],
] as const)('closes the connection of a peer that sends %s', async ([, bytes, why]) => {
  const { tunnel, far, received } = setUp()
  far.on('error', () => {}).write(bytes)
  expect((await tunnel.ended).message).toMatch(why)
  expect(received).toEqual([])
})

it('closes a silent connection', async () => {
  const { tunnel, far, timers } = setUp()
  far.on('error', () => {})
  for (let beat = 0; beat <= SILENT_HEARTBEATS_MAX; beat++) timers.shift()?.()
  expect((await tunnel.ended).message).toMatch(/silent/)
})

it('closes the connection of a peer that exceeds the budget of control messages', async () => {
  const { tunnel, far, received } = setUp()
  const [large, count] = [message(2, '{}'.padEnd(MESSAGE_BYTES_MAX)), 4]
  expect(count * MESSAGE_BYTES_MAX).toBe(CONTROL_LIMIT.burstBytes)
  far.on('error', () => {}).resume()
  far.end(Buffer.concat(Array<Buffer>(count).fill(large)))
  expect((await tunnel.ended).message).toMatch(/too many control messages/)
  expect(received).toHaveLength(count - 1)
})
