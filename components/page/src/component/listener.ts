/** Accepts the page's connections. The code that speaks HTTP is loaded for the first of them. */
import { once } from 'node:events'
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import { ConnectionSet } from '@mycelium/access/component'
import { PortError } from '@mycelium/component'
import { type Certificates, SHARED } from './certificates.ts'
import type { Context } from './context.ts'
import type { Site } from './http/site.ts'

/** The ports of the shared address. Plain HTTP gets a redirect. */
export const SHARED_PORTS = [80, 443]

export class Listener implements AsyncDisposable {
  readonly #context: Context
  readonly #certificates: Certificates
  readonly #connections = new ConnectionSet()
  readonly #shared: AsyncDisposable
  #own: Server | undefined
  #site: Site | undefined

  /** Makes this node a candidate for the shared address. */
  constructor(context: Context, certificates: Certificates) {
    this.#context = context
    this.#certificates = certificates
    this.#shared = context.networkAddress.serve({
      ports: SHARED_PORTS,
      accept: (socket, client) => this.#accept(socket, { client, owner: SHARED }),
    })
  }

  /** The port on this machine's own addresses, once it listens there. */
  get port(): number | undefined {
    return (this.#own?.address() as AddressInfo | undefined)?.port
  }

  /** Listens on this machine's own addresses. Rejects with a `PortError` if it cannot. */
  async listen(port: number): Promise<void> {
    const { access, membership } = this.#context
    const server = createServer({ noDelay: true }, (socket) =>
      this.#accept(socket, { client: socket.remoteAddress ?? '', owner: membership.node }),
    )
    await once(server.listen({ host: access.listenHost, port }), 'listening').catch(
      (cause: NodeJS.ErrnoException) => {
        throw new PortError('pagePort', cause)
      },
    )
    this.#own = server.on('error', () => {}) // a failed accept(2) loses only that connection
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#own?.close()
    await this.#shared[Symbol.asyncDispose]()
    this.#connections[Symbol.dispose]()
  }

  #accept(socket: Socket, { client, owner }: { client: string; owner: string }): void {
    socket.on('error', () => {}) // a 'close' event follows
    if (!this.#connections.admitStranger(socket, client)) return
    const serve = async (): Promise<void> => {
      const credentials = this.#certificates.credentialsOf(owner)
      const { Site } = await import('./http/site.ts')
      this.#site ??= new Site(this.#context)
      const recognize = (): void => this.#connections.recognize(socket)
      if (credentials) this.#site.serve(socket, { client, credentials, recognize })
      else socket.destroy()
    }
    serve().catch((error: unknown) => {
      this.#context.logger.log('warn', 'the page cannot be served', { error: String(error) })
      socket.destroy()
    })
  }
}
