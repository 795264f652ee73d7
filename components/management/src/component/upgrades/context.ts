import type { Links, NodeContext, Releases } from '@mycelium/component'
import type { PrimaryState } from '@mycelium/spores/component'
import type { ArchiveExchange } from '../archive-exchange.ts'
import type { TurnsOfNode } from '../machines/turns.ts'
import type { UpgradeStore } from './store.ts'

/** What the parts of this component share. */
export interface UpgradesContext extends NodeContext, PrimaryState, Links, TurnsOfNode {
  readonly releases: Releases
  readonly store: UpgradeStore
  readonly slots: ArchiveExchange
  /** The ids of releases that have been uploaded here, and are not yet in the record. */
  readonly uploads: Set<string>
}
