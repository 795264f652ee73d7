/** The manager of a rollout. */
import { isFullNode } from '@mycelium/component'
import { ManagerLease } from '../manager-lease.ts'
import { Roller } from '../roll/roller.ts'
import { PURPOSE, type SettingsContext } from './context.ts'
import { reportsIn } from './reports.ts'
import type { Rollout } from './store.ts'

/** Advances the rollout while there is work, on the one full node that holds the lease. */
export class RolloutManager implements AsyncDisposable {
  readonly #context: SettingsContext
  readonly #lease: ManagerLease
  readonly #roller: Roller<Rollout>
  /** True while the next move is expected soon. */
  isBusy = false

  constructor(context: SettingsContext) {
    this.#context = context
    this.#lease = new ManagerLease(context, 'settings')
    this.#roller = new Roller(context, {
      purpose: PURPOSE,
      retry: 'repeat the change with',
      reports: () => reportsIn(context),
      tryMs: ({ trySeconds }) => trySeconds * 1_000,
    })
  }

  async reconcile(stopped: AbortSignal): Promise<void> {
    const { store } = this.#context
    const cached = isFullNode(this.#context) ? store.rollout : undefined
    const type = cached ? this.#roller.moveOf(cached).type : 'rest'
    this.isBusy = type !== 'rest' && cached?.wait === undefined
    if (type === 'rest' && cached?.wait === undefined) return await this.#lease.release()
    const options = { signal: await this.#lease.hold(stopped) }
    if (type === 'wait') return
    const before = await store.readRollout(options)
    const after = await this.#roller.execute(before, this.#roller.moveOf(before), options)
    if (JSON.stringify(after) !== JSON.stringify(before))
      await store.replace({ before, after }, options)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#lease.release()
  }
}
