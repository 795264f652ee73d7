import type { RunningComponent } from '@mycelium/component'
import { FINDINGS } from '../findings.ts'
import { loopOf } from '../roll/loop.ts'
import type { SETTINGS_COMMANDS } from './commands.ts'
import type { Deps } from './context.ts'
import { describeRollout } from './describe.ts'
import { settingsHandlers } from './handlers.ts'
import { OwnSettings } from './own-settings.ts'
import { RolloutManager } from './reconciler.ts'
import { offerOf } from './reports.ts'
import { SettingsStore } from './store.ts'

export function createSettings(node: Deps): RunningComponent<typeof SETTINGS_COMMANDS> {
  const store = new SettingsStore(node)
  const context = { ...node, store }
  const own = new OwnSettings(context)
  const manager = new RolloutManager(context)
  let mirror: AsyncDisposable | undefined
  let running: Promise<void>[] = []
  return {
    handlers: settingsHandlers(context),
    start: ({ signal }) => {
      const [ownLoop, managerLoop] = [
        loopOf(node, 'settings', own, signal),
        loopOf(node, 'rollout', manager, signal),
      ]
      mirror = store.follow(() => {
        ownLoop.wake()
        managerLoop.wake()
      })
      running = [ownLoop.run(() => own.reconcile({ signal }))]
      if (!node.configuration.isTrial)
        running.push(managerLoop.run(() => manager.reconcile(signal)))
    },
    offers: () => (own.report ? [offerOf(own.report)] : []),
    status: () => {
      if (store.rollout === undefined) return { fields: {} }
      const { rollout } = describeRollout(context, store.rollout)
      return { fields: { settings: rollout } }
    },
    findings: ({ isPoll }) => {
      if (isPoll || store.rollout === undefined) return []
      const { fix, ...values } = describeRollout(context, store.rollout).rollout
      return fix === undefined ? [] : [FINDINGS['settings-rollout']({ ...values, fix })]
    },
    [Symbol.asyncDispose]: async () => {
      await Promise.all(running)
      await manager[Symbol.asyncDispose]()
      await mirror?.[Symbol.asyncDispose]()
    },
  }
}
