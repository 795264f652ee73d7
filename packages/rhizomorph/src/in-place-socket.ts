import { Socket, type SocketConstructorOpts } from 'node:net'

/** The size of a read buffer. A Unix socket holds a little less by default. */
export const READ_BYTES: number = 256 * 1024

/** An outgoing socket that reads into a given buffer, instead of allocating one for each read. */
export class InPlaceSocket extends Socket {
  #read: ((bytes: Uint8Array) => void) | undefined

  /** Several sockets may share `buffer`. Nothing is read before {@link readInPlace}. */
  constructor(buffer: Uint8Array) {
    const callback = (bytes: number): boolean => {
      this.#read?.(buffer.subarray(0, bytes))
      return true
    }
    super({ onread: { buffer, callback } } as SocketConstructorOpts)
    this.pause()
  }

  /** Passes each chunk to `read`, and then reuses its memory. */
  readInPlace(read: (bytes: Uint8Array) => void): void {
    this.#read = read
    this.resume()
  }
}
