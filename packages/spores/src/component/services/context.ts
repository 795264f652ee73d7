import type { NodeContext } from '@mycelium/component'
import type { WithGossip } from '../gossip/running.ts'
import type { PrimaryState, WithRegistry } from '../state/running.ts'

export type ServicesContext = NodeContext & PrimaryState & WithRegistry & WithGossip

/** The prefix of the services that the network itself uses. They stay in the shared state. */
export const RESERVED_PREFIX = 'mycelium-'
