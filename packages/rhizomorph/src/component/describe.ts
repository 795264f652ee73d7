import type { CommandResult } from './commands.ts'
import type { LinksPart } from './link-manager.ts'

/** Describes the open links and the failed paths, to one node or to all. */
export function describeLinks(
  { channels, numbered }: LinksPart,
  node: string | undefined,
): CommandResult<'links.list'> {
  const wanted = numbered.filter(([, { remote }]) => node === undefined || remote === node)
  const links = wanted.flatMap(([number, channel]) => {
    const { remote: node, purpose } = channel
    return channel.links().map((link) => ({ node, purpose, channel: number, ...link }))
  })
  const failed = wanted.flatMap(([, channel]) => {
    const { remote: node, purpose } = channel
    return channel
      .failedPaths()
      .map(({ name, failures, why }) => ({ node, purpose, name, failures, why }))
  })
  return {
    ...(channels.port !== undefined && { port: channels.port }),
    ...(channels.webSocketPort !== undefined && { webSocketPort: channels.webSocketPort }),
    links: links.map(({ roundTripMs, bandwidth, ...link }) => ({
      node: link.node,
      purpose: link.purpose,
      channel: link.channel,
      link: link.link,
      name: link.name,
      health: link.health,
      sentBytes: link.sentBytes,
      receivedBytes: link.receivedBytes,
      ...(roundTripMs !== undefined && { rttMs: roundTripMs }),
      ...(bandwidth !== undefined && { bytesPerSecond: 1_000 * bandwidth }),
      loss: link.loss,
      share: link.share,
    })),
    failed,
  }
}
