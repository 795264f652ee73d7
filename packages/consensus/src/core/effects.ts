/** The context that the parts of a replica share, and the effects that they request. */
import type { Crypto, Signer } from '@mycelium/identity/core'
import type { MonotonicMs, NodeId, UnixMs } from '@mycelium/interface'
import type { Hash } from '../wire.ts'
import type { Decided } from './batch.ts'
import type { ChangeEntry } from './entry.ts'
import type { Evidence } from './evidence.ts'
import type { Message, Note } from './messages.ts'
import type { Author } from './signed.ts'

/** Why a pending entry was dropped. `superseded` means that it would have no effect. */
export type DropReason = 'superseded' | 'expired' | 'rejected' | 'busy'

/** An effect of a turn. All its notes (log records) are durable before any other effect runs. */
export type Effect =
  | { readonly type: 'note'; readonly height: number; readonly note: Note }
  | { readonly type: 'send'; readonly to: readonly NodeId[]; readonly message: Message }
  /** Send the peer the decisions from this height on. */
  | { readonly type: 'serve'; readonly to: NodeId; readonly height: number }
  /** Ask the application whether this member approves. */
  | { readonly type: 'consider'; readonly id: Hash; readonly entry: ChangeEntry }
  | { readonly type: 'decided'; readonly decided: Decided }
  | {
      readonly type: 'dropped'
      readonly id: Hash
      readonly reason: DropReason
      readonly rejectedBy: readonly NodeId[]
    }
  | { readonly type: 'evidence'; readonly evidence: Evidence }

export interface Instant {
  readonly monotonicMs: MonotonicMs
  readonly unixMs: UnixMs
}

export interface ReplicaConfig {
  readonly crypto: Crypto
  readonly self: Author
  readonly voteSigner: Signer
  readonly viewMs: number
}

export interface Context extends ReplicaConfig {
  now: Instant
  readonly connected: Set<NodeId>
  readonly effects: Effect[]
}

export function send({ effects }: Context, to: readonly NodeId[], message: Message): void {
  if (to.length > 0) effects.push({ type: 'send', to, message })
}
