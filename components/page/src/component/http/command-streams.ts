/** Runs the commands of browsers, and carries their messages in both directions (see wire.ts). */
import { randomUUID } from 'node:crypto'
import { PassThrough } from 'node:stream'
import { ConflictError, type RemoteCaller, UsageError } from '@mycelium/component'
import { unlessAborted } from '@mycelium/interface/system'
import * as z from 'zod'
import { type CommandLine, HEARTBEAT_MS } from '../../wire.ts'
import type { Context } from '../context.ts'
import { type Exchange, readJson, sendJson } from './exchange.ts'

/** The size and the time of a command's input, and how many one caller may be sending. */
const INPUT_BYTES_MAX = 2 ** 20
const INPUT_MS_MAX = 30_000
const INPUTS_MAX = 16
/** The size of one message to a running command, and how many may wait for it. */
const MESSAGE_BYTES_MAX = 2 ** 16
const MESSAGES_MAX = 32
/** How long a detached command may run. */
const DETACHED_MS_MAX = 6 * 3_600_000

const streamInput = z.union([
  z.object({ message: z.looseObject({}) }).transform(({ message }) => message),
  z.object({ bytes: z.base64() }).transform(({ bytes }) => Buffer.from(bytes, 'base64')),
])

interface Run {
  readonly caller: RemoteCaller
  readonly name: string
  /** True if the command goes on without its browser, as when a phone locks during a deploy. */
  readonly isDetached: boolean
}

export class CommandStreams {
  readonly #context: Context
  /** The unread messages of each running command, by a secret id that only its caller gets. */
  readonly #inboxes = new Map<string, PassThrough>()
  /** The caller of each command whose input is still arriving. */
  readonly #arriving = new Map<Exchange, string>()

  constructor(context: Context) {
    this.#context = context
  }

  async run(exchange: Exchange, { caller, name, isDetached }: Run): Promise<void> {
    const { response, signal: closed } = exchange
    const signal = isDetached ? AbortSignal.timeout(DETACHED_MS_MAX) : closed
    const send = (line: CommandLine): Promise<void> => write(exchange, JSON.stringify(line))
    const [stream, inbox] = [randomUUID(), new PassThrough({ objectMode: true })]
    const messages = inbox[Symbol.asyncIterator]()
    // A browser repeats a request that got no headers, so they leave before the command runs.
    response.writeHead(200, { 'content-type': 'application/x-ndjson' })
    const heartbeat = setInterval(() => void write(exchange, ''), HEARTBEAT_MS).unref()
    this.#inboxes.set(stream, inbox)
    try {
      await send({ stream })
      const outcome = await this.#context.callAs(caller, {
        name,
        input: () => this.#readInput(exchange, caller),
        signal,
        conversation: {
          send: async (message) => {
            signal.throwIfAborted()
            const isBytes = message instanceof Uint8Array
            await send(isBytes ? { bytes: Buffer.from(message).toString('base64') } : { message })
          },
          receive: async (): Promise<unknown> =>
            (await unlessAborted(messages.next(), closed)).value,
        },
      })
      await send(outcome)
    } finally {
      clearInterval(heartbeat)
      this.#inboxes.delete(stream)
      response.end()
    }
  }

  /** Passes a message to a running command. */
  async pass(exchange: Exchange, stream: string): Promise<void> {
    const inbox = this.#inboxes.get(stream)
    if (inbox === undefined) throw new UsageError('the command has ended')
    const { data } = streamInput.safeParse(await readJson(exchange, MESSAGE_BYTES_MAX))
    if (data === undefined) throw new UsageError('the message is malformed')
    if (inbox.readableLength + inbox.writableLength >= MESSAGES_MAX)
      throw new ConflictError('the command does not read its input')
    inbox.write(data)
    sendJson(exchange, 200, {})
  }

  /** The limits of running commands apply only after the input, so this has its own. */
  async #readInput(exchange: Exchange, { name }: RemoteCaller): Promise<unknown> {
    if ([...this.#arriving.values()].filter((one) => one === name).length >= INPUTS_MAX)
      throw new ConflictError(`${name} is sending ${INPUTS_MAX} commands already`)
    this.#arriving.set(exchange, name)
    const late = setTimeout(() => exchange.response.destroy(), INPUT_MS_MAX)
    try {
      return await unlessAborted(readJson(exchange, INPUT_BYTES_MAX), exchange.signal)
    } finally {
      clearTimeout(late)
      this.#arriving.delete(exchange)
    }
  }
}

/** Writes a line, and resolves when it has left or the client is gone. */
async function write({ response, signal, keepOpen }: Exchange, line: string): Promise<void> {
  if (signal.aborted || response.writableEnded) return
  const written = new Promise((resolve) => response.write(`${line}\n`, resolve))
  await unlessAborted(written, signal).then(keepOpen, () => {})
}
