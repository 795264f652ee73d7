import type { Duplex } from 'node:stream'
import type { Conversation } from './command-spec.ts'
import { UsageError } from '../errors.ts'

/** The maximum size of a frame. An input may list 100,000 files. */
export const FRAME_BYTES_MAX: number = 32 * 1_048_576
const HEAD_BYTES = 5
/**
 * The frame kinds, by wire number. All but `bytes` hold JSON. A `pulse` is the daemon's heartbeat.
 */
const KINDS = ['message', 'bytes', 'pulse', 'result', 'failure'] as const
type Kind = (typeof KINDS)[number]

/** One end of a streamed command's connection. */
export class FramedSocket implements Conversation {
  readonly #socket: Duplex
  readonly #closed = new AbortController()
  readonly closed: AbortSignal = this.#closed.signal
  #wake = (): void => {}

  /** @param head - the bytes that arrived after the HTTP headers */
  constructor(socket: Duplex, head: Uint8Array) {
    this.#socket = socket
    socket.unshift(head)
    socket.on('error', () => {}) // a 'close' event follows
    socket.on('end', () => socket.destroy())
    socket.on('close', () => {
      this.#closed.abort(new Error('the connection has ended'))
      this.#wake()
    })
    socket.on('readable', () => {
      if (socket.readableLength === 0) socket.read() // detects the end while nobody is reading
      this.#wake()
    })
  }

  async send(message: object): Promise<void> {
    await this.write(message instanceof Uint8Array ? 'bytes' : 'message', message)
  }

  async receive(): Promise<unknown> {
    return (await this.read()).content
  }

  async write(kind: Kind, content: unknown): Promise<void> {
    const bytes = content instanceof Uint8Array ? content : Buffer.from(JSON.stringify(content))
    checkLength(bytes.byteLength)
    const head = Buffer.alloc(HEAD_BYTES, KINDS.indexOf(kind))
    head.writeUInt32BE(bytes.byteLength, 1)
    await new Promise<void>((resolve, reject) => {
      this.#socket.write(Buffer.concat([head, bytes]), (error) =>
        error ? reject(error) : resolve(),
      )
    })
  }

  async read(): Promise<{ readonly kind: Kind; readonly content: unknown }> {
    const head = await this.#take(HEAD_BYTES)
    const kind = KINDS[head.readUInt8(0)]
    if (kind === undefined) throw new UsageError('a frame has an unknown kind')
    const bytes = await this.#take(checkLength(head.readUInt32BE(1)))
    try {
      return { kind, content: kind === 'bytes' ? bytes : JSON.parse(bytes.toString()) }
    } catch {
      // The parser's message quotes the text, which may be secret.
      throw new UsageError('a message must be JSON')
    }
  }

  async #take(count: number): Promise<Buffer> {
    const parts: Buffer[] = []
    for (let lacking = count; lacking > 0;) {
      this.closed.throwIfAborted()
      const part = this.#socket.read(
        Math.min(lacking, this.#socket.readableLength || 1),
      ) as Buffer | null
      if (part === null) await new Promise<void>((resolve) => (this.#wake = resolve))
      else parts.push(part)
      lacking -= part?.byteLength ?? 0
    }
    return Buffer.concat(parts)
  }
}

function checkLength(bytes: number): number {
  if (bytes <= FRAME_BYTES_MAX) return bytes
  throw new UsageError(`a message must have at most ${FRAME_BYTES_MAX} bytes, got ${bytes}`)
}
