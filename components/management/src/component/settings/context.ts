import type { Configuration, NodeContext } from '@mycelium/component'
import type { PrimaryState } from '@mycelium/spores/component'
import type { TurnsOfNode } from '../machines/turns.ts'
import type { SettingsStore } from './store.ts'

/** What the parts of this component share. */
export interface SettingsContext extends NodeContext, PrimaryState, TurnsOfNode {
  readonly configuration: Configuration
  readonly store: SettingsStore
}

/** The purpose of this component's turns. */
export const PURPOSE = 'settings'
