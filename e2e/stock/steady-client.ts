/** A web client that keeps asking over one connection, and never opens another. */
import assert from 'node:assert/strict'
import { EventEmitter, once } from 'node:events'
import { connect } from 'node:net'
import { createInterface } from 'node:readline'
import { setTimeout } from 'node:timers/promises'

const REQUEST_INTERVAL_MS = 200
/** This only ends a hang. It is longer than TCP's longest pause between two retransmissions. */
const RESPONSE_MS_MAX = 180_000

export class SteadyClient {
  readonly #responses = new EventEmitter()
  /** Rejects when the connection ends. */
  readonly #ended: Promise<never>
  #longestWaitMs = 0

  constructor(url: URL) {
    this.#ended = this.#keepAsking(url)
    this.#ended.catch(() => {}) // `confirm` reports it
  }

  /**
   * Waits until a request that was sent after this call has its response. Rejects if the connection
   * has ended.
   * @returns the longest wait for a response since the last call, in milliseconds
   */
  async confirm(): Promise<number> {
    const signal = AbortSignal.timeout(RESPONSE_MS_MAX)
    for (let count = 0; count < 2; count++) {
      await Promise.race([once(this.#responses, 'response', { signal }), this.#ended])
    }
    const longestWaitMs = Math.round(this.#longestWaitMs)
    this.#longestWaitMs = 0
    return longestWaitMs
  }

  async #keepAsking({ host, hostname, port }: URL): Promise<never> {
    const socket = connect(Number(port), hostname)
    const lines = createInterface({ input: socket, crlfDelay: Infinity })[Symbol.asyncIterator]()
    const nextLine = async (): Promise<string> => {
      const { done, value } = await lines.next()
      assert(!done, 'the server closed the connection')
      return value
    }
    for (;;) {
      const askedAt = performance.now()
      socket.write(`HEAD / HTTP/1.1\r\nHost: ${host}\r\n\r\n`)
      assert.equal(await nextLine(), 'HTTP/1.1 200 OK')
      while ((await nextLine()) !== '');
      this.#longestWaitMs = Math.max(this.#longestWaitMs, performance.now() - askedAt)
      this.#responses.emit('response')
      await setTimeout(REQUEST_INTERVAL_MS)
    }
  }
}
