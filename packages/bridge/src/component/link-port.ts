import { ConnectionSet } from '@mycelium/access/component'
import type { Context } from './context.ts'
import { Forwarder, type ForwarderInit } from './forwarder.ts'

/**
 * The port at which the other side dials a bridge. Every full node listens there, also at the
 * network's own address, and leads the encrypted connections to the holder. So it does not matter
 * to which of them a router forwards the port.
 */
export class LinkPort implements AsyncDisposable {
  readonly #context: Context
  readonly #port: number
  readonly #forwarder: Forwarder
  #shared: AsyncDisposable | undefined

  constructor(context: Context, { port, open }: Pick<ForwarderInit, 'port' | 'open'>) {
    const connections = new ConnectionSet()
    this.#context = context
    this.#port = port
    this.#forwarder = new Forwarder({
      ...{ host: context.access.listenHost, port, open },
      admit: (socket, client) => connections.admit(socket, client),
    })
  }

  /** Starts to listen, unless it does. Rejects if the port is taken. */
  async listen(): Promise<void> {
    this.#shared ??= this.#context.networkAddress.serve({
      ports: [this.#port],
      accept: (socket, client) => this.#forwarder.accept(socket, client),
    })
    await this.#forwarder.listen()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#forwarder[Symbol.dispose]()
    await this.#shared?.[Symbol.asyncDispose]()
  }
}
