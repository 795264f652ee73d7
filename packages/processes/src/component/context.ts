import type { NodeContext } from '@mycelium/component'
import type { WithEndpoints } from '@mycelium/endpoints/component'
import type { PrimaryState } from '@mycelium/spores/component'

/** The node, with what the components in `needs` provide. */
export type Context = NodeContext & PrimaryState & WithEndpoints
