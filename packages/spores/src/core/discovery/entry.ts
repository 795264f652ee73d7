/** The entry that a node publishes about itself. Every tier of discovery carries the same bytes. */
import type { NodeId } from '@mycelium/interface'

/** The maximum size of a signed entry. */
export const ENTRY_BYTES_MAX = 1_024

/** The result of an instance's last health probe. An instance without a probe is `unchecked`. */
export type Health = 'passing' | 'failing' | 'unchecked'

/** One instance of a service. */
export interface InstanceEntry {
  readonly service: string
  readonly name: string
  /** The instance's URLs or multiaddrs. */
  readonly endpoints: readonly string[]
  readonly health: Health
}

/** What a node says about itself. None of it grants a right. */
export interface EntryContent {
  /** The generation of the newest Raft group that the node knows, or 0 if it knows none. */
  readonly epoch: number
  /** The node's multiaddrs, without `/p2p/<id>`. */
  readonly addresses: readonly string[]
  readonly nodeType: string
  readonly cores: number
  readonly memoryBytes: number
  readonly services: readonly InstanceEntry[]
  /** True if all nodes should keep a link to this one, as to a voter. */
  readonly isHub?: boolean
}

/** An entry whose signature has been verified. */
export interface Entry extends EntryContent {
  readonly node: NodeId
  /** Increases with each entry of the node. It is at least the Unix time of its creation, in ms. */
  readonly version: number
  /** The signed form, which other nodes pass on unchanged. */
  readonly bytes: Uint8Array
}
