/** A low-level NBD client for testing servers. */
import assert from 'node:assert/strict'
import type { Duplex } from 'node:stream'

const IHAVEOPT = 'IHAVEOPT'

export interface OptionReply {
  readonly type: number
  readonly payload: Buffer
}

export interface Reply {
  readonly error: number
  /** The chunk type of a structured reply, or -1 for a simple reply. */
  readonly chunk: number
  readonly payload: Buffer
}

export interface Command {
  readonly command: number
  readonly flags?: number
  readonly offset?: number
  readonly length?: number
  readonly payload?: Uint8Array
}

const u16 = (value: number): Buffer => Buffer.from([value >> 8, value & 255])
export function u32(value: number): Buffer {
  const bytes = Buffer.alloc(4)
  bytes.writeUInt32BE(value)
  return bytes
}
const text = (value: string): Buffer =>
  Buffer.concat([u32(Buffer.byteLength(value)), Buffer.from(value)])

/** Encodes the data of the options `INFO` and `GO`. */
export const infoData = (name: string, ...infos: readonly number[]): Buffer =>
  Buffer.concat([text(name), u16(infos.length), ...infos.map(u16)])
/** Encodes the data of the options `LIST_META_CONTEXT` and `SET_META_CONTEXT`. */
export const contextData = (name: string, ...queries: readonly string[]): Buffer =>
  Buffer.concat([text(name), u32(queries.length), ...queries.map(text)])

/** An NBD client that writes raw bytes, so that tests can also violate the protocol. */
export class RawClient {
  readonly stream: Duplex
  #isStructured = false
  #nextCookie = 1n
  readonly #lengths = new Map<bigint, number>()
  readonly #replies = new Map<bigint, Pick<PromiseWithResolvers<Reply>, 'promise' | 'resolve'>>()
  #unansweredCount = 0
  #isReading = false

  constructor(stream: Duplex) {
    this.stream = stream
    stream.on('error', () => {}) // An error shows as the end of the stream.
  }

  /** Stops sending and discards all further input, which is the only way to close a stream pair. */
  close(): void {
    this.stream.end()
    this.stream.resume()
  }

  async take(length: number): Promise<Buffer> {
    const bytes = await this.#read(length)
    assert.equal(bytes.length, length, 'the connection ended')
    return bytes
  }

  /** Reads `length` bytes, or fewer if the stream ends first. */
  async #read(length: number): Promise<Buffer> {
    const { stream } = this
    const parts: Buffer[] = []
    for (let left = length; left > 0 && !stream.readableEnded && !stream.destroyed;) {
      // This drains what is buffered. Otherwise each new `readable` listener would fire at once, in
      // a busy loop.
      const bytes = stream.read(Math.min(left, stream.readableLength || left)) as Buffer | null
      if (bytes !== null) {
        parts.push(bytes)
        left -= bytes.length
        continue
      }
      await new Promise<void>((resolve) => {
        const go = (): void => {
          for (const event of ['readable', 'end', 'close']) stream.off(event, go)
          resolve()
        }
        for (const event of ['readable', 'end', 'close']) stream.on(event, go)
      })
    }
    return Buffer.concat(parts)
  }

  /** Resolves when the server closes the connection. Rejects if it sends another byte. */
  async ended(): Promise<void> {
    assert.equal((await this.#read(1)).length, 0)
  }

  async greet(flags = 3): Promise<void> {
    const greeting = await this.take(18)
    assert.equal(greeting.toString('latin1'), `NBDMAGIC${IHAVEOPT}\0\x03`)
    this.stream.write(u32(flags))
  }

  sendOption(option: number, data: Uint8Array = Buffer.alloc(0)): void {
    const head = [Buffer.from(IHAVEOPT), u32(option), u32(data.length)]
    this.stream.write(Buffer.concat([...head, data]))
  }

  /** Sends an option, and returns all replies to it. */
  async option(option: number, data?: Uint8Array): Promise<readonly OptionReply[]> {
    this.sendOption(option, data)
    const replies: OptionReply[] = []
    for (;;) {
      const head = await this.take(20)
      assert.equal(head.toString('hex', 0, 8), '0003e889045565a9')
      assert.equal(head.readUInt32BE(8), option)
      const type = head.readUInt32BE(12)
      replies.push({ type, payload: await this.take(head.readUInt32BE(16)) })
      if (type === 1 || type >= 2 ** 31) break
    }
    if (option === 8 && replies[0]?.type === 1) this.#isStructured = true
    return replies
  }

  /**
   * Performs the handshake and selects an export, by default with structured replies and block
   * status.
   */
  async go(name = '', isStructured = true): Promise<void> {
    await this.greet()
    if (isStructured) {
      await this.option(8)
      assert.equal((await this.option(10, contextData(name, 'base:allocation'))).length, 2)
    }
    const replies = await this.option(7, infoData(name, 3))
    assert.equal(replies.at(-1)?.type, 1, replies.at(-1)?.payload.toString())
  }

  /**
   * Sends a request. The payload is sent in full, whatever `length` says.
   *
   * @returns the cookie for {@link receive}; no reply is read until that is called
   */
  send({ command, flags = 0, offset = 0, payload, ...rest }: Command): bigint {
    const cookie = this.#nextCookie++
    const length = rest.length ?? payload?.length ?? 0
    const head = Buffer.alloc(28)
    head.writeUInt32BE(0x25609513)
    head.writeUInt16BE(flags, 4)
    head.writeUInt16BE(command, 6)
    head.writeBigUInt64BE(cookie, 8)
    head.writeBigUInt64BE(BigInt(offset), 16)
    head.writeUInt32BE(length, 24)
    this.stream.write(payload === undefined ? head : Buffer.concat([head, payload]))
    this.#lengths.set(cookie, command === 0 ? length : 0)
    const { promise, resolve } = Promise.withResolvers<Reply>()
    this.#replies.set(cookie, { promise, resolve })
    this.#unansweredCount++
    return cookie
  }

  receive(cookie: bigint): Promise<Reply> {
    const reply = this.#replies.get(cookie) ?? assert.fail(`nobody asked ${cookie}`)
    return new Promise((resolve, reject) => {
      void reply.promise.then(resolve)
      if (!this.#isReading) this.#receive().catch(reject)
    })
  }

  request(command: Command): Promise<Reply> {
    return this.receive(this.send(command))
  }

  async #receive(): Promise<void> {
    this.#isReading = true
    for (; this.#unansweredCount > 0; this.#unansweredCount--) {
      const magic = (await this.take(4)).readUInt32BE()
      const isSimple = magic === 0x67446698
      assert.ok(isSimple || (magic === 0x668e33ef && this.#isStructured), `magic ${magic}`)
      const head = await this.take(isSimple ? 12 : 16)
      const cookie = head.readBigUInt64BE(4)
      const { resolve } = this.#replies.get(cookie) ?? assert.fail(`nobody asked ${cookie}`)
      if (isSimple) {
        const error = head.readUInt32BE()
        const length = error === 0 ? (this.#lengths.get(cookie) ?? 0) : 0
        assert.ok(length === 0 || !this.#isStructured, 'a read has a structured reply')
        resolve({ error, chunk: -1, payload: await this.take(length) })
      } else {
        assert.equal(head.readUInt16BE(), 1, 'the last chunk')
        const chunk = head.readUInt16BE(2)
        const payload = await this.take(head.readUInt32BE(12))
        const isError = chunk === 2 ** 15 + 1
        resolve({ error: isError ? payload.readUInt32BE() : 0, chunk, payload })
      }
    }
    this.#isReading = false
  }
}
