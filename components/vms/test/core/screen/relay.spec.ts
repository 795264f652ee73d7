import { expect, it } from 'vitest'
import { PICTURE_FORMAT } from '../../../src/core/screen/picture.ts'
import { ScreenRelay } from '../../../src/core/screen/relay.ts'
import * as rfb from '../../../src/core/screen/rfb.ts'
import { handshakeOf, KEY_DOWN, sent, SIZE, updateOf } from './messages.ts'

const [TIGHT, ZRLE] = [7, 16]
const { raw, hextile, desktopSize } = rfb.ENCODING
const LARGE = { width: 1_280, height: 800 }

function start(encodings = [TIGHT, ZRLE, hextile, hextile, desktopSize]): ScreenRelay {
  const relay = new ScreenRelay('box')
  relay.connected()
  relay.fromServer(handshakeOf(SIZE))
  relay.fromViewer(Uint8Array.of(...rfb.encodeEncodings(encodings), ...rfb.encodeRequest(SIZE)))
  return relay
}

it('tells a new server the stateless settings, and the viewer the new size', () => {
  const relay = start()
  relay.connected()
  expect(relay.fromViewer(KEY_DOWN)).toEqual([])
  const effects = relay.fromServer(handshakeOf(LARGE))
  expect(sent('to-viewer', effects)).toEqual([updateOf(LARGE, desktopSize)])
  expect(sent('to-server', effects)).toEqual([
    rfb.encodeFormat(PICTURE_FORMAT),
    rfb.encodeEncodings([hextile, desktopSize]),
    rfb.encodeRequest(LARGE),
  ])
})

it('ends the session of a viewer that cannot change its size', () => {
  const relay = start([raw])
  relay.connected()
  expect(() => relay.fromServer(handshakeOf(LARGE))).toThrow('change of resolution')
})

it('changes the pixel format on a new connection', () => {
  const relay = start()
  const format = rfb.encodeFormat(PICTURE_FORMAT.with(0, 8))
  expect(relay.fromViewer(format)).toEqual([{ type: 'reconnect' }])
  expect(relay.fromServer(updateOf({ width: 1, height: 1 }, raw, [1, 2, 3, 4]))).toEqual([])
  relay.connected()
  expect(sent('to-server', relay.fromServer(handshakeOf(SIZE)))).toContainEqual(format)
  const tiles = updateOf({ width: 17, height: 2 }, hextile, [26, 9, 1, 9, 0, 0, 1, 9, 9])
  for (const message of [tiles, Uint8Array.of(1, 0, 0, 0, 0, 1, 9, 9, 9, 9, 9, 9)])
    expect(sent('to-viewer', relay.fromServer(message))).toEqual([message])
})

it('skips a clipboard of any size', () => {
  const text = Buffer.alloc(2 * rfb.VIEWER_BYTES_MAX + 1)
  const bytes = Buffer.concat([Uint8Array.of(6, 0, 0, 0, ...rfb.u32(text.length)), text, KEY_DOWN])
  expect(sent('to-server', start().fromViewer(bytes))).toEqual([KEY_DOWN])
})

it('refuses what it does not know, and an update past the limit', () => {
  expect(() => start().fromViewer(Uint8Array.of(99))).toThrow('message 99')
  expect(() => start().fromServer(updateOf(SIZE, ZRLE))).toThrow('encoding 16')
  const fitting = { width: 24_892, height: 337 }
  expect(16 + 4 * fitting.width * fitting.height).toBe(rfb.SERVER_BYTES_MAX)
  expect(start().fromServer(updateOf(fitting, raw))).toEqual([])
  expect(() => start().fromServer(updateOf({ ...fitting, width: 24_893 }, raw))).toThrow('at most')
})
