import { Duplex } from 'node:stream'
import type { BulkChannel } from '@mycelium/interface'
import { errorOf } from '@mycelium/interface/errors'

/** Returns a stream of bytes over a channel, with back-pressure in both directions. */
export function toNodeStream(channel: BulkChannel): Duplex {
  let messages: ReturnType<BulkChannel['receive']> | undefined
  let hasWritten = false
  const write = async (chunk: Uint8Array): Promise<void> => {
    hasWritten = true
    for (let at = 0; at < chunk.length; at += channel.messageBytesMax) {
      await channel.send(chunk.subarray(at, at + channel.messageBytesMax))
    }
  }
  return new Duplex({
    read(): void {
      messages ??= channel.receive()
      messages.next().then(
        (next) => this.push(next.done === true ? null : next.value.bytes),
        (error: unknown) => this.destroy(errorOf(error)),
      )
    },
    write: (chunk: Uint8Array, _, done) => void write(chunk).then(() => done(), done),
    final: (done) => void channel.sink([]).then(() => done(), done),
    destroy(error, done): void {
      // A reader such as `text()` destroys the stream at its end, and a reply may still follow.
      const isComplete = this.readableEnded && (this.writableFinished || !hasWritten)
      if (!isComplete) channel.abort(error ?? new Error('its stream was destroyed'))
      done(error)
    },
  })
}
