import { isDeepStrictEqual } from 'node:util'
import type {
  Configuration,
  NetworkSettings,
  Paths,
  SettingsEffect,
  SettingsTry,
  SettingValues,
} from '@mycelium/component'
import { confirmTry, spendTry } from '@mycelium/component/core'
import { messageOf } from '@mycelium/interface/errors'
import { resolveConfig } from '../config/config.ts'
import {
  networkSource,
  type SettingsLedger,
  sharedSetting,
  writeLedger,
} from '../config/network-settings.ts'
import { checkConfig, type LoadedConfig, withLedger } from '../config/read-config.ts'
import type { LeveledLogger } from './logger.ts'

export interface DaemonConfigurationDeps {
  readonly logger: LeveledLogger
  /** Stops this daemon and runs a try that is already spent. Without it, every try fails. */
  readonly restart?: (order: SettingsTry) => void
}

export interface DaemonConfigurationInit {
  readonly paths: Paths
  readonly effective: LoadedConfig
  readonly isTrial?: boolean
}

/** The configuration of a running daemon, which the network's settings may change. */
export class DaemonConfiguration implements Configuration {
  readonly #deps: DaemonConfigurationDeps
  readonly #paths: Paths
  readonly isTrial: boolean
  /** The configuration in use. */
  effective: LoadedConfig
  /** True from the moment that a try is being spent. The ledger then belongs to the try. */
  #isRestarting = false

  constructor(deps: DaemonConfigurationDeps, init: DaemonConfigurationInit) {
    this.#deps = deps
    this.#paths = init.paths
    this.effective = init.effective
    this.isTrial = init.isTrial ?? false
  }

  get ledger(): SettingsLedger {
    return this.effective.ledger
  }

  settingOf(spelling: string): ReturnType<Configuration['settingOf']> {
    const { composition } = this.effective
    const { key, isPerNode } = sharedSetting(composition, spelling)
    const parse = (text: string): unknown =>
      resolveConfig([{ name: 'the value', values: { [key]: text } }], composition).config[key]
    return { key, isPerNode, parse }
  }

  async check(values: SettingValues): Promise<void> {
    const { composition } = this.effective
    const source = { ...networkSource({ revision: 0, values }, composition), name: 'the value' }
    await checkConfig(resolveConfig([source], composition))
  }

  effectOf(good: NetworkSettings): SettingsEffect {
    const { config, sources, hidden, ignored } = withLedger(this.effective, { good })
    // The log level is the only setting that changes while the daemon runs.
    const { logLevel } = config
    return {
      needsRestart: !isDeepStrictEqual(config, { ...this.effective.config, logLevel }),
      notes: [
        ...Object.keys(hidden).map((key) => `${sources[key]} hides the network's ${key}`),
        ...ignored,
      ],
    }
  }

  async adopt(good: NetworkSettings): Promise<void> {
    if (!this.#isRestarting) await this.#apply({ ...this.ledger, good })
  }

  async restartToTry(order: SettingsTry): Promise<void> {
    const { restart } = this.#deps
    if (this.#isRestarting) return
    if (!this.effectOf(order.settings).needsRestart)
      return await this.#apply(confirmTry(order.id, order.settings))
    const refusal = restart
      ? await checkConfig(withLedger(this.effective, { good: order.settings })).catch(messageOf)
      : 'its daemon cannot restart itself, as under up --dev'
    const ledger = spendTry(this.ledger, order.id, refusal ?? undefined)
    try {
      await writeLedger(this.#paths, ledger)
    } catch (error) {
      const failure = `it could not record the try: ${messageOf(error)}`
      this.effective = { ...this.effective, ledger: spendTry(this.ledger, order.id, failure) }
      return
    }
    // A try that begins has no outcome yet, so this daemon must not report the spent ledger.
    this.#isRestarting = refusal === undefined
    if (this.#isRestarting) restart?.(order)
    else this.effective = { ...this.effective, ledger }
  }

  async #apply(ledger: SettingsLedger): Promise<void> {
    const before = this.effective.config.logLevel
    await writeLedger(this.#paths, ledger)
    this.effective = withLedger(this.effective, ledger)
    const { logLevel } = this.effective.config
    if (logLevel !== before) this.#deps.logger.level = logLevel
  }
}
