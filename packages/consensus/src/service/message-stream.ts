/** Messages on a libp2p stream, each after its length as a big-endian 32-bit integer. */
import type { Stream } from '@libp2p/interface'
import { FrameSplitter, partsOf } from '@mycelium/interface/bytes'
import { errorOf } from '@mycelium/interface/errors'
import { CONSENSUS_MESSAGE_BYTES, SEND_QUEUE_BYTES_MAX, SEND_QUEUE_MAX } from '../constants.ts'
import { MalformedError } from '../errors.ts'

const HEAD_BYTES = 4

function bodyBytesOf(head: DataView): number {
  const length = head.getUint32(0)
  if (length <= CONSENSUS_MESSAGE_BYTES) return length
  throw new MalformedError(`the peer began a message of ${length} bytes`)
}

export class MessageStream {
  /** Resolves with the reason when the stream has ended. */
  readonly ended: Promise<Error>
  readonly #stream: Stream
  /** The messages that were written since the stream's buffer was last empty. */
  #queuedCount = 0

  constructor(stream: Stream, receive: (message: Uint8Array) => void) {
    this.#stream = stream
    this.ended = new Promise((resolve) => {
      const closed = new Error('the peer has closed the stream')
      stream.addEventListener('close', ({ error }) => resolve(error ?? closed))
      stream.addEventListener('remoteCloseWrite', () => stream.abort(closed))
      if (stream.remoteWriteStatus === 'closed') stream.abort(closed)
      if (stream.status !== 'open') resolve(closed)
    })
    const splitter = new FrameSplitter({ headerBytes: HEAD_BYTES, bodyBytesOf, isCopied: true })
    const read = (chunk: Uint8Array): void => {
      try {
        for (const message of splitter.push(chunk)) if (stream.status === 'open') receive(message)
      } catch (error) {
        if (!(error instanceof MalformedError)) throw error
        this.abort(error)
      }
    }
    stream.addEventListener('message', ({ data }) => {
      for (const chunk of partsOf(data)) if (stream.status === 'open') read(chunk)
    })
  }

  /** Queues a copy of a message. Returns false if the queue is full or the stream has ended. */
  send(message: Uint8Array): boolean {
    const queuedBytes = this.#stream.writeBufferLength
    if (queuedBytes === 0) this.#queuedCount = 0
    if (this.#queuedCount === SEND_QUEUE_MAX) return false
    if (queuedBytes + HEAD_BYTES + message.length > SEND_QUEUE_BYTES_MAX) return false
    const frame = Buffer.allocUnsafe(HEAD_BYTES + message.length)
    frame.set(message, frame.writeUInt32BE(message.length))
    this.#queuedCount++
    try {
      this.#stream.send(frame)
      return true
    } catch (error) {
      this.abort(errorOf(error))
      return false
    }
  }

  abort(reason: Error): void {
    this.#stream.abort(reason)
  }
}
