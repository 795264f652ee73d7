/** A loopback between a replica's own lease client and lease server, in place of a transport. */
export class LeaseLoop {
  #client: ((message: Uint8Array) => void) | undefined
  #server: ((message: Uint8Array) => void) | undefined

  /**
   * Receives the messages of this node's server.
   * @returns a function that stops listening
   */
  listenAsClient(listener: (message: Uint8Array) => void): () => void {
    this.#client = listener
    return () => {
      if (this.#client === listener) this.#client = undefined
    }
  }

  /**
   * Receives the messages of this node's client.
   * @returns a function that stops listening
   */
  listenAsServer(listener: (message: Uint8Array) => void): () => void {
    this.#server = listener
    return () => {
      if (this.#server === listener) this.#server = undefined
    }
  }

  /**
   * Delivers a message in a later microtask.
   * @returns false if nobody is listening
   */
  toClient(message: Uint8Array): boolean {
    if (this.#client === undefined) return false
    queueMicrotask(() => this.#client?.(message))
    return true
  }

  /**
   * Delivers a message in a later microtask.
   * @returns false if nobody is listening
   */
  toServer(message: Uint8Array): boolean {
    if (this.#server === undefined) return false
    queueMicrotask(() => this.#server?.(message))
    return true
  }
}
