import { crc32, deflateSync } from 'node:zlib'
import { NotReadyError } from '@mycelium/component'
import { MessageReader } from '../../../core/screen/message-reader.ts'
import { Picture, PICTURE_FORMAT, PICTURE_SETTINGS } from '../../../core/screen/picture.ts'
import * as rfb from '../../../core/screen/rfb.ts'
import { followScreen, type ScreenTarget } from './follow-screen.ts'

const WAIT_SECONDS = 60
const PNG_SIGNATURE = Buffer.from('\x89PNG\r\n\x1a\n', 'latin1')
/** The end of the header: 8 bits for each of red, green and blue, and no interlacing. */
const PNG_RGB = [8, 2, 0, 0, 0]

/** Returns the screen as a PNG. Rejects as `followScreen` does, or with `ERR_NODE_NOT_READY`. */
export async function takeScreenshot(target: ScreenTarget): Promise<Uint8Array> {
  const picture = new Picture()
  const done = new AbortController()
  const late = setTimeout(() => done.abort(), WAIT_SECONDS * 1_000)
  const signal = AbortSignal.any([target.signal, done.signal])
  await followScreen({ ...target, signal }, (server) => {
    const first = [rfb.readHandshake()]
    const next = () => first.pop() ?? rfb.readServerMessage(PICTURE_FORMAT)
    const reader = new MessageReader(next, rfb.SERVER_BYTES_MAX)
    void server.send(Uint8Array.of(...rfb.CLIENT_HANDSHAKE, ...PICTURE_SETTINGS))
    return async (bytes) => {
      for (const message of signal.aborted ? [] : reader.push(bytes)) {
        picture.apply(message)
        if (picture.isWhole) return done.abort()
        await server.send(rfb.encodeRequest(picture))
      }
    }
  }).finally(() => clearTimeout(late))
  target.signal.throwIfAborted()
  if (picture.isWhole) return encodePng(picture)
  const fix = `mycelium vm show ${target.name}`
  throw new NotReadyError(`${target.name} has shown no picture in ${WAIT_SECONDS} s`, { fix })
}

function encodePng({ width, height, pixels }: Picture): Uint8Array {
  const rowBytes = 3 * width
  // Each row starts with a zero, which means that it has no filter.
  const rows = Buffer.alloc((rowBytes + 1) * height)
  for (let row = 0; row < height; row++)
    rows.set(pixels.subarray(row * rowBytes, (row + 1) * rowBytes), row * (rowBytes + 1) + 1)
  const chunks = Object.entries({
    IHDR: Buffer.from([...rfb.u32(width), ...rfb.u32(height), ...PNG_RGB]),
    IDAT: deflateSync(rows),
    IEND: Buffer.alloc(0),
  }).flatMap(([type, data]) => {
    const body = Buffer.concat([Buffer.from(type), data])
    return [Buffer.from(rfb.u32(data.length)), body, Buffer.from(rfb.u32(crc32(body)))]
  })
  return Buffer.concat([PNG_SIGNATURE, ...chunks])
}
