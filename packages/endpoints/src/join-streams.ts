import { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { MuxStream, SMALL_CHUNK_BYTES } from './mux-stream.ts'

/**
 * Pipes two streams into each other, with half-close and back-pressure. If one closes abnormally,
 * the other is reset, so that nobody mistakes truncated data for complete.
 */
export function joinStreams(near: Duplex, far: Duplex): void {
  for (const [from, to] of [
    [near, far],
    [far, near],
  ] as const) {
    from.on('error', () => {}) // `close` follows
    const onClose = (): void => {
      if (from.errored !== null || !from.readableEnded || !from.writableFinished) cutOff(to)
    }
    if (from.closed) onClose()
    else from.once('close', onClose)
    forward(from, to)
    const onEnd = (): void => {
      checkEnd(from, (isRefusing) => {
        to.end()
        if (!isRefusing) return
        from.off('close', onClose)
        to.resume()
      })
    }
    if (from.readableEnded) onEnd()
    else from.once('end', onEnd)
  }
}

/** Works like `pipe`, but recycles chunks, and also resumes a socket that its `onread` paused. */
function forward(from: Duplex, to: Duplex): void {
  const isMultiplexed = from instanceof MuxStream
  // Only a socket is done with a chunk when its write completes. Other streams may keep it.
  const recycled = isMultiplexed && to instanceof Socket ? from : undefined
  from.on('data', (chunk: Buffer) => {
    if (!to.writable) return
    if (isMultiplexed && chunk.byteLength < SMALL_CHUNK_BYTES && to.writableLength > 0) {
      // The data waits in `from`, which joins small chunks. `to` would queue each by itself.
      from.pause()
      to.write(chunk, () => from.resume())
    } else if (!to.write(chunk, recycled?.recycler(chunk))) from.pause()
  })
  to.on('drain', () => from.resume())
  from.resume()
}

/**
 * Calls back if the stream's end was a real one and not a reset. Up to 24.16, Node reports a reset
 * that arrives with the last bytes as an end (libuv pull request 4997). An empty write then fails
 * with `ECONNRESET`, and `close` follows. It fails with `EPIPE` if the peer has ended normally but
 * refuses our data.
 */
function checkEnd(stream: Duplex, onEnd: (isRefusing: boolean) => void): void {
  const isTcp = stream instanceof Socket && stream.localFamily !== undefined
  // Pending writes would delay the check, and they detect a reset by themselves.
  if (!isTcp || !stream.writable || stream.writableLength > 0) return onEnd(false)
  stream.write('', (error) => {
    if (error === null || error === undefined) onEnd(false)
    else if ((error as NodeJS.ErrnoException).code === 'EPIPE') onEnd(true)
  })
}

/** Closes a stream abnormally, with a reset in the case of TCP. */
export function cutOff(stream: Duplex): void {
  if (stream.destroyed) return
  // A unix socket has no reset.
  if (stream instanceof Socket && stream.remoteFamily !== undefined) stream.resetAndDestroy()
  else stream.destroy()
}
