import type { Clock, NodeId } from '@mycelium/interface'
import { createSystemClock } from '@mycelium/interface/system'
import type { LeaseClient } from '../lease-client.ts'
import { MemoryGrantor } from './memory-grantor.ts'

export interface MemoryLeaseClient {
  readonly leases: LeaseClient
  /** Cuts or restores its link to the grantor. Its leases expire while the link is cut. */
  setConnected(isConnected: boolean): void
}

/** A grantor in memory. Stop its clients before disposing of it. */
export interface MemoryLeases extends Disposable {
  createClient(self: NodeId): MemoryLeaseClient
}

/** Creates a grantor that runs the real lease table, with real clients on links in memory. */
export function createMemoryLeases({
  clock = createSystemClock(),
}: { readonly clock?: Clock } = {}): MemoryLeases {
  const grantor = new MemoryGrantor(clock)
  return {
    createClient: (self) => {
      const { leases, link } = grantor.createClient(self)
      return { leases, setConnected: (isConnected) => link.setConnected(isConnected) }
    },
    [Symbol.dispose]: () => grantor.stop(),
  }
}
