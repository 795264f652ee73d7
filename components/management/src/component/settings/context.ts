import type { NodeContext, WithConfiguration } from '@mycelium/component'
import type { PrimaryState } from '@mycelium/spores/component'
import type { TurnsOfNode } from '../machines/turns.ts'
import type { SettingsStore } from './store.ts'

export type Deps = NodeContext & PrimaryState & TurnsOfNode & WithConfiguration

/** What the parts of this component share. */
export interface SettingsContext extends Deps {
  readonly store: SettingsStore
}

/** The purpose of this component's turns. */
export const PURPOSE = 'settings'
