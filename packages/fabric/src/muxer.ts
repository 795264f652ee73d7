import type { StreamMuxer, StreamMuxerFactory } from '@libp2p/interface'
import type { yamux } from '@libp2p/yamux'

type YamuxFactory = ReturnType<ReturnType<typeof yamux>>
type Send = ReturnType<YamuxFactory['createStreamMuxer']>['send']

/** Of a frame, big-endian: version u8, type u8, flags u16, stream u32, length u32 (yamux spec). */
const HEAD_BYTES = 12
/** Version 0, a window update, no flags. */
const PLAIN_GRANT = 0x0001_0000
/** A quarter of the smallest window: a sender has the rest, and never waits for what is held. */
const GRANT_BYTES_MIN: number = 64 * 1024
/** What one record of TLS holds. Longer frames take several anyway, and are not copied. */
const JOINED_BYTES_MAX: number = 16 * 1024

/**
 * Yamux 8.0.3, which other versions understand as before, with three things mended:
 *
 * - It sends the first frame of a new stream in a microtask where nobody catches, so that a
 *   connection cut in the same turn would end the process. Such a frame is lost instead.
 * - Head and data of a frame are two packets, the second a turn later. They are joined.
 * - It answers each frame of data with a window update. Those are gathered.
 */
export function mendedYamux(factory: StreamMuxerFactory): StreamMuxerFactory {
  const createStreamMuxer: typeof factory.createStreamMuxer = (connection) => {
    const muxer = (factory as YamuxFactory).createStreamMuxer(connection)
    const send = muxer.send.bind(muxer)
    const sendSafely: Send = (data) => {
      try {
        return send(data)
      } catch (error) {
        if (connection.status === 'open') throw error
        return true
      }
    }
    const gather = gatherGrants(muxer)
    muxer.send = (frame) => {
      if (frame.byteLength > JOINED_BYTES_MAX) return sendSafely(frame)
      const bytes = frame instanceof Uint8Array ? frame : frame.subarray()
      return (bytes.byteLength === HEAD_BYTES && gather(bytes)) || sendSafely(bytes)
    }
    return muxer
  }
  return new Proxy(factory, {
    get: (target, name) =>
      name === 'createStreamMuxer' ? createStreamMuxer : Reflect.get(target, name, target),
  })
}

/** @returns whether a frame is held back; one that is not grants what was held as well */
function gatherGrants(muxer: StreamMuxer): (head: Uint8Array) => boolean {
  const held = new WeakMap<object, number>()
  return (head) => {
    const view = new DataView(head.buffer, head.byteOffset, HEAD_BYTES)
    if (view.getUint32(0) !== PLAIN_GRANT) return false
    const id = String(view.getUint32(4))
    const stream = muxer.streams.find((one) => one.id === id)
    if (stream === undefined) return false
    const bytes = (held.get(stream) ?? 0) + view.getUint32(8)
    const isHeld = bytes < GRANT_BYTES_MIN
    held.set(stream, isHeld ? bytes : 0)
    view.setUint32(8, bytes)
    return isHeld
  }
}
