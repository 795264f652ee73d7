import { connect, type Socket } from 'node:net'
import { DrillFailedError } from './until.ts'

/** The client's handshake: fixed newstyle without zeroes, then `NBD_OPT_EXPORT_NAME`. */
const CHOICE = '\0\0\0\x03IHAVEOPT\0\0\0\x01'
/** The size of the server's greeting and of its reply to the export name. */
const HANDSHAKE_BYTES = 18 + 10
const REQUEST_MAGIC = 0x25609513
const REQUEST_BYTES = 28
const REPLY_MAGIC = 0x67446698
const REPLY_BYTES = 16
const COMMANDS = { read: 0, write: 1, flush: 3 } as const

/** A request was refused, or its connection has ended. */
export class DiskError extends DrillFailedError {}

interface Call extends PromiseWithResolvers<Buffer> {
  readonly what: string
  readonly replyBytes: number
}

/** A minimal NBD client. Unlike QEMU's, it never hides an error by retrying. */
export class NbdDisk {
  readonly #socket: Socket
  readonly #calls = new Map<bigint, Call>()
  readonly #agreed = Promise.withResolvers<void>()
  #received: Buffer = Buffer.alloc(0)
  #isAgreed = false
  #lastCookie = 0n

  constructor({ socket, exportName }: { readonly socket: string; readonly exportName: string }) {
    const name = Buffer.from(exportName)
    const length = Buffer.alloc(4)
    length.writeUInt32BE(name.length)
    this.#socket = connect(socket)
    this.#socket.on('error', () => this.close()).on('close', () => this.close())
    this.#socket.on('data', (bytes: Buffer) => this.#receive(bytes))
    this.#socket.write(Buffer.concat([Buffer.from(CHOICE), length, name]))
  }

  async read(offset: number, length: number): Promise<Uint8Array> {
    return await this.#ask('read', { offset, length })
  }

  async write(offset: number, bytes: Uint8Array): Promise<void> {
    await this.#ask('write', { offset, length: bytes.length }, bytes)
  }

  async flush(): Promise<void> {
    await this.#ask('flush', { offset: 0, length: 0 })
  }

  close(): void {
    this.#socket.destroy()
    this.#agreed.resolve()
    for (const call of this.#calls.values())
      call.reject(new DiskError(`the disk went away under a ${call.what}`))
    this.#calls.clear()
  }

  async #ask(
    what: keyof typeof COMMANDS,
    { offset, length }: { readonly offset: number; readonly length: number },
    payload: Uint8Array = new Uint8Array(),
  ): Promise<Buffer> {
    await this.#agreed.promise
    if (this.#socket.destroyed) throw new DiskError(`the disk went away before a ${what}`)
    const head = Buffer.alloc(REQUEST_BYTES)
    head.writeUInt32BE(REQUEST_MAGIC)
    head.writeUInt16BE(COMMANDS[what], 6)
    head.writeBigUInt64BE(++this.#lastCookie, 8)
    head.writeBigUInt64BE(BigInt(offset), 16)
    head.writeUInt32BE(length, 24)
    const call = {
      ...Promise.withResolvers<Buffer>(),
      what,
      replyBytes: what === 'read' ? length : 0,
    }
    this.#calls.set(this.#lastCookie, call)
    this.#socket.write(Buffer.concat([head, payload]))
    return await call.promise
  }

  #receive(bytes: Buffer): void {
    this.#received = Buffer.concat([this.#received, bytes])
    if (!this.#isAgreed) {
      if (this.#received.length < HANDSHAKE_BYTES) return
      this.#received = this.#received.subarray(HANDSHAKE_BYTES)
      this.#isAgreed = true
      this.#agreed.resolve()
    }
    while (this.#received.length >= REPLY_BYTES) {
      const reply = this.#received
      const [error, cookie] = [reply.readUInt32BE(4), reply.readBigUInt64BE(8)]
      const call = this.#calls.get(cookie)
      if (call === undefined || reply.readUInt32BE() !== REPLY_MAGIC) return this.close()
      const end = REPLY_BYTES + (error === 0 ? call.replyBytes : 0)
      if (reply.length < end) return
      this.#received = reply.subarray(end)
      this.#calls.delete(cookie)
      if (error === 0) call.resolve(reply.subarray(REPLY_BYTES, end))
      else call.reject(new DiskError(`a ${call.what} was answered with error ${error}`))
    }
  }
}
