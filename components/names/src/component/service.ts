import type { ServiceKey } from '@mycelium/component'

/** The private networks, whose names this node's gateway then answers. */
export const NETWORKS_SERVICE: ServiceKey = { name: 'networks' }
