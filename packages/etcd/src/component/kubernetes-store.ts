/**
 * Serves the Kubernetes key space on its own loopback server. Its CA signs one client certificate
 * and is then discarded.
 */
import { join } from 'node:path'
import { codeOf, PortError, readStateFile, writeStateFile } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import { retry, unlessAborted } from '@mycelium/interface/system'
import { certifyClient, certifyServer, createAuthority, type Credentials } from '../authority.ts'
import { type EtcdServer, serveEtcd } from '../serve-etcd.ts'
import { checkFullNode, type EtcdContext, SPACES } from './context.ts'
import type { Datastore, KubernetesStore } from './for-kubernetes.ts'
import { Secrets } from './secrets.ts'

const HOST = '127.0.0.1'
/**
 * These are below Linux's ephemeral ports and Kubernetes' node ports, so the chosen one stays free.
 */
const PORTS = { first: 20_000, count: 10_000 } as const
const PORT_TRIES_MAX = 32
const EVERYTHING = { key: '', end: '' } as const

interface SavedServer {
  readonly port: number
  readonly credentials: Credentials
}

export class NodeKubernetesStore implements KubernetesStore {
  readonly #context: EtcdContext
  readonly #secrets: Secrets
  readonly #files: Omit<Datastore, 'url'>
  readonly #savedFile: string
  #server: Promise<EtcdServer> | undefined

  constructor(context: EtcdContext) {
    const path = (name: string): string => join(context.folder, 'kubernetes', name)
    this.#context = context
    this.#secrets = new Secrets(context.keySpace(SPACES.kubernetesSecrets))
    this.#files = {
      caFile: path('ca.crt'),
      certFile: path('client.crt'),
      keyFile: path('client.key'),
    }
    this.#savedFile = path('server.json')
  }

  get isServed(): boolean {
    return this.#server !== undefined
  }

  async serve(options?: AbortOptions): Promise<Datastore> {
    const { port } = await this.#ask(options, () => {
      return (this.#server ??= this.#serve().catch((error: unknown) => {
        this.#server = undefined
        throw error
      }))
    })
    return { url: `https://${HOST}:${port}`, ...this.#files }
  }

  async #serve(): Promise<EtcdServer> {
    const bytes = await readStateFile(this.#savedFile)
    if (bytes === undefined) return await this.#serveFirst()
    const saved = JSON.parse(new TextDecoder().decode(bytes)) as SavedServer
    return await this.#listen(saved).catch((error: Error) => {
      throw new PortError(`the port in ${this.#savedFile}`, error)
    })
  }

  async #serveFirst(): Promise<EtcdServer> {
    const authority = createAuthority()
    const { ca, cert, key } = certifyClient(authority, 'kube-apiserver')
    await writeStateFile(this.#files.caFile, ca)
    await writeStateFile(this.#files.certFile, cert)
    await writeStateFile(this.#files.keyFile, key)
    const credentials = certifyServer(authority, [HOST])
    const server = await this.#listenAnywhere(credentials)
    try {
      await writeStateFile(this.#savedFile, JSON.stringify({ port: server.port, credentials }))
    } catch (error) {
      await server[Symbol.asyncDispose]()
      throw error
    }
    return server
  }

  async #listenAnywhere(credentials: Credentials): Promise<EtcdServer> {
    const isTransient = (error: unknown): boolean => codeOf(error) === 'EADDRINUSE'
    return await retry({ isTransient, triesMax: PORT_TRIES_MAX }, () =>
      this.#listen({ port: PORTS.first + this.#context.random.below(PORTS.count), credentials }),
    )
  }

  #listen(saved: SavedServer): Promise<EtcdServer> {
    const { clock, keySpace, membership, network } = this.#context
    const init = { ...saved, host: HOST, self: membership.node, cluster: `${network}/kubernetes` }
    return serveEtcd({ clock, space: keySpace(SPACES.kubernetes) }, init)
  }

  async close(): Promise<void> {
    const starting = this.#server
    this.#server = undefined
    // A failed start is reported to the caller of `serve`.
    const server = await starting?.catch(() => undefined)
    await server?.[Symbol.asyncDispose]()
  }

  async secret(name: string, options?: AbortOptions): Promise<Uint8Array | undefined> {
    const [item] = await this.#ask(options, () => this.#secrets.read({ key: name }))
    return item?.value.slice()
  }

  async secretOnce(name: string, value: Uint8Array, options?: AbortOptions): Promise<Uint8Array> {
    return (await this.#ask(options, () => this.#secrets.create(name, value)))?.slice() ?? value
  }

  async erase(options?: AbortOptions): Promise<void> {
    const keys = new Secrets(this.#context.keySpace(SPACES.kubernetes))
    // Erase the keys first, so that no data outlives the secrets that decrypt it.
    for (const space of [keys, this.#secrets])
      await this.#ask(options, () => space.erase(EVERYTHING))
  }

  /** Runs an operation on a full node. An abort ends the wait, but not the operation. */
  async #ask<T>(options: AbortOptions | undefined, ask: () => Promise<T>): Promise<T> {
    const signal = options?.signal
    signal?.throwIfAborted()
    checkFullNode(this.#context)
    return await unlessAborted(ask(), signal)
  }
}
