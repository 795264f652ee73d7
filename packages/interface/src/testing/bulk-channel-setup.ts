import type { BulkChannel } from '../bulk-channel.ts'

/**
 * The fixture of {@link bulkChannelCases}: both ends of a new channel, and ways to inject faults.
 */
export interface BulkChannelSetup extends AsyncDisposable {
  /** The end that opened the channel. `bufferBytesMax` must be at most 1 MiB on both ends. */
  readonly opener: BulkChannel
  readonly acceptor: BulkChannel
  /** Cuts all links and loses data in flight. Resolves when both ends are `suspended`. */
  suspend(): Promise<void>
  /** Lets the ends reconnect. Resolves when both are `open`. */
  resume(): Promise<void>
  /** Makes the outage outlast the grace period. Resolves when both ends are `closed`. */
  lose(): Promise<void>
}
