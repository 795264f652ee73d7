/** The record of the network's domain. Only full nodes can decrypt its secrets. */
import { nodeId } from '@mycelium/component'
import { NamedStore, type SignedRecordStoreDeps } from '@mycelium/component/records'
import { DOMAIN_KEY } from '@mycelium/compose/component'
import * as z from 'zod'

const schema = z.looseObject({
  version: z.literal(1),
  domain: z.string(),
  provider: z.string(),
  server: z.string(),
  serverCa: z.string().optional(),
  dnsWaitSeconds: z.int().optional(),
  dnsAlias: z.string().optional(),
  /** The `Secrets` as JSON, encrypted for each full node, in base64. */
  copies: z.record(nodeId, z.string()),
})

export type DomainRecord = z.output<typeof schema>

/** Stores the one record, whose name is empty. */
export class DomainStore extends NamedStore<DomainRecord> {
  constructor(deps: SignedRecordStoreDeps) {
    super(deps, DOMAIN_KEY, schema)
  }
}
