/** The messages of RFB, the protocol of VNC (RFC 6143). All numbers are big-endian. */
import type { Grammar } from './message-reader.ts'

/** QEMU's largest screen has 2,560 by 2,048 pixels, which take 20 MiB. */
export const SERVER_BYTES_MAX: number = 32 * 2 ** 20
/** The longest list of encodings takes 256 KiB. */
export const VIEWER_BYTES_MAX: number = 2 ** 19

export const VERSION: Uint8Array = new TextEncoder().encode('RFB 003.008\n')
export const SECURITY = { none: 1, password: 2 } as const
/** A client's whole handshake with a server that has no password. It asks for a shared session. */
export const CLIENT_HANDSHAKE: Uint8Array = Uint8Array.of(...VERSION, SECURITY.none, 1)

/** The encodings that keep no state between messages. `scanCodes` is QEMU's extended key event. */
export const ENCODING = { raw: 0, hextile: 5, desktopSize: -223, scanCodes: -258 } as const

const FROM_VIEWER = { format: 0, encodings: 2, request: 3, key: 4, pointer: 5, text: 6, qemu: 255 }
const FROM_SERVER = { update: 0, colours: 1, bell: 2 }
const TILE = { side: 16, raw: 1, background: 2, foreground: 4, parts: 8, coloured: 16 }

export interface Size {
  readonly width: number
  readonly height: number
}

export interface Rectangle extends Size {
  readonly x: number
  readonly y: number
  readonly encoding: number
  /** Where its data starts in the message. */
  readonly offset: number
}

/** The 13 bytes of a pixel format, without its padding. The first is the bits per pixel. */
export type PixelFormat = readonly number[]

export type ServerMessage =
  | { readonly type: 'init'; readonly size: Size; readonly format: PixelFormat }
  | { readonly type: 'update'; readonly rectangles: readonly Rectangle[] }
  | { readonly type: 'other' }

export type ViewerMessage =
  | { readonly type: 'format'; readonly format: PixelFormat }
  | { readonly type: 'encodings'; readonly encodings: readonly number[] }
  /** The header of a clipboard's text, which follows it. */
  | { readonly type: 'text'; readonly length: number }
  | { readonly type: 'request' | 'input' }

const u16 = (value: number): number[] => [(value >> 8) & 255, value & 255]
export const u32 = (value: number): number[] => [...u16(value >> 16), ...u16(value)]
const areaOf = ({ width, height }: Size): number[] => [...u32(0), ...u16(width), ...u16(height)]

export function encodeFormat(format: PixelFormat): Uint8Array {
  return Uint8Array.of(FROM_VIEWER.format, 0, 0, 0, ...format, 0, 0, 0)
}

export function encodeEncodings(list: readonly number[]): Uint8Array {
  return Uint8Array.of(FROM_VIEWER.encodings, 0, ...u16(list.length), ...list.flatMap(u32))
}

/** Encodes a request for the whole screen, whether it has changed or not. */
export function encodeRequest(size: Size): Uint8Array {
  return Uint8Array.of(FROM_VIEWER.request, 0, ...areaOf(size))
}

export function encodeResize(size: Size): Uint8Array {
  return Uint8Array.of(FROM_SERVER.update, 0, 0, 1, ...areaOf(size), ...u32(ENCODING.desktopSize))
}

export function encodeInit({ width, height }: Size, format: PixelFormat, name: string): Uint8Array {
  return Uint8Array.of(...u16(width), ...u16(height), ...format, 0, 0, 0, ...encodeText(name))
}

export function encodeText(text: string): Uint8Array {
  const bytes = new TextEncoder().encode(text)
  return Uint8Array.of(...u32(bytes.length), ...bytes)
}

