/**
 * The server that `etcdListen` enables. It needs the shared state to start, so it keeps retrying.
 */
import { isIPv6 } from 'node:net'
import { hostname, networkInterfaces } from 'node:os'
import type { Check, Offer } from '@mycelium/component'
import { type Advised, advisedOf, prefixed } from '@mycelium/interface/errors'
import { pause } from '@mycelium/interface/system'
import { certifyServer } from '../authority.ts'
import type { EtcdMember } from '../cluster-service.ts'
import { type EtcdServer, serveEtcd } from '../serve-etcd.ts'
import type { Clients } from './clients.ts'
import { checkFullNode, type EtcdContext, SPACES } from './context.ts'

const SERVICE = 'mycelium-etcd'
const RETRY_MS = 1_000
/** The maximum number of this machine's addresses that are announced to other nodes. */
const URLS_MAX = 16

export interface UsersServerInit {
  readonly host: string
  readonly port: number
  readonly names: readonly string[]
}

/** Returns the other nodes that serve the etcd API. */
export function othersOf({ directory, membership }: EtcdContext): EtcdMember[] {
  const offers = directory.offersOf(SERVICE).filter(({ node }) => node !== membership.node)
  return offers.map(({ node, details }) => ({ node, urls: details?.['urls'] ?? [] }))
}

export class UsersServer implements AsyncDisposable {
  readonly #context: EtcdContext
  readonly #clients: Clients
  readonly #init: UsersServerInit
  readonly #ended = new AbortController()
  #admitted: ReadonlyMap<string, string> = new Map()
  #server: EtcdServer | undefined
  #trouble: Advised = { message: 'it waits for the shared state' }
  #unlisten = (): void => {}
  urls: readonly string[] = []

  constructor(context: EtcdContext, clients: Clients, init: UsersServerInit) {
    this.#context = context
    this.#clients = clients
    this.#init = init
  }

  start(): void {
    const changed = (): void => {
      // This fails while the node has no replica. The next replica reports a change when it
      // arrives.
      this.#readClients().catch(() => {})
    }
    this.#unlisten = this.#context.keySpace(SPACES.clients).listen({ changed, forgets: () => {} })
    void this.#serveWithRetries()
  }

  async #serveWithRetries(): Promise<void> {
    const { signal } = this.#ended
    while (!signal.aborted && this.#server === undefined) {
      try {
        await this.#serve()
      } catch (error) {
        this.#trouble = advisedOf(error)
        await pause(RETRY_MS, signal, this.#context.clock)
      }
    }
  }

  async #serve(): Promise<void> {
    const context = this.#context
    const { host, port, names } = this.#init
    checkFullNode(context)
    const authority = await this.#clients.authority()
    await this.#readClients()
    // Earlier releases have admitted clients without it.
    await this.#clients.noteHolders()
    const addresses = addressesOf(host)
    const own = [...names, ...addresses, '127.0.0.1', '::1', 'localhost', hostname()]
    const hosts = [...new Set(own)].filter((one) => /^[\w.:-]+$/.test(one))
    const server = await serveEtcd(
      {
        clock: context.clock,
        space: context.keySpace(SPACES.users),
        admits: (client) => this.#admitted.has(client.fingerprint256),
        others: () => othersOf(context),
      },
      {
        host,
        port,
        credentials: certifyServer(authority, hosts),
        self: context.membership.node,
        cluster: context.network,
      },
    )
    if (this.#ended.signal.aborted) return await server[Symbol.asyncDispose]()
    this.#server = server
    this.urls = addresses
      .slice(0, URLS_MAX)
      .map((one) => `https://${isIPv6(one) ? `[${one}]` : one}:${server.port}`)
    context.logger.log('info', 'serves the etcd API', { urls: this.urls })
  }

  async #readClients(): Promise<void> {
    this.#admitted = await this.#clients.list({ isStale: true })
    this.#server?.review()
  }

  check(): Check {
    const ok = this.#server !== undefined
    const said = ok ? { message: 'served' } : prefixed('etcdListen: ', this.#trouble)
    return { name: 'etcd', ok, ...said }
  }

  offers(): Offer[] {
    return this.#server ? [{ service: SERVICE, details: { urls: this.urls } }] : []
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#ended.abort()
    this.#unlisten()
    await this.#server?.[Symbol.asyncDispose]()
  }
}

/** Returns the addresses at which other machines reach a server that listens on `host`. */
function addressesOf(host: string): string[] {
  if (host !== '0.0.0.0' && host !== '::') return [host]
  const found = Object.values(networkInterfaces())
    .flatMap((all) => all ?? [])
    .filter(({ internal, family, scopeid }) => {
      return !internal && (family === 'IPv4' || (host === '::' && !scopeid))
    })
  return found.length > 0 ? found.map(({ address }) => address) : ['127.0.0.1']
}
