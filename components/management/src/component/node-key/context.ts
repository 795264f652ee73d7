import type {
  NodeContext,
  StateService,
  WithDeclaredSecrets,
  WithFormerKey,
} from '@mycelium/component'

export type Context = NodeContext & StateService & WithFormerKey & WithDeclaredSecrets
