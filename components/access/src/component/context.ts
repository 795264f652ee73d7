import type { NodeContext, ServeCommands, StateService } from '@mycelium/component'
import type { NamespaceContents } from './namespace-contents.ts'
import type { AccessStore } from './store.ts'

/** The dependencies that all parts of the component share. */
export interface Context extends NodeContext, StateService {
  /** It comes with `REMOTE_COMMANDS_SERVICE`. */
  readonly serveCommands?: ServeCommands
  readonly store: AccessStore
  readonly contents: NamespaceContents
  /** The setting of that name. @default true */
  readonly staleLogins?: boolean
}
