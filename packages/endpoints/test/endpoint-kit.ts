/** Test services, and a world of instances and endpoints connected by in-memory channels. */
import { createServer as createHttpServer, type RequestListener } from 'node:http'
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'
import { createSystemClock } from '@mycelium/identity'
import type { Clock, NodeId } from '@mycelium/interface'
import {
  createEndpoint,
  type Endpoint,
  type EndpointInit,
  type InstanceServer,
  serveInstances,
} from '../src/index.ts'
import { MemoryNetwork } from './memory-channels.ts'

export const HOST = '127.0.0.1'
export const SERVICE = 'web'

/** A service on its own port, with its connections. */
export interface Service extends AsyncDisposable {
  readonly port: number
  readonly sockets: ReadonlySet<Socket>
}

export async function listenHttp(onRequest: RequestListener): Promise<Service> {
  return await listening(createHttpServer(onRequest))
}

export async function listenTcp(onSocket: (socket: Socket) => void): Promise<Service> {
  return await listening(createServer({ allowHalfOpen: true }, onSocket))
}

export async function listening(server: Server): Promise<Service> {
  const sockets = new Set<Socket>()
  server.on('connection', (socket: Socket) => {
    sockets.add(socket)
    socket.on('error', () => {})
    socket.once('close', () => sockets.delete(socket))
  })
  await new Promise<void>((resolve) => {
    server.listen({ host: HOST, port: 0 }, resolve)
  })
  const { port } = server.address() as AddressInfo
  return {
    port,
    sockets,
    [Symbol.asyncDispose]: async () => {
      for (const socket of sockets) socket.destroy()
      await new Promise<void>((resolve) => {
        server.close(() => resolve())
      })
    },
  }
}

/** Instances that are connected by in-memory channels, and an endpoint for them. */
export class World implements AsyncDisposable {
  readonly network: MemoryNetwork = new MemoryNetwork()
  readonly clock: Clock
  readonly #stack = new AsyncDisposableStack()
  readonly servers: Map<NodeId, InstanceServer> = new Map<NodeId, InstanceServer>()

  constructor(clock: Clock = createSystemClock()) {
    this.clock = clock
  }

  async instance(name: string, service: Service): Promise<NodeId> {
    const node = name as NodeId
    this.#stack.use(service)
    const server = serveInstances(
      { channels: this.network.provider(node), clock: this.clock },
      { services: { [SERVICE]: { host: HOST, port: service.port } } },
    )
    this.#stack.use(server)
    await server.start()
    this.servers.set(node, server)
    return node
  }

  async endpoint(init: Partial<EndpointInit> = {}): Promise<Endpoint> {
    const endpoint = createEndpoint(
      { channels: this.network.provider('client' as NodeId), clock: this.clock },
      {
        service: SERVICE,
        listen: { host: HOST, port: 0 },
        instances: [...this.servers.keys()].map((node) => ({ node })),
        ...init,
      },
    )
    this.#stack.use(endpoint)
    await endpoint.start()
    return endpoint
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#stack.disposeAsync()
  }
}

export function portOf({ address }: Endpoint): number {
  if (address === undefined || 'path' in address) throw new Error('it listens on no port')
  return address.port
}

export async function connectTo(endpoint: Endpoint): Promise<Socket> {
  const socket = connect({ host: HOST, port: portOf(endpoint), allowHalfOpen: true })
  socket.on('error', () => {})
  await new Promise<void>((resolve) => {
    socket.once('connect', resolve)
    socket.once('close', () => resolve()) // It was refused before 'connect' was emitted.
  })
  return socket
}

/** The time limit for one wait. */
const UNTIL_MS = 60_000

/** Yields to the event loop until the condition holds. */
export async function until(condition: () => boolean, untilMs: number = UNTIL_MS): Promise<void> {
  const deadline = performance.now() + untilMs
  while (!condition()) {
    if (performance.now() > deadline) throw new Error(`not within ${untilMs} ms: ${condition}`)
    await new Promise((resolve) => {
      setImmediate(resolve)
    })
  }
}
