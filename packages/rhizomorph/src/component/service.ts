import type { Links, ServiceKey } from '@mycelium/component'
import type { LinksPart } from './link-manager.ts'

/** Channels, and what a child process needs for its own links. */
export interface NodeLinks extends Links {
  readonly links: Pick<
    LinksPart,
    'ask' | 'hosts' | 'portRange' | 'setIdleKeepAlive' | 'standings' | 'watchMachine'
  > &
    Partial<Pick<LinksPart, 'rendezvous' | 'useOutsideRelay'>>
}

/** The links of this node, with what a child process needs for its own. */
export const NODE_LINKS_SERVICE: ServiceKey<NodeLinks> = { name: 'links' }
