import { nodeId } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import {
  jsonCodec,
  SignedRecordStore,
  type SignedRecordStoreDeps,
} from '@mycelium/spores/component'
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
export class ShareStore {
  readonly #records: SignedRecordStore<ShareRecord>

  constructor(deps: SignedRecordStoreDeps) {
    this.#records = new SignedRecordStore(deps, { codec: jsonCodec(schema) })
  }

  /** Keeps {@link all} up to date until the result is disposed of. */
  follow(): AsyncDisposable {
    return this.#records.follow({ prefix: SHARES_PREFIX })
  }

  /** The locally cached records, which may be stale. */
  get all(): readonly ShareRecord[] {
    return this.#records.values
  }

  async list(options: AbortOptions): Promise<ShareRecord[]> {
    return await this.#records.list(SHARES_PREFIX, options)
  }

  /** Replaces a record, or deletes it if `by` returns undefined. `by` may throw to refuse. */
  async replace(
    name: string,
    by: (now: ShareRecord | undefined) => ShareRecord | undefined,
    options: AbortOptions,
  ): Promise<void> {
    await this.#records.update(SHARES_PREFIX + name, (now) => ({ value: by(now) }), options)
  }
}
