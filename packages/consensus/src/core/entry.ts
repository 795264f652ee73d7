/** What a log holds. */
import type { NodeId, UnixMs } from '@mycelium/interface'
import { ENTRY_BYTES_MAX, KEY_CHARS_MAX } from '../constants.ts'
import { bytes, integer, NODE, text, union, type Codec } from '../wire.ts'

export interface Change {
  /** Of two changes of one key that are proposed at once, one is decided. */
  readonly key: string
  readonly data: Uint8Array
}

export interface ChangeEntry extends Change {
  readonly type: 'change'
  /** The height that its proposer had applied. */
  readonly after: number
  readonly proposer: NodeId
  readonly expiresAt: UnixMs
}

/** A change needs approvals. The others prove themselves: `data` is their encoding. */
export type Entry =
  ChangeEntry | { readonly type: 'seal' | 'result' | 'evidence'; readonly data: Uint8Array }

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
