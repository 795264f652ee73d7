import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { setTimeout } from 'node:timers/promises'

/** The delay between connection attempts. */
const RETRY_MS = 100
/** The connect timeout. The kernel retries only after seconds, which would count as boot time. */
const CONNECT_MS_MAX = 200
/** The timeout for the first response. A guest that is still booting may drop the request. */
const GREETING_MS_MAX = 5_000

export interface RowWriterInit {
  readonly host: string
  readonly port: number
  /** The number of rows that the server acknowledged to earlier clients. */
  readonly acknowledged: number
}

export type RowEvent =
  /** The first event: how many previously acknowledged rows are missing. */
  | { readonly type: 'found'; readonly missing: number }
  /** The server has committed all rows up to this number. */
  | { readonly type: 'acknowledged'; readonly row: number }

/**
 * A PostgreSQL client that checks the acknowledged rows, and then inserts numbered rows over one
 * connection, each in its own transaction.
 */
export async function writeRows(
  { host, port, acknowledged }: RowWriterInit,
  tell: (event: RowEvent) => void,
  signal: AbortSignal,
): Promise<never> {
  const postgres = await untilThere({ host, port }, signal)
  await postgres.query('create table if not exists rows (number int primary key)')
  const [found] = await postgres.query(`select count(*) from rows where number <= ${acknowledged}`)
  tell({ type: 'found', missing: acknowledged - Number(found) })
  // There may be one more row, since the outcome of the last insert is unknown.
  const [last] = await postgres.query('select coalesce(max(number), 0) from rows')
  for (let row = Number(last) + 1; ; row++) {
    await postgres.query(`insert into rows values (${row})`)
    tell({ type: 'acknowledged', row })
  }
}

type Address = Pick<RowWriterInit, 'host' | 'port'>

/** Retries until it is connected, since the guest may still be booting. */
async function untilThere(address: Address, signal: AbortSignal): Promise<Postgres> {
  for (;;) {
    try {
      return await Postgres.connect(address, signal)
    } catch {
      await setTimeout(RETRY_MS, undefined, { signal })
    }
  }
}

/** A minimal client for PostgreSQL's protocol 3.0: one connection, one query at a time. */
class Postgres {
  readonly #socket: Socket
  readonly #messages: AsyncIterator<Message>

  private constructor(socket: Socket) {
    this.#socket = socket
    this.#messages = messagesOf(socket)
  }

  static async connect(address: Address, signal: AbortSignal): Promise<Postgres> {
    const socket = connect({ ...address, noDelay: true })
    const limit = AbortSignal.any([signal, AbortSignal.timeout(GREETING_MS_MAX)])
    const end = (): void => void socket.destroy(limit.reason as Error)
    limit.addEventListener('abort', end)
    try {
      await once(socket, 'connect', { signal: AbortSignal.timeout(CONNECT_MS_MAX) })
      const postgres = new Postgres(socket)
      postgres.#send('', '\0\x03\0', 'user', 'postgres', '')
      await postgres.#answer()
      return postgres
    } catch (error) {
      socket.destroy()
      throw error
    } finally {
      limit.removeEventListener('abort', end)
    }
  }

  /** Runs a query, and returns the first column of each row. */
  async query(text: string): Promise<readonly string[]> {
    this.#send('Q', text)
    return await this.#answer()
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
      if (type === 'E') throw new Error(content.toString().replaceAll('\0', ' '))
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
