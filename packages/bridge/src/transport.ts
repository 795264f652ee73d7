/** What the dialing and the listening side have in common: each supplies a bridge's channels. */
import type { BulkChannel, Clock, Logger } from '@mycelium/interface'
import type { BridgeAddress } from './addresses.ts'

/** Whether streams come `in` to this side's exports, or go `out` to those of the other side. */
export type Direction = 'in' | 'out'

export interface TransportDeps {
  readonly clock: Clock
  readonly logger?: Logger | undefined
  /** Uses a channel instead of the former one of its direction, and resolves when it has ended. */
  use(direction: Direction, channel: BulkChannel): Promise<void>
  /** Called when the invitation has been used. */
  onPaired(): void
  /** Called when an attempt to connect has failed. */
  onFailed(error: Error): void
}

export interface Transport {
  /** Where it listens. */
  readonly address: BridgeAddress | undefined
  /** True while it waits for its token to be used. */
  readonly isInvited: boolean
  start(): Promise<void>
  /** Ends all channels. */
  stop(): Promise<void>
}
