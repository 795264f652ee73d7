/** Stores who may use the network's etcd API: its CA, and the valid client certificates. */
import { X509Certificate } from 'node:crypto'
import { ConflictError, UsageError } from '@mycelium/component'
import type { KeySpace, SpaceReadOptions } from '@mycelium/spores'
import { type Authority, certifyClient, createAuthority, type Credentials } from '../authority.ts'
import { Secrets } from './secrets.ts'

const AUTHORITY_KEY = 'authority'
const CLIENTS = { key: 'clients/', end: 'clients0' } as const

export class Clients {
  readonly #secrets: Secrets

  constructor(space: KeySpace) {
    this.#secrets = new Secrets(space)
  }

  /** Returns the CA, and creates it on first use. */
  async authority(): Promise<Authority> {
    const [found] = await this.#secrets.read({ key: AUTHORITY_KEY })
    const bytes = found?.value ?? Buffer.from(JSON.stringify(createAuthority()))
    const other = found ? undefined : await this.#secrets.create(AUTHORITY_KEY, bytes)
    return JSON.parse(new TextDecoder().decode(other ?? bytes)) as Authority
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
