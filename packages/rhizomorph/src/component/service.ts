import type { ServiceKey } from '@mycelium/component'
import type { NodeLinks } from './running.ts'

/** The links of this node, with what a child process needs for its own. */
export const NODE_LINKS_SERVICE: ServiceKey<NodeLinks> = { name: 'links' }
