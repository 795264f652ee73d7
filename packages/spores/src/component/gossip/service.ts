import type { ServiceKey } from '@mycelium/component'
import type { WithGossip } from './running.ts'

/** The gossip of this node. */
export const GOSSIP_SERVICE: ServiceKey<WithGossip> = { name: 'gossip' }
