/** The interfaces of one node's handle on the shared state. */
import type { AbortOptions, KeyValueState, Startable } from '@mycelium/interface'
import type { PrimaryLeases } from '../leases/primary-leases.ts'
import type { MembersChange, MembersView } from '../core/protocol/model.ts'
import type { KeySpace } from './key-spaces.ts'
import type { PrimaryStatus } from './primary-status.ts'
import type { ReadyOptions } from '../client/primary-ready.ts'

/** One node's handle on the shared state (the "Primary Spore"). It can be started only once. */
export interface Primary extends Startable {
  readonly state: KeyValueState
  readonly leases: PrimaryLeases
  /**
   * Resolves when `state` and `leases` respond. Unlike their own calls, it waits without a timeout
   * until this node is connected and a majority has a leader. Rejects with `signal.reason`, or with
   * `ERR_KV_CLOSED` or `ERR_LEASE_CLOSED` when the node is stopped, or with
   * `ERR_SPORES_FOREIGN_DIRECTORY` if only a node with another key could lead.
   */
  ready(options?: ReadyOptions): Promise<void>
  status(): PrimaryStatus
  /**
   * Has both machines test the witness now, to update `status`. Otherwise an unreachable witness is
   * noticed within 20 s, and a full or copied one within an hour. Resolves within 2.5 s.
   */
  checkPlace?(): Promise<void>
  /** Returns the members as the leader sees them. Rejects with `ERR_KV_UNAVAILABLE`. */
  members(options?: AbortOptions): Promise<MembersView>
  /**
   * Records an operator's membership change, which the leader applies as soon as it can.
   *
   * @throws {PrimaryRefusedError} `ERR_SPORES_REFUSED` if it is invalid or not allowed
   */
  changeMembers(change: MembersChange, options?: AbortOptions): Promise<void>
  /**
   * Captures everything that was acknowledged before this call, for `packBackup`. It works
   * only on a replica, and rejects with `ERR_KV_UNAVAILABLE` without a quorum.
   */
  capture(): Promise<Iterable<Uint8Array>>
  /**
   * Makes a started client a replica in this directory, or with `undefined` a replica a client.
   * It works in the background, and `status` shows the outcome. Remove a replica from its group
   * first. Its files stay.
   */
  setFolder?(folder: string | undefined): void
}

export interface WithKeySpaces {
  /**
   * Returns a key space, which its first change creates.
   * @param name - 1 to 64 bytes
   */
  keySpace(name: string): KeySpace
}
