/** The messages, inputs, effects and limits of the gossip protocol. */
import type { MonotonicMs, NodeId, UnixMs } from '@mycelium/interface'
import type { Entry, EntryContent } from './entry.ts'

/** The maximum number of entries in the book. A fabric knows as many peers. */
export const ENTRIES_MAX = 2_048
/** An entry is forgotten when its version is this old. */
export const ENTRY_LIFE_MS: number = 7 * 86_400_000
/** A node signs its entry again at this age, so that the entry of a live node never expires. */
export const REFRESH_MS = 86_400_000
/** Versions further ahead of the local clock are dropped, since they could not be superseded. */
export const AHEAD_MS_MAX = 86_400_000
/** A node that has been away for this long is offline. */
export const OFFLINE_MS = 300_000
/** The number of peers that are sent a change in one round. */
export const FAN_OUT = 3
/** The minimum interval between rounds. Changes within it share their messages. */
export const ROUND_MS = 200
/**
 * The interval of the ticks that failure detection counts. The next tick is timed from the moment
 * that the last one ran, so a stall of this process counts as one tick however long it lasts.
 */
export const TICK_MS = 1_000
/** How many ticks an accused node has to refute the claim before it is shown as away. */
export const REFUTE_TICKS = 5
/** The number of ticks between two comparisons of the book with a peer's (anti-entropy). */
export const COMPARE_TICKS = 30
/** The number of parts of the book. Each has a hash of 32 bits. */
export const PARTS = 64
/** The maximum number of reports in a message, which keeps it below 160 KiB. */
export const REPORTS_MAX = 128
/** Networks of up to this many nodes keep a link between every pair. */
export const MESH_NODES_MAX = 32

/** `away`: nobody reaches the node. `offline`: it has been away for 300 s. */
export type NodeState = 'alive' | 'away' | 'offline'

/** Why a record was dropped: a bad signature or shape, another network, or a future version. */
export type DropReason = 'tampered' | 'foreign' | 'ahead'

/** A signed entry in transit. Its node and version are repeated, to skip old ones unverified. */
export interface Report {
  readonly node: NodeId
  readonly version: number
  readonly bytes: Uint8Array
  /** For how long the node has been away at this version. Absent if it is alive. */
  readonly awayMs?: number
}

export type GossipMessage =
  | { readonly type: 'reports'; readonly reports: readonly Report[] }
  /** The hashes of all parts of the sender's book. The response is `parts`, if any differ. */
  | { readonly type: 'hashes'; readonly hashes: readonly number[] }
  /** The content of these parts. The response is `reports`, if the receiver knows more. */
  | {
      readonly type: 'parts'
      readonly parts: readonly number[]
      readonly reports: readonly Report[]
    }
  /** A probe of `target` by `origin`, or its response. One other node may forward it. */
  | { readonly type: 'ping' | 'ack'; readonly origin: NodeId; readonly target: NodeId }

export type GossipInput =
  | { readonly type: 'announce'; readonly content: EntryContent }
  | { readonly type: 'up' | 'down'; readonly peer: NodeId }
  | { readonly type: 'message'; readonly from: NodeId; readonly message: GossipMessage }
  /** An entry from outside the gossip, such as a seed file. */
  | { readonly type: 'merge'; readonly bytes: Uint8Array; readonly source: string }
  /** The node is no longer a member. */
  | { readonly type: 'forget'; readonly node: NodeId }
  | { readonly type: 'tick' }

export type GossipEffect =
  | { readonly type: 'send'; readonly to: NodeId; readonly message: GossipMessage }
  /** The node's entry or state has changed, or the node was forgotten. */
  | { readonly type: 'changed'; readonly node: NodeId }
  | { readonly type: 'dropped'; readonly sender: string; readonly reason: DropReason }
  /** The nodes to keep links to, or `undefined` for all. */
  | { readonly type: 'links'; readonly keep: readonly NodeId[] | undefined }

export interface GossipTime {
  readonly now: MonotonicMs
  readonly unixMs: UnixMs
}

/** The cryptography of entries, which a core cannot do itself. */
export interface EntrySigner {
  sign(version: number, content: EntryContent): Entry
  verify(bytes: Uint8Array): Entry | 'tampered' | 'foreign'
}
