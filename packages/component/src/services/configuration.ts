import type { TryLedger } from '../core/tries.ts'

/** The values of settings, by key. */
export type SettingValues = Readonly<Record<string, unknown>>

/** The settings that the network gives one node. */
export interface NetworkSettings {
  /** The number of the revision that they come from, or 0 if there is none. */
  readonly revision: number
  readonly values: SettingValues
}

/** A request to restart the daemon once with other network settings. */
export interface SettingsTry {
  readonly id: string
  readonly settings: NetworkSettings
  /** The time in which the daemon has to be healthy again. */
  readonly limitMs: number
}

/** What network settings would do to this daemon. */
export interface SettingsEffect {
  /** True if a value in use changes that the daemon reads only when it starts. */
  readonly needsRestart: boolean
  /** A sentence for each value that a local one hides, or that this node ignores. */
  readonly notes: readonly string[]
}

/** The daemon's configuration, as the component that manages network settings uses it. */
export interface Configuration {
  /** This node's copy of the network settings, and its last try. */
  readonly ledger: TryLedger<NetworkSettings>
  /** True in the process that runs a try. It must neither report the try nor start another. */
  readonly isTrial: boolean
  /**
   * Finds a setting that the network may set, by any spelling of its key.
   *
   * @throws {UsageError} if there is no such setting, or it stays local
   */
  settingOf(spelling: string): {
    readonly key: string
    /** True if no two machines can have the same value. */
    readonly isPerNode: boolean
    /** Converts typed text to a valid value. Throws `UsageError`. */
    parse(text: string): unknown
  }
  /** Validates network settings as a whole. Rejects with `ERR_NODE_USAGE`. */
  check(values: SettingValues): Promise<void>
  effectOf(settings: NetworkSettings): SettingsEffect
  /** Stores and applies settings that need no restart. */
  adopt(settings: NetworkSettings): Promise<void>
  /**
   * Spends the try durably, and then has the daemon restart. The outcome is in {@link ledger}: of
   * the next daemon, or of this one if the try could not begin or needed no restart.
   */
  restartToTry(order: SettingsTry): Promise<void>
}
