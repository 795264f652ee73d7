/** Labelled byte streams over one channel, for protocols other than that of endpoints. */
import type { Duplex } from 'node:stream'
import { type BulkChannel, checkRange } from '@mycelium/interface'
import { checkReleasedOptions, checkType } from '@mycelium/interface/arguments'
import { DATA_BYTES_MAX, FRAME_HEADER_BYTES, LABEL_BYTES_MAX, STREAMS_MAX } from './constants.ts'
import type { MuxFrame } from './core/mux-types.ts'
import { MuxConnection, type MuxConnectionInit } from './mux-connection.ts'
import type { StreamPacer } from './mux-stream.ts'

/**
 * A byte stream with half-close and its own flow control. It sends a written buffer without a copy,
 * and may send it again, so the caller must never modify one. A reset destroys it with
 * `ERR_ENDPOINTS_RESET`.
 */
export interface MultiplexedStream extends Duplex {
  readonly sentBytes: number
  /** The number of bytes received, whether read or not. */
  readonly receivedBytes: number
  /** If set, it delays what is written. */
  sendPacer: StreamPacer | undefined
  /** If set, it delays what is read. */
  receivePacer: StreamPacer | undefined
}

/** The reason for which a stream is refused. The opener gets it as `why`. */
export type StreamRefusal = 'unknown-service' | 'not-allowed' | 'unreachable' | 'busy'

/** A stream that the peer has opened. No data flows until it is accepted. */
export interface StreamRequest {
  /** The opener's label, which is unchecked text. */
  readonly label: string
  /** It closes if the opener gives up. */
  readonly stream: MultiplexedStream
  accept(): void
  refuse(why: StreamRefusal): void
}

export interface MultiplexerInit {
  /**
   * Called after each message with its number of frames, and how many of them opened a stream. The
   * channel is not read until a returned promise resolves. That bounds the work for a peer.
   */
  readonly onFrames?: (count: { frames: number; opens: number }) => Promise<void> | undefined
}

/** One end of the streams of a channel. */
export interface StreamMultiplexer {
  /** Resolves when the channel has ended and all streams are destroyed. */
  readonly ended: Promise<void>
  /** Ends the channel and its streams at once. */
  abort(reason: Error): void
}

/** The end that opens streams, at most 512 at a time. */
export interface StreamOpener extends StreamMultiplexer {
  /**
   * Opens a stream and waits until the peer accepts it. Rejects with `ERR_ENDPOINTS_REFUSED`,
   * `ERR_ENDPOINTS_RESET` (the channel ended) or `ERR_ENDPOINTS_FULL`, and with a `RangeError` if
   * the label has more than 255 bytes.
   */
  open(label: string, options: { readonly signal: AbortSignal }): Promise<MultiplexedStream>
}

/**
 * Opens streams over a channel whose other end calls {@link acceptStreams}. It does not matter
 * which end opened the channel.
 *
 * @throws {RangeError} the channel's limits leave no room for a full frame
 */
export function openStreams(channel: BulkChannel, init: MultiplexerInit = {}): StreamOpener {
  checkType('channel', channel, ['send', 'receive'])
  checkReleasedOptions('openStreams', init, { onFrames: 'function?' })
  const role = { role: 'opener', streamsMax: STREAMS_MAX } as const
  const connection = new MuxConnection(channel, { ...sharedInit(channel, init), ...role })
  return {
    ended: connection.ended,
    abort: (reason) => connection.abort(reason),
    async open(label, { signal }) {
      checkRange('label bytes', Buffer.byteLength(label), [0, LABEL_BYTES_MAX])
      return await connection.open({ signal, label })
    },
  }
}

/**
 * Passes each stream that the other end of a channel opens to `onRequest`.
 *
 * @throws {RangeError} the channel's limits leave no room for a full frame
 */
export function acceptStreams(
  channel: BulkChannel,
  init: MultiplexerInit & { readonly onRequest: (request: StreamRequest) => void },
): StreamMultiplexer {
  checkType('channel', channel, ['send', 'receive'])
  checkReleasedOptions('acceptStreams', init, { onFrames: 'function?', onRequest: 'function' })
  const connection: MuxConnection = new MuxConnection(channel, {
    ...sharedInit(channel, init),
    role: 'acceptor',
    streamsMax: 2 * STREAMS_MAX,
    onStream(stream, label = '') {
      const refuse = (why: StreamRefusal): void => {
        stream.resetCode = why
        stream.destroy()
      }
      init.onRequest({ label, stream, accept: () => connection.accept(stream), refuse })
    },
  })
  return { ended: connection.ended, abort: (reason) => connection.abort(reason) }
}

/** Checks the channel's limits, which the peer may have lowered, and returns what both ends use. */
function sharedInit(
  channel: BulkChannel,
  { onFrames }: MultiplexerInit,
): Pick<MuxConnectionInit, 'readAheadBytes' | 'onFrames'> {
  const frameBytes = DATA_BYTES_MAX + FRAME_HEADER_BYTES
  checkRange('messageBytesMax', channel.messageBytesMax, [frameBytes, Number.MAX_SAFE_INTEGER])
  const countOf = (frames: readonly MuxFrame[]): { frames: number; opens: number } => ({
    frames: frames.length,
    opens: frames.filter(({ type }) => type === 'open').length,
  })
  // Unread data stays in the stream's own queue, which joins small chunks.
  return { readAheadBytes: 1, onFrames: (frames) => onFrames?.(countOf(frames)) }
}
