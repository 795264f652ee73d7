import type { Links, NodeContext, WithLoader, WithProgram } from '@mycelium/component'
import type { PrimaryState } from '@mycelium/spores/component'
import type { ArchiveExchange } from '../archive-exchange.ts'
import type { ComponentStore } from './store.ts'

export type Deps = NodeContext & PrimaryState & Links & WithLoader & WithProgram

/** What the parts of this component share. */
export interface Context extends Deps {
  readonly store: ComponentStore
  readonly archives: ArchiveExchange
  /** Aborts when this component stops. */
  readonly stopped: AbortSignal
}
