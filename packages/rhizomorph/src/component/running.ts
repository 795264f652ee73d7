import type { NodeContext, Offer, Providing } from '@mycelium/component'
import type { LINKS_COMMANDS } from './commands.ts'
import { linksHandlers } from './handlers.ts'
import { LinksPart } from './link-manager.ts'
import { MeasuredRates } from './measured-rates.ts'
import { NODE_LINKS_SERVICE, type NodeLinks } from './service.ts'
import type { LinksConfig } from './settings.ts'

/** Offers what `bench net` has measured, for plans to use. */
function offersOf({ texts }: MeasuredRates): readonly Offer[] {
  return texts.length === 0 ? [] : [{ service: NODE_LINKS_SERVICE.name, details: { rates: texts } }]
}

export function createLinks(
  context: NodeContext,
  config: LinksConfig,
): Providing<typeof LINKS_COMMANDS, NodeLinks> {
  const links = new LinksPart(context, config)
  const { channels } = links
  const rates = new MeasuredRates(context.folder)
  return {
    start: async () => {
      await rates.load()
      await links.start()
    },
    provides: { channels, links },
    handlers: linksHandlers(context, links, rates),
    offers: () => offersOf(rates),
    findings: () => links.findings,
    // A channel ends with the certificate of its peer, and only a link brings the renewed one.
    partners: () => channels.channels.map(({ remote }) => remote),
    [Symbol.asyncDispose]: () => links[Symbol.asyncDispose](),
  }
}
