import { createServer, type Server } from 'node:net'
import type { Fault } from '@mycelium/component'
import { cutOff, joinStreams, listenOn } from '@mycelium/endpoints'
import type { InnerServices } from '@mycelium/endpoints/component'
import type { NodeId } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { Serial } from '@mycelium/interface/serial'
import { CONNECTIONS_MAX } from '../constants.ts'
import type { ProcessAddress, ProcessDefinition } from '../core/definition.ts'

/** Listens on the addresses that the process table names for this node. */
export class Listeners implements AsyncDisposable {
  readonly #self: NodeId
  readonly #services: InnerServices
  /** The servers and the reasons for missing ones, by the id of their process. */
  readonly #servers = new Map<string, Server>()
  readonly #faults = new Map<string, Fault>()
  readonly #passes = new Serial()

  constructor(self: NodeId, services: InnerServices) {
    this.#self = self
    this.#services = services
  }

  get faults(): ReadonlyMap<string, Fault> {
    return this.#faults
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
    const server = createServer(
      { allowHalfOpen: true, noDelay: true, keepAlive: true },
      (socket) => {
        // A client that keeps its end open must not keep the daemon from exiting.
        if (this.#services.has(name)) joinStreams(socket.unref(), this.#services.connect(name))
        else cutOff(socket)
      },
    )
    server.maxConnections = 2 * CONNECTIONS_MAX
    try {
      await listenOn(server, { host: address!.host, port: address!.port })
      // A failed accept, as without free descriptors, concerns only that client.
      this.#servers.set(
        id,
        server.on('error', () => {}),
      )
      this.#faults.delete(id)
    } catch (error) {
      const message = `the process ${name} ${messageOf(error)}`
      const fix = `free the address, or run mycelium endpoint open ${name} --listen HOST:PORT`
      this.#faults.set(id, { name: 'process-address', message, fix })
    }
  }
}

/** Checks that an address is free, and replaces port 0. Rejects with `ERR_ENDPOINTS_LISTEN`. */
export async function tryAddress(address: ProcessAddress): Promise<ProcessAddress> {
  const server = createServer((socket) => socket.destroy())
  const bound = await listenOn(server, address)
  server.close()
  return { ...address, ...bound }
}
