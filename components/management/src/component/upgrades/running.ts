import type { RunningComponent } from '@mycelium/component'
import { ArchiveExchange } from '../archive-exchange.ts'
import { FINDINGS } from '../findings.ts'
import { loopOf } from '../roll/loop.ts'
import type { UPGRADE_COMMANDS } from './commands.ts'
import type { Deps } from './context.ts'
import { describeUpgrade } from './describe.ts'
import { upgradeHandlers } from './handlers.ts'
import { OldSlots } from './old-slots.ts'
import { OwnRelease } from './own-release.ts'
import { UpgradeManager } from './reconciler.ts'
import { offerOf } from './reports.ts'
import { UpgradeStore } from './store.ts'

export function createUpgrades(node: Deps): RunningComponent<typeof UPGRADE_COMMANDS> {
  const store = new UpgradeStore(node)
  const slots = new ArchiveExchange(node, { kind: 'release', folder: node.releases.folder })
  const context = { ...node, store, slots, uploads: new Set<string>() }
  const [own, manager] = [new OwnRelease(context), new UpgradeManager(context)]
  const oldSlots = new OldSlots(context)
  // The process of a try only responds to commands.
  const { isTrial } = node.program
  let mirror: AsyncDisposable | undefined
  let running: Promise<void>[] = []
  return {
    handlers: upgradeHandlers(context),
    start: async ({ signal }) => {
      await slots.open()
      const ownLoop = loopOf(node, 'release', own, signal)
      const managerLoop = loopOf(node, 'upgrade', manager, signal)
      mirror = store.follow(() => {
        ownLoop.wake()
        managerLoop.wake()
      })
      if (isTrial) return
      running = [
        slots.serve(signal),
        ownLoop.run(async () => {
          await own.reconcile({ signal })
          await oldSlots.remove()
        }),
        managerLoop.run(() => manager.reconcile(signal)),
      ]
    },
    offers: () => {
      const report = isTrial ? undefined : own.report
      return report ? [offerOf(report), ...slots.offers()] : []
    },
    status: () => {
      if (store.cached === undefined) return { fields: {} }
      const { upgrade } = describeUpgrade(context, store.cached)
      return { fields: { upgrade } }
    },
    findings: ({ isPoll }) => {
      if (isPoll || store.cached === undefined) return []
      const { message, fix, state } = describeUpgrade(context, store.cached).upgrade
      return fix === undefined
        ? []
        : [FINDINGS.upgrade({ message, fix, state, startsWithWord: true })]
    },
    [Symbol.asyncDispose]: async () => {
      await Promise.all(running)
      await manager[Symbol.asyncDispose]()
      await mirror?.[Symbol.asyncDispose]()
    },
  }
}
