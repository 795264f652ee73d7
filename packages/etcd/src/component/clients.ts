/** Stores who may use the network's etcd API: its CA, and the valid client certificates. */
import { X509Certificate } from 'node:crypto'
import { ConflictError, isFullNode, requireFullNode, UsageError } from '@mycelium/component'
import { NamedStore } from '@mycelium/component/records'
import type { SpaceReadOptions } from '@mycelium/spores'
import * as z from 'zod'
import { type Authority, certifyClient, createAuthority, type Credentials } from '../authority.ts'
import { type EtcdContext, SPACES } from './context.ts'
import { AUTHORITY_SECRET } from './secret.ts'
import { Secrets } from './secrets.ts'

const AUTHORITY_KEY = 'authority'
const CLIENTS = { key: 'clients/', end: 'clients0' } as const
/** The range of the CA and all clients. */
const EVERYTHING = { key: AUTHORITY_KEY, end: CLIENTS.end } as const

export class Clients {
  readonly #secrets: Secrets
  readonly #context: EtcdContext
  /** Has the record that says who knows the CA. */
  readonly #records: NamedStore<object>

  constructor(context: EtcdContext) {
    this.#context = context
    this.#secrets = new Secrets(context.keySpace(SPACES.clients))
    this.#records = new NamedStore(context, AUTHORITY_SECRET.spec.records, z.looseObject({}))
  }

  /** Returns the CA, and creates it on first use. */
  async authority(): Promise<Authority> {
    const [found] = await this.#secrets.read({ key: AUTHORITY_KEY })
    const bytes = found?.value ?? Buffer.from(JSON.stringify(createAuthority()))
    const other = found ? undefined : await this.#secrets.create(AUTHORITY_KEY, bytes)
    return JSON.parse(new TextDecoder().decode(other ?? bytes)) as Authority
  }

  /** Has the full nodes remember who knows the CA, if any client trusts it. */
  async noteHolders(): Promise<void> {
    if (!isFullNode(this.#context) || (await this.list()).size === 0) return
    await this.#records.replace(AUTHORITY_KEY, (now) => now ?? {}, {})
  }

  /** Deletes the CA and all clients. The next use creates another CA. */
  async reset(): Promise<void> {
    requireFullNode(this.#context, 'reset the etcd API')
    await this.#secrets.erase(EVERYTHING)
    await this.#records.replace(AUTHORITY_KEY, () => undefined, {})
  }

  /** Returns the client names by certificate fingerprint. */
  async list(options?: SpaceReadOptions): Promise<ReadonlyMap<string, string>> {
    const items = await this.#secrets.read(CLIENTS, options)
    const decoder = new TextDecoder()
    return new Map(
      items.map(({ key, value }) => [decoder.decode(value), key.slice(CLIENTS.key.length)]),
    )
  }

  async admit(name: string): Promise<Credentials> {
    const credentials = certifyClient(await this.authority(), name)
    const { fingerprint256 } = new X509Certificate(credentials.cert)
    if (await this.#secrets.create(CLIENTS.key + name, Buffer.from(fingerprint256))) {
      throw new ConflictError(`${name} is admitted already: revoke it, or choose another name`)
    }
    await this.noteHolders()
    return credentials
  }

  async revoke(name: string): Promise<void> {
    const range = { key: CLIENTS.key + name }
    if ((await this.#secrets.read(range)).length === 0) {
      throw new UsageError(`no client is named ${name}: see mycelium etcd status`)
    }
    await this.#secrets.erase(range)
  }
}
