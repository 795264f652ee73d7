/** The client of programs/block-server.c. It writes and reads over one connection until it ends. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { setTimeout } from 'node:timers/promises'

const PORT = 7_000
const BLOCK_BYTES = 4_096
/** The time between two writes. Without it the load would take most of the only CPU. */
const WRITE_GAP_MS = 50

/** The content of a block, which begins with its number. */
function blockOf(number: number): Buffer {
  const block = Buffer.alloc(BLOCK_BYTES, createHash('sha256').update(String(number)).digest())
  block.writeUInt32LE(number)
  return block
}

export class BlockClient implements Disposable {
  readonly #socket: Socket
  readonly #responses: AsyncIterator<Buffer>
  readonly #writing: Promise<void>
  #isWriting = true
  #failure: Error | undefined
  #acknowledged = 0
  #received = Buffer.alloc(0)

  constructor(host: string) {
    this.#socket = connect({ host, port: PORT, noDelay: true })
    this.#responses = this.#socket[Symbol.asyncIterator]() as AsyncIterator<Buffer>
    this.#writing = this.#write().catch((error: unknown) => {
      this.#failure = error as Error
    })
  }

  /** The number of writes that the guest has acknowledged. Throws what has ended the writing. */
  get acknowledged(): number {
    if (this.#failure !== undefined) throw this.#failure
    return this.#acknowledged
  }

  /** Stops writing, and reads every acknowledged block back from the guest's disk. */
  async readAll(): Promise<void> {
    this.#isWriting = false
    await this.#writing
    // All requests go at once: each response would wait for a checkpoint of its own otherwise.
    for (let number = 1; number <= this.acknowledged; number++) this.#request(0, number)
    for (let number = 1; number <= this.acknowledged; number++) await this.#expect(number)
  }

  [Symbol.dispose](): void {
    this.#socket.destroy()
  }

  async #write(): Promise<void> {
    await once(this.#socket, 'connect')
    while (this.#isWriting) {
      const number = this.#acknowledged + 1
      this.#request(number, Math.ceil(number / 2))
      await this.#expect(Math.ceil(number / 2))
      this.#acknowledged = number
      await setTimeout(WRITE_GAP_MS)
    }
  }

  #request(write: number, read: number): void {
    const request = blockOf(write)
    request.writeUInt32LE(read, 4)
    this.#socket.write(request)
  }

  /** Takes the next response, which must be the request that wrote block `number`. */
  async #expect(number: number): Promise<void> {
    while (this.#received.length < BLOCK_BYTES) {
      const next = await this.#responses.next()
      assert(!next.done, `the guest closed the connection after ${this.#acknowledged} writes`)
      this.#received = Buffer.concat([this.#received, next.value])
    }
    const response = this.#received.subarray(0, BLOCK_BYTES)
    this.#received = this.#received.subarray(BLOCK_BYTES)
    const expected = blockOf(number)
    expected.writeUInt32LE(Math.ceil(number / 2), 4)
    assert(response.equals(expected), `block ${number} is not what was written`)
  }
}
