import type { NodeContext, StateService } from '../node-context.ts'

export type Context = NodeContext & StateService
