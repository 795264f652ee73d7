/** Connects git in its sandbox to one server, if the guests of the namespace may reach that. */
import { lookup } from 'node:dns/promises'
import { createServer } from 'node:http'
import type { Server, Socket } from 'node:net'
import { addAbortSignal, type Duplex, pipeline } from 'node:stream'
import { ForbiddenError, NotReadyError } from '@mycelium/component'
import { DEFAULT_NAMESPACE } from '@mycelium/component/core'
import { NAMESPACES_PREFIX, namespaceStore } from '@mycelium/component/records'
import { connectAsGuest } from '@mycelium/gateway'
import { messageOf } from '@mycelium/interface/errors'
import { placeOfAddress } from '@mycelium/lan'
import type { RepositoryAddress } from '../../core/git/address.ts'
import type { Call } from '../call.ts'
import type { Context } from '../context.ts'

/** The most connections of one fetch at a time. Git uses one after the other. */
const CONNECTIONS_MAX = 8

/**
 * Resolves a server's name once, so that it cannot lead elsewhere after the check. Rejects with
 * `ERR_NODE_FORBIDDEN` if the guests of the namespace could not connect to it.
 */
export async function findServer(
  context: Context,
  { host, namespace }: { readonly host: string; readonly namespace: string },
  call: Call,
): Promise<string> {
  const { signal } = call
  const { address } = await lookup(host, { family: 4 }).catch((cause: unknown) => {
    throw new NotReadyError(`${host} has no IPv4 address`, { fix: 'check the URL', cause })
  })
  const { subnets = [] } = await context.call('house.list', {}, call)
  const place = placeOfAddress(address, subnets)
  if (place === 'internet') return address
  // A dev network has no other machine, and no LAN but its loopback interface.
  if (place !== 'lan' && !(place === 'loopback' && context.isDev))
    throw new ForbiddenError(`no guest may reach ${host}`, {
      remedy: "give the server's LAN address",
    })
  if (namespace === DEFAULT_NAMESPACE) return address
  const found = await namespaceStore(context).read(NAMESPACES_PREFIX + namespace, { signal })
  if (found?.value?.reachesLan) return address
  throw new ForbiddenError(
    `${host} is not on the Internet, and ${namespace} may not reach the LAN. ` +
      `To do, as admin: mycelium namespace set ${namespace} --lan`,
  )
}

/** Serves a listener of the sandbox: as an HTTP proxy for one server, or as that SSH server. */
export class Relay {
  /** Why a connection has failed or was refused. Git sees only that it has ended. */
  problem: string | undefined
  readonly #listener: Server
  readonly #sockets = new Set<Duplex>()

  /** @param ip - the result of {@link findServer} */
  constructor(listener: Server, { protocol, host, port }: RepositoryAddress, ip: string) {
    this.#listener = listener
    const pass = async (client: Duplex, greeting: string): Promise<void> => {
      const closed = new AbortController()
      client.once('close', () => closed.abort())
      try {
        const server = this.#track(await connectAsGuest({ ip, port }, closed))
        addAbortSignal(closed.signal, server)
        client.write(greeting)
        pipeline(client, server, client, () => {})
      } catch (error) {
        if (closed.signal.aborted) return
        this.problem = `${host} cannot be reached: ${messageOf(error)}`
        client.destroy()
      }
    }
    const proxy = createServer().on('connect', ({ url }, client: Duplex) => {
      if (url === `${host}:${port}`) return void pass(client, 'HTTP/1.1 200 OK\r\n\r\n')
      this.problem = `${host} redirects to another server, which is not followed`
      client.destroy()
    })
    listener.maxConnections = CONNECTIONS_MAX
    listener.on('error', (error) => (this.problem = messageOf(error)))
    listener.on('connection', (client) => {
      this.#track(client)
      if (protocol === 'ssh') void pass(client, '')
      else proxy.emit('connection', client)
    })
  }

  [Symbol.dispose](): void {
    this.#listener.close()
    for (const socket of this.#sockets) socket.destroy()
  }

  /** Git reports a connection that breaks. */
  #track(socket: Socket): Socket {
    this.#sockets.add(socket)
    return socket.on('error', () => {}).on('close', () => this.#sockets.delete(socket))
  }
}
