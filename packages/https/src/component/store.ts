/** The record of the network's domain. Only full nodes can decrypt its secrets. */
import { type NodeContext, nodeId } from '@mycelium/component'
import {
  fullNodeHolders,
  NamedStore,
  openSharedKey,
  shareKey,
  type SignedRecordStoreDeps,
} from '@mycelium/component/records'
import { DOMAIN_KEY } from '@mycelium/compose/component'
import type { AbortOptions } from '@mycelium/interface'
import * as z from 'zod'
import type { AcmeAccount } from '../acme.ts'

const PURPOSE = 'credentials of the domain'

const schema = z.looseObject({
  version: z.literal(1),
  domain: z.string(),
  provider: z.string(),
  server: z.string(),
  serverCa: z.string().optional(),
  dnsWaitSeconds: z.int().optional(),
  /** The {@link Secrets} as JSON, encrypted for each full node, in base64. */
  copies: z.record(nodeId, z.string()),
})

export type DomainRecord = z.output<typeof schema>
type Secrets = Pick<AcmeAccount, 'accountKey' | 'credentials'>
type Deps = SignedRecordStoreDeps & Pick<NodeContext, 'membership' | 'seed'>

/** Stores the one record, whose name is empty. */
export class DomainStore extends NamedStore<DomainRecord> {
  readonly #deps: Deps

  constructor(deps: Deps) {
    super(deps, DOMAIN_KEY, schema)
    this.#deps = deps
  }

  /** @throws {NotReadyError} if the secrets are not encrypted for this node */
  open({ copies }: DomainRecord): Secrets {
    const { membership, seed } = this.#deps
    const holder = { self: membership.node, seed }
    const bytes = openSharedKey({ purpose: PURPOSE, copies }, holder, 'the domain')
    // SAFETY: `seal` of a full node has written it.
    return JSON.parse(Buffer.from(bytes).toString()) as Secrets
  }

  seal(secrets: Secrets, copies: DomainRecord['copies'] = {}): DomainRecord['copies'] {
    const holders = fullNodeHolders(this.#deps.membership, copies)
    return shareKey(Buffer.from(JSON.stringify(secrets)), { purpose: PURPOSE, copies }, holders)
  }

  /** Encrypts the secrets for new full nodes, and drops the copies of revoked ones. */
  async reseal(options: AbortOptions): Promise<void> {
    const { membership } = this.#deps
    const isStale = ({ copies }: DomainRecord): boolean =>
      membership.node in copies &&
      fullNodeHolders(membership, copies).join() !== Object.keys(copies).join()
    if (!this.all.some(isStale)) return
    await this.replace(
      '',
      (now) => now && { ...now, copies: this.seal(this.open(now), now.copies) },
      options,
    )
  }
}
