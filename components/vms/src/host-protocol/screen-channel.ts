import type { Duplex } from 'node:stream'
import type { BulkChannel } from '@mycelium/interface'
import { errorOf } from '@mycelium/interface/errors'
import { ChannelStream } from '@mycelium/lan'

/** Joins a channel to a connection that leads to a screen. */
export function leadToScreen(channel: BulkChannel, screen: Duplex | undefined): void {
  if (screen === undefined || screen.destroyed) throw new Error('the guest does not run here')
  new ChannelStream(channel).leadTo(screen)
}

/** Serves the screen of a host process to its daemon. Never rejects. */
export async function serveScreens(
  channels: AsyncIterable<BulkChannel>,
  open: () => Promise<Duplex> | undefined,
): Promise<void> {
  const serve = async (channel: BulkChannel): Promise<void> => leadToScreen(channel, await open())
  try {
    for await (const channel of channels)
      serve(channel).catch((error: unknown) => channel.abort(errorOf(error)))
  } catch {
    // The process is ending, which also ends the channels.
  }
}
