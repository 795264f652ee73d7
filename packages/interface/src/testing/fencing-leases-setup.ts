import type { Clock, NodeId } from '../base.ts'
import type { FencingLeases } from '../fencing-leases.ts'

/** The fixture of {@link fencingLeasesCases}: one grantor and its clients. */
export interface FencingLeasesSetup extends AsyncDisposable {
  /** At least three connected clients, each on its own node. No lease has been granted yet. */
  readonly clients: readonly { readonly self: NodeId; readonly leases: FencingLeases }[]
  /** The clock of clients and grantor, real or virtual. */
  readonly clock: Clock
  /** The TTL that the cases request. Keep it short on a real clock, but at least 100. */
  readonly ttlMs: number
  /**
   * Advances time: waits on a real clock, or moves a virtual one and runs the timers that are due.
   */
  elapse(ms: number): Promise<void>
  /**
   * Disconnects client `index` from the grantor, or reconnects it. While it is disconnected, its
   * requests fail or wait, and none reaches the grantor.
   */
  setConnected(index: number, connected: boolean): Promise<void>
  /** Crashes the grantor and restarts it from its durable state. Clients reconnect. */
  restartGrantor(): Promise<void>
  /**
   * Stops the leases of client `index` gracefully. It is optional, because the contract has no such
   * method.
   */
  stop?(index: number): Promise<void>
}
