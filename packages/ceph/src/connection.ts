import { type Logger, VolumeIoError } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { pause, unlessAborted } from '@mycelium/interface/system'
import type { NbdRequest } from '@mycelium/storage/engine'
import { RETRY_MS } from './constants.ts'
import type { ImageServer } from './image-server.ts'

/** The NBD error `ESHUTDOWN`, which is also what Ceph answers a blocklisted client. */
const BLOCKLISTED = 108

interface ConnectionInit {
  readonly id: string
  readonly logger: Logger | undefined
  /** Aborts when the volume is closed or fenced. */
  readonly signal: AbortSignal
  start(): Promise<ImageServer>
  /** Returns true if requests should fail with this error of `start`, instead of waiting. */
  isFinal(error: unknown): boolean
  /** Is called when a server has ended after it has finished all its writes. */
  onDrained?(): Promise<void>
}

/** Sends requests to an image. It starts a server on demand, and replaces one that has failed. */
export class ImageConnection {
  readonly #init: ConnectionInit
  #starting: Promise<ImageServer> | undefined
  #server: ImageServer | undefined
  #stopping: Promise<void> | undefined

  constructor(init: ConnectionInit) {
    this.#init = init
  }

  connect(): Promise<ImageServer> {
    return (this.#starting ??= this.#start())
  }

  async send(request: NbdRequest, signal: AbortSignal): Promise<void> {
    for (;;) {
      signal.throwIfAborted()
      const server = await unlessAborted(this.connect(), signal)
      const error = await unlessAborted(server.line.ask(request), signal)
      if (error === 0) return
      if (error !== undefined && error !== BLOCKLISTED)
        throw new VolumeIoError(this.#init.id, `Ceph returned error ${error}`)
      if (server === this.#server) await this.disconnect()
    }
  }

  /** Stops the server, if one has started. The next request starts another. */
  async disconnect(): Promise<void> {
    const server = this.#server
    if (server) {
      this.#server = this.#starting = undefined
      this.#stopping = server.stop().then(async (isDrained) => {
        if (isDrained) await this.#init.onDrained?.()
      })
    }
    await this.#stopping
  }

  async #start(): Promise<ImageServer> {
    const { id, logger, signal } = this.#init
    await this.#stopping
    for (let logged = ''; ; await pause(RETRY_MS, signal)) {
      try {
        return (this.#server = await this.#init.start())
      } catch (error) {
        signal.throwIfAborted()
        if (this.#init.isFinal(error)) {
          this.#starting = undefined
          throw error
        }
        const why = messageOf(error)
        if (why !== logged) logger?.log('warn', 'a volume waits for Ceph', { id, why })
        logged = why
      }
    }
  }
}
