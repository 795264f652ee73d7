import { ConnectionSet } from '@mycelium/access/component'
import { pause } from '@mycelium/interface/system'
import type { Context } from './context.ts'
import { Forwarder, type ForwarderInit } from './forwarder.ts'

/**
 * How long connections outlast the port. The holder's last message must pass, or the other side
 * would take a removal for an outage, and keep its streams open.
 */
const LINGER_MS = 1_000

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
    const { clock } = this.#context
    if (this.#forwarder.stopListening()) await pause(LINGER_MS, new AbortController().signal, clock)
    this.#forwarder[Symbol.dispose]()
    await this.#shared?.[Symbol.asyncDispose]()
  }
}
