/**
 * The messages between a daemon's process and the child process of a try. In an upgrade or its undo
 * the two are of different releases, so fields may be added but never changed.
 */
import type { Paths, SettingsTry } from '@mycelium/component'
import type { Health } from '@mycelium/component/core'
import type { LocalSources } from '../../config/read-config.ts'

/** The child process gets this once. It reads no configuration file, so only the try differs. */
export interface TrialOrder extends Omit<SettingsTry, 'id'> {
  readonly paths: Paths
  readonly local: LocalSources
  readonly isDev: boolean
  /** The nodes that the stopped daemon reached. An older release does not say. */
  readonly reached?: readonly string[]
}

/** The child process sends its health regularly, or once why its daemon did not start or ends. */
export type TrialReport =
  | { readonly health: Health }
  | { readonly failure: string }
  | { readonly crash: string }

/** How long a child process that still responds gets to stop its daemon. */
export const STOP_MS_MAX = 20_000
