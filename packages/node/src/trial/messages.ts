/** The messages between a daemon's process and the child process in which it tries settings. */
import type { Paths, SettingsTry } from '@mycelium/component'
import type { Health } from '@mycelium/component/core'
import type { LocalSources } from '../read-config.ts'

/** The child process gets this once. It reads no configuration file, so only the try differs. */
export interface TrialOrder extends SettingsTry {
  readonly paths: Paths
  readonly local: LocalSources
  readonly isDev: boolean
}

/** The child process sends its health regularly, or once why its daemon did not start. */
export type TrialReport = { readonly health: Health } | { readonly failure: string }

/** How long a child process that still responds gets to stop its daemon. */
export const STOP_MS_MAX = 20_000
