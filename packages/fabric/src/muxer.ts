import type { StreamMuxerFactory } from '@libp2p/interface'
import type { yamux } from '@libp2p/yamux'

type YamuxFactory = ReturnType<ReturnType<typeof yamux>>

/**
 * Yamux that loses frames for a connection that has closed, instead of throwing: yamux 8.0.3 sends
 * the first frame of a new stream in a microtask where nobody catches, so that a connection cut in
 * the same turn of the event loop in which a stream was opened would end the process.
 */
export function safeYamux(factory: StreamMuxerFactory): StreamMuxerFactory {
  const createStreamMuxer: typeof factory.createStreamMuxer = (connection) => {
    const muxer = (factory as YamuxFactory).createStreamMuxer(connection)
    const send = muxer.send.bind(muxer)
    muxer.send = (data) => {
      try {
        return send(data)
      } catch (error) {
        if (connection.status === 'open') throw error
        return true
      }
    }
    return muxer
  }
  return new Proxy(factory, {
    get: (target, name) =>
      name === 'createStreamMuxer' ? createStreamMuxer : Reflect.get(target, name, target),
  })
}
