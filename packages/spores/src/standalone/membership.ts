/** Wires the parts that find the other members of a store, and decide which of them to link to. */
import type { Logger, NodeId } from '@mycelium/interface'
import type { TlsChannels, TlsPeer } from '@mycelium/rhizomorph'
import type { ServingPrimary } from '../primary/primary.ts'
import { Bootstrap, type BootstrapInit } from './bootstrap.ts'
import type { MemberKeys } from './links/member-keys.ts'
import type { MemberLinks } from './links/member-links.ts'
import { Roster, type RosterDeps } from './roster.ts'
import { addressIn, parseAddress, type StoreConfig } from './store-config.ts'
import { witnessIdOf } from './store-witness.ts'

export interface MembershipDeps extends Pick<RosterDeps, 'clock'> {
  readonly primary: () => Pick<ServingPrimary, 'local' | 'status'>
  readonly logger: Logger
  readonly keys: MemberKeys
  readonly channels: Pick<TlsChannels, 'setPeers'>
  readonly links: MemberLinks
}

export function createMembership(
  { clock, logger, keys, channels, links, primary }: MembershipDeps,
  init: BootstrapInit & Pick<StoreConfig, 'witness'>,
): { readonly bootstrap: Bootstrap; readonly roster: Roster } {
  // No key is unpinned, so that a removed member can still learn of its removal. That admits nobody
  // new, since every key needs the secret.
  const pinned = new Map<NodeId, TlsPeer>()
  const link = (nodes: readonly NodeId[]): void => {
    // A directory that no store has written names other nodes, which `ready` reports.
    const peers = nodes.filter((node) => addressIn(node) !== undefined)
    const added = peers.filter((node) => !pinned.has(node))
    for (const node of added) {
      const paths = [parseAddress('members', node)]
      pinned.set(node, { node, fingerprint: keys.keyOf(node).fingerprint, paths })
    }
    if (added.length > 0) channels.setPeers([...pinned.values()])
    links.want(peers)
  }
  // Notes share this transport because older versions answer on it, and ignore unknown ones.
  const transport = links.transport('bootstrap')
  const failureOf = (peer: NodeId): string | undefined => links.failureOf(peer)
  const bootstrap = new Bootstrap({ clock, transport, failureOf }, init)
  const roster = new Roster(
    {
      clock,
      logger,
      transport,
      link,
      ownGroup: () => primary().local.replica?.ownGroup,
      status: () => primary().status(),
    },
    { list: init.members, witness: init.witness && witnessIdOf(init.witness) },
  )
  transport.handle(async (_, { length }) => (length > 0 ? roster.note() : await bootstrap.answer()))
  return { bootstrap, roster }
}
