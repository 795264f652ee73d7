import type { Duplex } from 'node:stream'
import type { BulkChannel } from '@mycelium/interface'
import { errorOf } from '@mycelium/interface/errors'
import { ChannelStream } from '../gateway/channel-stream.ts'

/** Joins each channel to a connection that leads to a screen. Never rejects. */
export async function serveScreens(
  channels: AsyncIterable<BulkChannel>,
  open: (channel: BulkChannel) => Promise<Duplex> | undefined,
): Promise<void> {
  const serve = async (channel: BulkChannel): Promise<void> => {
    const screen = await open(channel)
    if (screen === undefined || screen.destroyed) throw new Error('the guest does not run here')
    new ChannelStream(channel).leadTo(screen)
  }
  try {
    for await (const channel of channels)
      serve(channel).catch((error: unknown) => channel.abort(errorOf(error)))
  } catch {
    // The process is ending, which also ends the channels.
  }
}
