import { createServer, type Server } from 'node:net'
import type { Finding } from '@mycelium/component'
import { cutOff, joinStreams, listenOn } from '@mycelium/endpoints'
import type { InnerServices } from '@mycelium/endpoints/component'
import type { NodeId } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { Serial } from '@mycelium/interface/serial'
import { CONNECTIONS_MAX } from '../constants.ts'
import type { ProcessAddress, ProcessDefinition } from '../core/definition.ts'
import { FINDINGS } from './findings.ts'

/** An address that is kept for a process that is starting. Disposing it frees an unused one. */
export interface Reservation extends Disposable {
  readonly address: ProcessAddress
}

/** Listens on the addresses that the process table names for this node. */
export class Listeners implements AsyncDisposable {
  readonly #self: NodeId
  readonly #services: InnerServices
  /** The servers and the reasons for missing ones, by the id of their process. */
  readonly #servers = new Map<string, Server>()
  readonly #faults = new Map<string, Finding>()
  /** The servers of reservations, by {@link reservationKey}. */
  readonly #reserved = new Map<string, Server>()
  readonly #passes = new Serial()

  constructor(self: NodeId, services: InnerServices) {
    this.#self = self
    this.#services = services
  }

  get faults(): ReadonlyMap<string, Finding> {
    return this.#faults
  }

  /**
   * Binds an address before its process exists, and replaces port 0. The process later gets the
   * same socket, so that no other program can take the port. Rejects with `ERR_ENDPOINTS_LISTEN`.
   */
  async reserve(name: string, wanted: ProcessAddress): Promise<Reservation> {
    const { server, address } = await bind(wanted)
    const key = reservationKey(name, address)
    this.#reserved.set(key, server)
    return {
      address,
      [Symbol.dispose]: () => {
        if (this.#reserved.get(key) !== server) return
        this.#reserved.delete(key)
        server.close()
      },
    }
  }

  async reconcile(definitions: readonly ProcessDefinition[]): Promise<void> {
    const own = definitions.filter(
      ({ address }) => address && (address.node ?? this.#self) === this.#self,
    )
    const ids = new Set(own.map(({ id }) => id))
    await this.#passes.run(async () => {
      for (const id of [...this.#servers.keys(), ...this.#faults.keys()]) {
        if (ids.has(id)) continue
        this.#servers.get(id)?.close()
        this.#servers.delete(id)
        this.#faults.delete(id)
      }
      for (const definition of own)
        if (!this.#servers.has(definition.id)) await this.#open(definition)
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.reconcile([])
  }

  async #open({ id, name, address }: ProcessDefinition): Promise<void> {
    const key = reservationKey(name, address!)
    const reserved = this.#reserved.get(key)
    this.#reserved.delete(key)
    try {
      const server = reserved ?? (await bind(address!)).server
      server.off('connection', cutOff).on('connection', (socket) => {
        // A client that keeps its end open must not keep the daemon from exiting.
        if (this.#services.has(name)) joinStreams(socket.unref(), this.#services.connect(name))
        else cutOff(socket)
      })
      this.#servers.set(id, server)
      this.#faults.delete(id)
    } catch (error) {
      this.#faults.set(id, FINDINGS['process-address']({ process: name, error: messageOf(error) }))
    }
  }
}

function reservationKey(name: string, { host, port }: ProcessAddress): string {
  return `${name} ${host} ${port}`
}

/** Starts a server that cuts off its clients, until it is given another listener. */
async function bind({
  host,
  port,
}: ProcessAddress): Promise<{ readonly server: Server; readonly address: ProcessAddress }> {
  const server = createServer({ allowHalfOpen: true, noDelay: true, keepAlive: true }, cutOff)
  server.maxConnections = 2 * CONNECTIONS_MAX
  const bound = await listenOn(server, { host, port })
  // A failed accept, as without free descriptors, concerns only that client.
  return { server: server.on('error', () => {}), address: { host, port, ...bound } }
}