/** Reads the server's answer to {@link CLIENT_HANDSHAKE}. */
export function* readHandshake(): Grammar<ServerMessage> {
  yield VERSION.length
  yield (yield 1).getUint8(0)
  if ((yield 4).getUint32(0) !== 0) throw new RangeError('the VNC server has refused the viewer')
  const size = yield* readSize()
  const format = yield* readFormat()
  yield (yield 4).getUint32(0)
  return { type: 'init', size, format }
}

export function* readServerMessage([bits = 0]: PixelFormat): Grammar<ServerMessage> {
  const type = (yield 1).getUint8(0)
  if (type === FROM_SERVER.update) {
    const rectangles: Rectangle[] = []
    for (const count = (yield 3).getUint16(1); rectangles.length < count;)
      rectangles.push(yield* readRectangle(bits / 8))
    return { type: 'update', rectangles }
  }
  if (type === FROM_SERVER.colours) yield 6 * (yield 5).getUint16(3)
  else if (type !== FROM_SERVER.bell) throw unknown('message', type)
  return { type: 'other' }
}

export function* readViewerMessage(): Grammar<ViewerMessage> {
  const type = (yield 1).getUint8(0)
  switch (type) {
    case FROM_VIEWER.format:
      yield 3
      return { type: 'format', format: yield* readFormat() }
    case FROM_VIEWER.encodings: {
      const length = (yield 3).getUint16(1)
      const list = yield 4 * length
      const encodings = Array.from({ length }, (_, index) => list.getInt32(4 * index))
      return { type: 'encodings', encodings }
    }
    case FROM_VIEWER.request:
      yield 9
      return { type: 'request' }
    case FROM_VIEWER.key:
    case FROM_VIEWER.pointer:
      yield type === FROM_VIEWER.key ? 7 : 5
      return { type: 'input' }
    case FROM_VIEWER.text:
      return { type: 'text', length: (yield 7).getUint32(3) }
    case FROM_VIEWER.qemu:
      if ((yield 11).getUint8(0) === 0) return { type: 'input' }
  }
  throw unknown('message', type)
}

function* readSize(): Grammar<Size> {
  const view = yield 4
  return { width: view.getUint16(0), height: view.getUint16(2) }
}

function* readFormat(): Grammar<PixelFormat> {
  const view = yield 16
  if (![8, 16, 32].includes(view.getUint8(0))) throw unknown('pixel size', view.getUint8(0))
  return Array.from({ length: 13 }, (_, at) => view.getUint8(at))
}

function* readRectangle(pixelBytes: number): Grammar<Rectangle> {
  const { width: x, height: y } = yield* readSize()
  const { width, height } = yield* readSize()
  const view = yield 4
  const [encoding, offset] = [view.getInt32(0), view.byteOffset + 4]
  if (encoding === ENCODING.raw) yield width * height * pixelBytes
  else if (encoding === ENCODING.hextile) {
    for (let rows = height; rows > 0; rows -= TILE.side) {
      for (let columns = width; columns > 0; columns -= TILE.side) {
        const pixels = Math.min(rows, TILE.side) * Math.min(columns, TILE.side)
        yield* readTile({ pixels, pixelBytes })
      }
    }
  } else if (!isStateless(encoding)) throw unknown('encoding', encoding)
  return { x, y, width, height, encoding, offset }
}

function* readTile({ pixels, pixelBytes }: Record<'pixels' | 'pixelBytes', number>): Grammar<void> {
  const flags = (yield 1).getUint8(0)
  if (flags & TILE.raw) return void (yield pixels * pixelBytes)
  if (flags & TILE.background) yield pixelBytes
  if (flags & TILE.foreground) yield pixelBytes
  const partBytes = 2 + (flags & TILE.coloured ? pixelBytes : 0)
  if (flags & TILE.parts) yield (yield 1).getUint8(0) * partBytes
}

export function isStateless(encoding: number): boolean {
  return Object.values<number>(ENCODING).includes(encoding)
}

function unknown(what: string, value: number): RangeError {
  return new RangeError(`the VNC ${what} ${value} is not supported`)
}
