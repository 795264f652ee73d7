import type { Links, NodeContext, Providing } from '@mycelium/component'
import type { LINKS_COMMANDS } from './commands.ts'
import { linksHandlers } from './handlers.ts'
import { LinksPart } from './link-manager.ts'
import type { LinksConfig } from './settings.ts'

/** Channels, and what a child process needs for its own links. */
export interface NodeLinks extends Links {
  readonly links: Pick<LinksPart, 'ask' | 'hosts' | 'portRange' | 'standings' | 'watchMachine'>
}

export function createLinks(
  context: NodeContext,
  config: LinksConfig,
): Providing<typeof LINKS_COMMANDS, NodeLinks> {
  const links = new LinksPart(context, config)
  const { channels } = links
  return {
    start: () => links.start(),
    provides: { channels, links },
    handlers: linksHandlers(context, links),
    findings: () => links.findings,
    // A channel ends with the certificate of its peer, and only a link brings the renewed one.
    partners: () => channels.channels.map(({ remote }) => remote),
    [Symbol.asyncDispose]: () => links[Symbol.asyncDispose](),
  }
}
