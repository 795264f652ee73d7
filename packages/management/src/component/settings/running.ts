import { type NodeContext, ReconcileLoop, type RunningComponent } from '@mycelium/component'
import type { PrimaryState } from '@mycelium/spores/component'
import type { TurnsOfNode } from '../machines/turns.ts'
import type { SETTINGS_COMMANDS } from './commands.ts'
import { describeRollout } from './describe.ts'
import { settingsHandlers } from './handlers.ts'
import { OwnSettings } from './own-settings.ts'
import { RolloutManager } from './reconciler.ts'
import { offerOf } from './reports.ts'
import { SettingsStore } from './store.ts'

/** The time between passes. An idle pass reads only this node's memory. */
const IDLE_INTERVAL_MS = 2_000
const BUSY_INTERVAL_MS = 250

export function createSettings(
  node: NodeContext & PrimaryState & TurnsOfNode,
): RunningComponent<typeof SETTINGS_COMMANDS> {
  const { configuration } = node
  if (configuration === undefined) throw new TypeError('context must have a configuration')
  const store = new SettingsStore(node)
  const context = { ...node, configuration, store }
  const own = new OwnSettings(context)
  const manager = new RolloutManager(context)
  let mirror: AsyncDisposable | undefined
  let running: Promise<void>[] = []
  return {
    handlers: settingsHandlers(context),
    start: ({ signal }) => {
      const loopOf = (name: string, part: { readonly isBusy: boolean }): ReconcileLoop => {
        const intervalMs = (): number => (part.isBusy ? BUSY_INTERVAL_MS : IDLE_INTERVAL_MS)
        return new ReconcileLoop(node, { name, signal, intervalMs, failureLevel: 'debug' })
      }
      const [ownLoop, managerLoop] = [loopOf('settings', own), loopOf('rollout', manager)]
      mirror = store.follow(() => {
        ownLoop.wake()
        managerLoop.wake()
      })
      if (configuration.isTrial) return
      running = [
        ownLoop.run(() => own.reconcile({ signal })),
        managerLoop.run(() => manager.reconcile(signal)),
      ]
    },
    offers: () => (own.report ? [offerOf(own.report)] : []),
    status: () => {
      if (store.rollout === undefined) return { fields: {} }
      const { rollout } = describeRollout(context, store.rollout)
      const { message, fix } = rollout
      const warnings = fix === undefined ? [] : [{ name: 'settings-rollout', message, fix }]
      return { fields: { settings: rollout }, warnings }
    },
    [Symbol.asyncDispose]: async () => {
      await Promise.all(running)
      await manager[Symbol.asyncDispose]()
      await mirror?.[Symbol.asyncDispose]()
    },
  }
}
