/** Messages on a libp2p stream, each after its length as a big-endian 32-bit integer. */
import type { Stream } from '@libp2p/interface'
import { errorOf } from '@mycelium/interface/errors'
import { CONSENSUS_MESSAGE_BYTES, SEND_QUEUE_BYTES_MAX, SEND_QUEUE_MAX } from '../constants.ts'
import { MalformedError } from '../errors.ts'

const HEAD_BYTES = 4

export class MessageStream {
  /** Resolves with the reason when the stream has ended. */
  readonly ended: Promise<Error>
  readonly #stream: Stream
  readonly #receive: (message: Uint8Array) => void
  readonly #head = Buffer.alloc(HEAD_BYTES)
  /** The head or the message that is being read. */
  #target: Uint8Array = this.#head
  #filledBytes = 0
  /** The messages that were written since the stream's buffer was last empty. */
  #queuedCount = 0

  constructor(stream: Stream, receive: (message: Uint8Array) => void) {
    this.#stream = stream
    this.#receive = receive
    this.ended = new Promise((resolve) => {
      const closed = new Error('the peer has closed the stream')
      stream.addEventListener('close', ({ error }) => resolve(error ?? closed))
      stream.addEventListener('remoteCloseWrite', () => stream.abort(closed))
      if (stream.remoteWriteStatus === 'closed') stream.abort(closed)
      if (stream.status !== 'open') resolve(closed)
    })
    stream.addEventListener('message', ({ data }) => {
      for (const chunk of data instanceof Uint8Array ? [data] : data) this.#read(chunk)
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

  #read(chunk: Uint8Array): void {
    for (let at = 0; at < chunk.length && this.#stream.status === 'open';) {
      const target = this.#target
      const part = chunk.subarray(at, at + target.length - this.#filledBytes)
      target.set(part, this.#filledBytes)
      at += part.length
      this.#filledBytes = (this.#filledBytes + part.length) % target.length
      if (this.#filledBytes > 0) return
      if (target === this.#head) this.#beginMessage(this.#head.readUInt32BE())
      else {
        this.#target = this.#head
        this.#receive(target)
      }
    }
  }

  #beginMessage(length: number): void {
    if (length === 0) this.#receive(new Uint8Array())
    else if (length <= CONSENSUS_MESSAGE_BYTES) this.#target = new Uint8Array(length)
    else this.abort(new MalformedError(`the peer began a message of ${length} bytes`))
  }
}
