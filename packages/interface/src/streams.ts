/**
 * Joins two streams, so that a truncated one never looks complete, and reads streams.
 *
 * @packageDocumentation
 */
import { Socket } from 'node:net'
import type { Duplex } from 'node:stream'

/** A stream that manages the memory of its chunks. {@link joinStreams} cooperates with it. */
export interface PoolingStream extends Duplex {
  /** Unread chunks below this size are joined while the stream is paused. */
  readonly smallChunkBytes: number
  /** Returns the callback for the last write that uses a chunk, which frees its memory. */
  recycler(chunk: Uint8Array): ((error?: Error | null) => void) | undefined
}

const isPooling = (stream: Duplex): stream is PoolingStream => 'recycler' in stream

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
      else to.resume() // It may be waiting for a `drain`, and would never see its end.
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
  const pool = isPooling(from) ? from : undefined
  // Only a socket is done with a chunk when its write completes. Other streams may keep it.
  const recycled = to instanceof Socket ? pool : undefined
  from.on('data', (chunk: Buffer) => {
    if (!to.writable) return
    if (pool && chunk.byteLength < pool.smallChunkBytes && to.writableLength > 0) {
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

/**
 * Reads a stream like its own iterator, but leaves it writable after the end of its input. The
 * iterator of Node 26 destroys it then. Leaving the loop early still destroys it.
 */
export async function* readHalfOpen(stream: Duplex): AsyncGenerator<Buffer, undefined> {
  try {
    yield* stream.iterator({ destroyOnReturn: false })
  } finally {
    if (!stream.readableEnded) stream.destroy()
  }
}

/** Reads a stream to its end. Rejects with the result of `tooLong` as soon as it has more bytes. */
export async function readWhole(
  chunks: AsyncIterable<Uint8Array>,
  bytesMax: number,
  tooLong: () => Error,
): Promise<Buffer> {
  const parts: Uint8Array[] = []
  let bytes = 0
  for await (const chunk of chunks) {
    bytes += chunk.length
    if (bytes > bytesMax) throw tooLong()
    parts.push(chunk)
  }
  return Buffer.concat(parts)
}

/** Closes a stream abnormally, with a reset in the case of plain TCP. */
export function cutOff(stream: Duplex): void {
  if (stream.destroyed) return
  if (canReset(stream)) stream.resetAndDestroy()
  else stream.destroy()
}

function canReset(stream: Duplex): stream is Socket {
  // A unix socket has no reset, and Node offers none below TLS.
  const isTcp = stream instanceof Socket && stream.remoteFamily !== undefined
  // libuv refuses a reset during a shutdown, which begins only after all data has been written.
  const isShuttingDown =
    stream.writableEnded && stream.writableLength === 0 && !stream.writableFinished
  return isTcp && !('encrypted' in stream) && !isShuttingDown
}
