import { Socket } from 'node:net'
import { Writable } from 'node:stream'
import { loadAddon } from './addon.ts'
import { LENGTH_BYTES, wholeFrames } from './core/frame-batch.ts'

/**
 * How much passt can queue for the guest. It sends a whole window at once, which is up to 6 MiB for
 * a Linux guest, and drops what its socket does not take. With the default of 208 KiB, Debian 12's
 * passt sent a download three to four times over, and could drop the FIN, which it never repeats.
 */
export const QUEUED_BYTES_MAX: number = 8 * 1024 * 1024
/** The most bytes queued for passt. Further frames are dropped, as on a congested link. */
const UNSENT_BYTES_MAX: number = 4 * 1024 * 1024
/**
 * The longest write, which Linux still delivers in one piece. Debian 12's passt loses the framing
 * for good if a read ends within a length prefix or right after it.
 */
const WRITE_BYTES_MAX: number = 32 * 1024
/** The largest frame that passt can send, which exceeds what the gateway forwards. */
const PASST_FRAME_BYTES_MAX = 65_535 + 14

/** The socket over which one passt process exchanges length-prefixed frames with its guest. */
export class PasstSocket {
  /** The descriptor of passt's end. The caller must close it. */
  readonly descriptor: number
  readonly #socket: Socket
  /** The queue of writes. The socket's own queue would join them. */
  readonly #unsent: Writable

  /** @param deliver - receives complete frames */
  constructor(deliver: (frames: Uint8Array) => void) {
    const [fd, descriptor] = loadAddon().openSocketPair({ bytes: QUEUED_BYTES_MAX })
    this.descriptor = descriptor
    const socket = (this.#socket = new Socket({ fd }))
    socket.on('error', () => {}) // the exit of passt reports this
    this.#unsent = new Writable({
      write: (frames: Uint8Array, _, done) => void socket.write(frames, () => done()),
    })
    let rest: Uint8Array = new Uint8Array()
    socket.on('data', (chunk: Buffer) => {
      const bytes = rest.length === 0 ? chunk : Buffer.concat([rest, chunk])
      const frames = bytes.subarray(0, wholeFrames(bytes))
      rest = bytes.subarray(frames.length)
      if (frames.length > 0) deliver(frames)
      // The stream has lost its framing.
      if (rest.length > LENGTH_BYTES + PASST_FRAME_BYTES_MAX) socket.destroy()
    })
  }

  /** @param frames - complete frames of valid length */
  send(frames: Uint8Array): void {
    if (!this.#socket.writable || this.#unsent.writableLength > UNSENT_BYTES_MAX) return
    for (let rest = frames; rest.length > 0;) {
      const end = wholeFrames(rest.subarray(0, WRITE_BYTES_MAX))
      this.#unsent.write(rest.subarray(0, end))
      rest = rest.subarray(end)
    }
  }

  close(): void {
    this.#socket.destroy()
  }
}
