/** The entries of a log. */
import type { NodeId, UnixMs } from '@mycelium/interface'
import { ENTRY_BYTES_MAX, KEY_CHARS_MAX } from '../constants.ts'
import { bytes, integer, NODE, text, union, type Codec } from '../wire.ts'

/** A change that the members are asked to decide. */
export interface Change {
  /** The conflict key. Of two concurrent changes with the same key, only one is decided. */
  readonly key: string
  readonly data: Uint8Array
}

export interface ChangeEntry extends Change {
  readonly type: 'change'
  /** The height that the proposer had applied. */
  readonly after: number
  readonly proposer: NodeId
  readonly expiresAt: UnixMs
}

/**
 * A log entry. A change needs approvals. The other types carry their own proof, encoded in `data`.
 */
export type Entry =
  | ChangeEntry
  | { readonly type: 'seal' | 'result' | 'evidence'; readonly data: Uint8Array }

const data = bytes(0, ENTRY_BYTES_MAX)

export const ENTRY: Codec<Entry> = union<Entry>({
  change: {
    key: text(KEY_CHARS_MAX),
    data,
    after: integer(),
    proposer: NODE,
    expiresAt: integer(),
  },
  seal: { data },
  result: { data },
  evidence: { data },
})
