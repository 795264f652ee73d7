import type { ComponentLoader, Links, NodeContext } from '@mycelium/component'
import type { PrimaryState } from '@mycelium/spores/component'
import type { ArchiveExchange } from '../archive-exchange.ts'
import type { ComponentStore } from './store.ts'

/** What the parts of this component share. */
export interface Context extends NodeContext, PrimaryState, Links {
  readonly loader: ComponentLoader
  readonly store: ComponentStore
  readonly archives: ArchiveExchange
  /** Aborts when this component stops. */
  readonly stopped: AbortSignal
}
