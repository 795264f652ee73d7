import type { NodeContext, StateService } from '@mycelium/component'
import type { WithEndpoints } from '@mycelium/endpoints/component'

/** The node, with what the components in `needs` provide. */
export type Context = NodeContext & StateService & WithEndpoints
