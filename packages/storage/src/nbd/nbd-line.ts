/** A minimal NBD client: simple replies and one export. */
import { connect, type Socket } from 'node:net'

const COMMANDS = { read: 0, write: 1, flush: 3, trim: 4, zero: 6 } as const
export const FLAGS = { fua: 1, noHole: 2 } as const

const REQUEST_MAGIC = 0x25609513
const REPLY_MAGIC = 0x67446698
const REQUEST_BYTES = 28
const REPLY_BYTES = 16
/** The size of the server's greeting, plus the export's size and flags. */
const HANDSHAKE_BYTES = 18 + 10
const FIXED_NEWSTYLE_NO_ZEROES = 3
const OPTION_EXPORT_NAME = 1

export interface NbdRequest {
  readonly command: keyof typeof COMMANDS
  readonly offset: number
  readonly length: number
  readonly flags?: number
  /** The data to write, or the buffer to read into. */
  readonly bytes?: Uint8Array
}

interface Asked extends PromiseWithResolvers<number | undefined> {
  readonly request: NbdRequest
}

/** One NBD connection. */
export class NbdLine {
  readonly #socket: Socket
  readonly #asked = new Map<number, Asked>()
  readonly #greeted = Promise.withResolvers<void>()
  #lastCookie = 0
  readonly closed: Promise<void>

  constructor(path: string, exportName: string) {
    const name = Buffer.from(exportName)
    const hello = Buffer.alloc(20)
    hello.writeUInt32BE(FIXED_NEWSTYLE_NO_ZEROES)
    hello.write('IHAVEOPT', 4)
    hello.writeUInt32BE(OPTION_EXPORT_NAME, 12)
    hello.writeUInt32BE(name.length, 16)
    this.#socket = connect(path)
    this.#socket.write(Buffer.concat([hello, name]))
    this.closed = Promise.allSettled([this.#listen()]).then(() => {
      this.close()
      for (const { resolve } of this.#asked.values()) resolve(undefined)
    })
  }

  /**
   * Sends a request. Resolves with the error number, 0 on success, or undefined if the connection
   * has closed.
   */
  async ask(request: NbdRequest): Promise<number | undefined> {
    await this.#greeted.promise
    if (this.#socket.destroyed) return undefined
    const { command, offset, length, flags = 0, bytes } = request
    const cookie = (this.#lastCookie = (this.#lastCookie + 1) >>> 0)
    const head = Buffer.allocUnsafe(REQUEST_BYTES).fill(0)
    head.writeUInt32BE(REQUEST_MAGIC)
    head.writeUInt16BE(flags, 4)
    head.writeUInt16BE(COMMANDS[command], 6)
    head.writeUInt32BE(cookie, 8)
    head.writeBigUInt64BE(BigInt(offset), 16)
    head.writeUInt32BE(length, 24)
    const asked = { request, ...Promise.withResolvers<number | undefined>() }
    this.#asked.set(cookie, asked)
    // Requests that arrived together leave in one system call.
    if (this.#socket.writableCorked === 0) {
      this.#socket.cork()
      process.nextTick(() => this.#socket.uncork())
    }
    this.#socket.write(head)
    if (command === 'write' && bytes) this.#socket.write(bytes)
    return await asked.promise
  }

  close(): void {
    this.#socket.destroy()
    this.#greeted.resolve()
  }

  async #listen(): Promise<void> {
    const targets = this.#expect()
    let rest = targets.next().value
    for await (const chunk of this.#socket as AsyncIterable<Buffer>) {
      for (let at = 0; at < chunk.length;) {
        const count = chunk.copy(rest, 0, at)
        at += count
        rest = rest.subarray(count)
        while (rest.length === 0) rest = targets.next().value
      }
    }
  }

  /** Yields the buffer for the next expected bytes, and resumes when it is filled. */
  *#expect(): Generator<Uint8Array, never> {
    yield Buffer.alloc(HANDSHAKE_BYTES)
    this.#greeted.resolve()
    for (const head = Buffer.alloc(REPLY_BYTES); ;) {
      yield head
      const [error, cookie] = [head.readUInt32BE(4), head.readUInt32BE(8)]
      const asked = this.#asked.get(cookie)
      if (head.readUInt32BE(0) !== REPLY_MAGIC || !asked) throw new Error('a reply to no request')
      const { command, bytes } = asked.request
      if (command === 'read' && error === 0 && bytes) yield bytes
      this.#asked.delete(cookie)
      asked.resolve(error)
    }
  }
}
