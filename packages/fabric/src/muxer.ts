import type { StreamMuxer, StreamMuxerFactory } from '@libp2p/interface'
import type { yamux } from '@libp2p/yamux'

type YamuxFactory = ReturnType<ReturnType<typeof yamux>>
type Send = ReturnType<YamuxFactory['createStreamMuxer']>['send']

/** The frame header, big-endian: version u8, type u8, flags u16, stream u32, length u32. */
const HEADER_BYTES = 12
/** Version 0, a window update, no flags. */
const PLAIN_GRANT = 0x0001_0000
/** The smallest window update sent: a quarter of the minimum window, so senders never wait. */
const GRANT_BYTES_MIN: number = 64 * 1024
/** The size of one TLS record. Longer frames need several anyway, so they are not copied. */
const JOINED_BYTES_MAX: number = 16 * 1024

/**
 * Wraps Yamux 8.0.3 to fix three problems, without changing the wire protocol:
 *
 * - It sends a new stream's first frame in a microtask without error handling, so a connection cut
 *   in the same tick would crash the process. Such a frame is now dropped.
 * - It sends a frame's header and data as two packets, a tick apart. They are now joined.
 * - It answers every data frame with a window update. Those are now batched.
 */
export function patchedYamux(factory: StreamMuxerFactory): StreamMuxerFactory {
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
    const gather = batchWindowUpdates(muxer)
    muxer.send = (frame) => {
      if (frame.byteLength > JOINED_BYTES_MAX) return sendSafely(frame)
      const bytes = frame instanceof Uint8Array ? frame : frame.subarray()
      return (bytes.byteLength === HEADER_BYTES && gather(bytes)) || sendSafely(bytes)
    }
    return muxer
  }
  return new Proxy(factory, {
    get: (target, name) =>
      name === 'createStreamMuxer' ? createStreamMuxer : Reflect.get(target, name, target),
  })
}

/**
 * Returns a filter that is true for a window update to withhold. One that passes is rewritten to
 * include the withheld credit.
 */
function batchWindowUpdates(muxer: StreamMuxer): (head: Uint8Array) => boolean {
  const held = new WeakMap<object, number>()
  return (head) => {
    const view = new DataView(head.buffer, head.byteOffset, HEADER_BYTES)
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
