import { nodeId } from '@mycelium/component'
import { NamedStore, type SignedRecordStoreDeps } from '@mycelium/component/records'
import * as z from 'zod'
import { SHARES_PREFIX } from './commands.ts'

/** The schema is loose, so that an update preserves the fields of later versions. */
const schema = z.looseObject({
  version: z.literal(1),
  name: z.string(),
  revision: z.string(),
  protocol: z.enum(['nfs', 'smb']),
  host: z.string(),
  address: z.ipv4(),
  port: z.int(),
  path: z.string(),
  user: z.string().optional(),
  /** The user's password, encrypted for each full node, in base64. Empty without a user. */
  keys: z.record(nodeId, z.string()),
})

/** A share's record in the shared state. */
export type ShareRecord = z.output<typeof schema>

/** Stores the network's share records, signed by full nodes. */
export class ShareStore extends NamedStore<ShareRecord> {
  constructor(deps: SignedRecordStoreDeps) {
    super(deps, SHARES_PREFIX, schema)
  }
}
