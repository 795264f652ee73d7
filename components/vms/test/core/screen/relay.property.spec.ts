import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { PICTURE_SETTINGS } from '../../../src/core/screen/picture.ts'
import { type RelayEffect, ScreenRelay } from '../../../src/core/screen/relay.ts'
import { ENCODING } from '../../../src/core/screen/rfb.ts'
import { handshakeOf, KEY_DOWN, sent, SIZE, updateOf } from './messages.ts'

const bytesOf = (count: number) => fc.uint8Array({ minLength: count, maxLength: count })
const size = fc.record({ width: fc.integer({ min: 1, max: 4 }), height: fc.constantFrom(1, 2) })
const update = fc
  .tuple(size, fc.nat(31), fc.nat(3), bytesOf(32))
  .chain(([area, flags, n, data]) => {
    const pixels = (count: number): number[] => [...data.subarray(0, 4 * count)]
    const all = pixels(area.width * area.height)
    const parts = flags & 8 ? [n, ...data.subarray(0, n * (flags & 16 ? 6 : 2))] : []
    const tile =
      flags & 1 ? all : [...pixels((flags >> 1) & 1), ...pixels((flags >> 2) & 1), ...parts]
    return fc.constantFrom<{ bytes: Uint8Array; resized?: typeof area }>(
      { bytes: updateOf(area, ENCODING.raw, all) },
      { bytes: updateOf(area, ENCODING.hextile, [flags, ...tile]) },
      { bytes: updateOf(area, ENCODING.desktopSize), resized: area },
    )
  })
const step = fc.integer({ min: 1, max: 80 })

function start(): ScreenRelay {
  const relay = new ScreenRelay('box')
  relay.connected()
  relay.fromServer(handshakeOf(SIZE))
  relay.fromViewer(PICTURE_SETTINGS)
  return relay
}

function feed(bytes: Uint8Array, count: number, take: (part: Uint8Array) => RelayEffect[]) {
  return Array.from({ length: Math.ceil(bytes.length / count) }, (_, index) =>
    take(bytes.subarray(index * count, (index + 1) * count)),
  ).flat()
}

it('the viewer gets exactly the whole messages of servers that die at any byte', async () => {
  const server = fc.record({ size, updates: fc.array(update), diesAt: fc.nat(300), step })
  await fc.assert(
    fc.property(fc.array(server), (servers) => {
      const relay = start()
      let known = SIZE
      for (const one of servers) {
        const handshake = handshakeOf(one.size)
        const expected: Uint8Array[] = []
        let end = handshake.length
        if (end <= one.diesAt && JSON.stringify(known) !== JSON.stringify(one.size))
          expected.push(updateOf((known = one.size), ENCODING.desktopSize))
        for (const { bytes, resized } of one.updates) {
          if ((end += bytes.length) > one.diesAt) break
          expected.push(bytes)
          known = resized ?? known
        }
        relay.connected()
        const stream = Buffer.concat([handshake, ...one.updates.map(({ bytes }) => bytes)])
        const got = feed(stream.subarray(0, one.diesAt), one.step, (part) => relay.fromServer(part))
        expect(sent('to-viewer', got)).toEqual(expected)
      }
    }),
  )
})

it('servers that change at any byte get whole input', async () => {
  const pointer = bytesOf(5).map((rest) => Uint8Array.of(5, ...rest))
  const scanCode = bytesOf(10).map((rest) => Uint8Array.of(255, 0, ...rest))
  const inputs = fc.array(fc.oneof(fc.constant(KEY_DOWN), pointer, scanCode))
  await fc.assert(
    fc.property(inputs, step, (messages, count) => {
      const relay = start()
      const effects = feed(Buffer.concat(messages), count, (part) => {
        relay.connected()
        relay.fromServer(handshakeOf(SIZE))
        return relay.fromViewer(part)
      })
      expect(sent('to-server', effects)).toEqual(messages)
    }),
  )
})

it('any bytes are passed, awaited or refused with a reason', async () => {
  const noise = fc.array(fc.oneof(fc.constant(0), fc.nat(8), fc.nat(255)), { size: 'medium' })
  await fc.assert(
    fc.property(fc.constantFrom('fromServer', 'fromViewer'), noise, (side, bytes) => {
      try {
        start()[side](Uint8Array.from(bytes))
      } catch (error) {
        expect(String(error)).toMatch(/^RangeError: (the VNC|a message)/)
      }
    }),
    { numRuns: 1_000 },
  )
})
