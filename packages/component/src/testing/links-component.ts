import { type Component, defineComponent } from '../contract/component.ts'
import type { Links } from '../contract/node-context.ts'
import { LINKS_SERVICE } from '../contract/service-key.ts'

/** Creates the component `links` of a test network, whose channels are in memory. */
export function createLinksComponent({ channels }: Links): Component {
  return defineComponent({
    name: LINKS_SERVICE,
    starts: 'always',
    load: async () => () => ({ handlers: {}, provides: { channels } }),
  })
}
