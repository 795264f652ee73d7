import type { NodeContext } from '@mycelium/component'
import type { PrimaryState } from '@mycelium/spores/component'
import type { AccessStore } from './store.ts'

/** The dependencies that all parts of the component share. */
export interface Context extends NodeContext, PrimaryState {
  readonly store: AccessStore
}
