import { isDeepStrictEqual } from 'node:util'
import type { NetworkSettings } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import { dueStep, type RollStep } from '../../core/roll.ts'
import { type SettingEntry, valuesFor } from '../../core/setting-entries.ts'
import { turnOf } from '../machines/turns.ts'
import { PURPOSE, type SettingsContext } from './context.ts'
import type { SettingsReport } from './reports.ts'
import type { Rollout } from './store.ts'

/** This node's part in a rollout: it reports what it needs, and tries settings when it is told. */
export class OwnSettings {
  readonly #context: SettingsContext
  /** What the last pass was based on. A pass with the same inputs has nothing to do. */
  #inputs: readonly unknown[] = []
  report: SettingsReport | undefined

  constructor(context: SettingsContext) {
    this.#context = context
  }

  /** True while this node has a try to begin. */
  get isBusy(): boolean {
    const { store, configuration } = this.#context
    return !configuration.isTrial && this.#dueIn(store.rollout) !== undefined
  }

  async reconcile(options: AbortOptions): Promise<void> {
    const { store, configuration, membership } = this.#context
    if (this.isBusy) await this.#try(options)
    const { rollout } = store
    const inputs = [rollout, configuration.ledger, this.#selectors.join()]
    if (rollout === undefined || inputs.every((one, at) => one === this.#inputs[at])) return
    const { roll, entries } = rollout
    // Settings that are being tried are not the node's yet, unlike those in the try of a release.
    if (configuration.isTrial && roll.step?.node === membership.node) {
      this.report = undefined
      return
    }
    const settings = this.#settingsOf(roll.target, entries)
    const { needsRestart, notes } = configuration.effectOf(settings)
    const isCurrent = (): boolean => isDeepStrictEqual(configuration.ledger.good, settings)
    try {
      // A value that is hidden here is copied only once the others have shown that it works.
      const mayAdopt = !needsRestart && roll.finished === roll.target && !configuration.isTrial
      if (mayAdopt && !isCurrent()) await configuration.adopt(settings)
      this.#inputs = inputs
    } finally {
      const { lastTry } = configuration.ledger
      const state = { needsTry: needsRestart, isCurrent: isCurrent() }
      this.report = { target: roll.target, ...state, lastTry, notes }
    }
  }

  #dueIn(rollout: Rollout | undefined): RollStep | undefined {
    const { membership, configuration } = this.#context
    const self = { node: membership.node, lastTry: configuration.ledger.lastTry }
    return rollout && dueStep(rollout.roll, self)
  }

  async #try(options: AbortOptions): Promise<void> {
    const { store, configuration, membership } = this.#context
    if (turnOf(this.#context, PURPOSE) !== membership.node) return
    // The cache may still show a step that the manager has given up.
    const rollout = await store.readRollout(options)
    const step = this.#dueIn(rollout)
    if (step === undefined) return
    const entries = (await store.entriesOf(step.target, options)) ?? rollout.entries
    const settings = this.#settingsOf(step.target, entries)
    await configuration.restartToTry({ id: step.id, settings, limitMs: rollout.trySeconds * 1_000 })
  }

  #settingsOf(revision: number, entries: readonly SettingEntry[]): NetworkSettings {
    return { revision, values: valuesFor(entries, this.#selectors) }
  }

  /** This node's labels in alphabetical order, and then its id. */
  get #selectors(): readonly string[] {
    const { membership, labels } = this.#context
    return [...(labels?.().get(membership.node) ?? []).toSorted(), membership.node]
  }
}
