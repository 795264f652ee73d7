import type { NodeContext, StateService } from '../contract/node-context.ts'
import type { WithDeclaredSecrets } from '../keys/node-services.ts'

export type Context = NodeContext & StateService & WithDeclaredSecrets
