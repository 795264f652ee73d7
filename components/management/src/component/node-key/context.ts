import type { NodeContext, StateService } from '@mycelium/component'

export type Context = NodeContext & StateService
