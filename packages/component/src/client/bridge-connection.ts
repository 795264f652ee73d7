/** Connects to the command interface of the other side of a bridge, through the local daemon. */
import { channel } from 'node:diagnostics_channel'
import { once } from 'node:events'
import { type IncomingMessage, request } from 'node:http'
import { connect, type Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { FramedSocket } from '../commands/framed-socket.ts'
import type { RemoteConnection } from './remote-connection.ts'
import { type Failure, RemoteError } from '../commands/remote-error.ts'
import { STALE_CHANNEL, STALE_HEADER } from './remote-target.ts'

/** How long the local daemon may be silent before the connection is made. It sends heartbeats. */
const SILENCE_MS_MAX = 15_000
/** The largest frame of the local daemon's stream. */
const PART_BYTES_MAX = 2 ** 20

type Done = (error?: Error | null) => void

/** Rejects with the local daemon's refusal as a `RemoteError`, or with the error of its socket. */
export async function connectBridge(
  { name, local }: { readonly name: string; readonly local: string },
  signal: AbortSignal | undefined,
): Promise<RemoteConnection> {
  const socket = connect({ path: local, ...(signal && { signal }) })
  socket.setTimeout(SILENCE_MS_MAX, () => socket.destroy(new Error('it is silent')))
  try {
    const path = '/v1/commands/bridge.commands'
    const asked = request({ createConnection: () => socket, method: 'CONNECT', path })
    const [, , head] = (await once(asked.end(), 'connect')) as [IncomingMessage, Socket, Buffer]
    const frames = new FramedSocket(socket, head)
    await frames.send({ name })
    await next(frames) // the message that says that it is connected
    return {
      socket: new Tunnel(socket.setTimeout(0), frames),
      headers: {},
      learn: async ({ headers }) => {
        if (STALE_HEADER in headers) channel(STALE_CHANNEL).publish({})
      },
    }
  } catch (error) {
    socket.destroy()
    throw error
  }
}

/** Returns the next message or bytes, or null after the last. */
async function next(frames: FramedSocket): Promise<unknown> {
  for (;;) {
    const { kind, content } = await frames.read()
    if (kind === 'failure') {
      const { error, status } = content as { error: Failure; status: number }
      throw new RemoteError(error, status)
    }
    if (kind !== 'pulse') return kind === 'result' ? null : content
  }
}

/** The connection that the local daemon relays, with the idle timer that HTTP requests use. */
class Tunnel extends Duplex {
  readonly #socket: Socket
  readonly #frames: FramedSocket
  #idle: NodeJS.Timeout | undefined

  constructor(socket: Socket, frames: FramedSocket) {
    super()
    this.#socket = socket
    this.#frames = frames
  }

  setTimeout(ms: number): this {
    clearTimeout(this.#idle)
    this.#idle = ms > 0 ? setTimeout(() => this.emit('timeout'), ms).unref() : undefined
    return this
  }

  override _read(): void {
    next(this.#frames).then(
      (bytes) => {
        this.#idle?.refresh()
        this.push(bytes)
      },
      (error: Error) => this.destroy(error),
    )
  }

  override _write(chunk: Buffer, _: BufferEncoding, done: Done): void {
    this.#send(chunk).then(() => done(), done)
  }

  override _destroy(error: Error | null, done: Done): void {
    this.setTimeout(0)
    this.#socket.destroy()
    done(error)
  }

  async #send(chunk: Buffer): Promise<void> {
    for (let at = 0; at < chunk.length; at += PART_BYTES_MAX)
      await this.#frames.send(chunk.subarray(at, at + PART_BYTES_MAX))
  }
}
