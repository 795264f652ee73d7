import { addAbortListener, once } from 'node:events'
import { connect, type Socket } from 'node:net'

/** The timeout for the first response. A guest that is still booting may drop the request. */
const GREETING_MS_MAX = 5_000

interface Address {
  readonly host: string
  readonly port: number
}

/** A minimal client for PostgreSQL's protocol 3.0: one connection, one query at a time. */
export class Postgres {
  readonly #socket: Socket
  readonly #messages: AsyncIterator<Message>

  private constructor(socket: Socket) {
    this.#socket = socket
    this.#messages = messagesOf(socket)
  }

  static async connect(
    address: Address,
    signal: AbortSignal,
    connectMs: number,
  ): Promise<Postgres> {
    const socket = connect({ ...address, noDelay: true })
    const limit = AbortSignal.any([signal, AbortSignal.timeout(GREETING_MS_MAX)])
    using _ = addAbortListener(limit, () => socket.destroy(limit.reason as Error))
    try {
      await once(socket, 'connect', { signal: AbortSignal.timeout(connectMs) })
      const postgres = new Postgres(socket)
      postgres.#send('', '\0\x03\0', 'user', 'postgres', '')
      await postgres.#answer()
      return postgres
    } catch (error) {
      socket.destroy()
      throw error
    }
  }

  /** Runs a query, and returns the first column of each row. */
  async query(text: string): Promise<readonly string[]> {
    this.#send('Q', text)
    return await this.#answer()
  }

  /** Ends the connection, and makes a query that waits reject. */
  close(reason?: Error): void {
    this.#socket.on('error', () => {}).destroy(reason)
  }

  /** Sends a message. The startup message has an empty type. */
  #send(type: string, ...texts: readonly string[]): void {
    const content = Buffer.from(texts.map((text) => `${text}\0`).join(''))
    const length = Buffer.alloc(4)
    length.writeUInt32BE(content.length + 4)
    this.#socket.write(Buffer.concat([Buffer.from(type), length, content]))
  }

  async #answer(): Promise<readonly string[]> {
    const values: string[] = []
    for (;;) {
      const { done, value: message } = await this.#messages.next()
      if (done === true) throw new Error('the connection was closed')
      const { type, content } = message
      if (type === 'Z') return values
      // Each field of an error is a letter and a text. M is the message.
      if (type === 'E') throw new Error(/(?:^|\0)M([^\0]*)/.exec(content.toString())?.[1])
      // A data row starts with the column count and the length of the first column.
      if (type === 'D') values.push(content.toString('utf8', 6, 6 + content.readInt32BE(2)))
    }
  }
}

interface Message {
  readonly type: string
  readonly content: Buffer
}

async function* messagesOf(socket: Socket): AsyncGenerator<Message, undefined> {
  let received = Buffer.alloc(0)
  for await (const bytes of socket as AsyncIterable<Buffer>) {
    received = Buffer.concat([received, bytes])
    while (received.length >= 5) {
      const end = 1 + received.readUInt32BE(1)
      if (received.length < end) break
      yield { type: received.toString('latin1', 0, 1), content: received.subarray(5, end) }
      received = received.subarray(end)
    }
  }
  return undefined
}
