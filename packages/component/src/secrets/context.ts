import type { NodeContext, StateService } from '../contract/node-context.ts'

export type Context = NodeContext & StateService
