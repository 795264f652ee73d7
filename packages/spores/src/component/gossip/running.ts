import { join } from 'node:path'
import { DISCOVERY_HOOK, implement, type NodeContext, type Providing } from '@mycelium/component'
import type { Gossip } from '../../discovery/gossip.ts'
import { metricsOf, statusOf } from './describe.ts'
import { GossipReconciler } from './reconciler.ts'
import type { GossipConfig } from './settings.ts'
import { AddressStore } from './store.ts'

/** The context that `GOSSIP_SERVICE` adds. */
export interface WithGossip {
  readonly gossip: Gossip
}

export async function createGossip(
  context: NodeContext,
  config: GossipConfig,
): Promise<Providing<Record<never, never>, WithGossip>> {
  const store = await AddressStore.open(context, join(context.paths.dataFolder, 'peers.cbor'))
  const reconciler = new GossipReconciler(context, store, config)
  const { gossip } = reconciler
  return {
    handlers: {},
    provides: { gossip },
    start: () => reconciler.start(),
    hooks: [
      implement(DISCOVERY_HOOK, {
        announce: ({ cores, memoryBytes }) => gossip.announce({ cores, memoryBytes }),
        nodes: () => reconciler.nodes,
        voters: () =>
          gossip.entries
            .filter(({ node, isHub }) => isHub === true && gossip.stateOf(node) === 'alive')
            .map(({ node }) => node),
      }),
    ],
    status: () => statusOf(gossip),
    metrics: () => metricsOf(gossip),
    [Symbol.asyncDispose]: async () => {
      reconciler[Symbol.dispose]()
      await store[Symbol.asyncDispose]()
    },
  }
}
