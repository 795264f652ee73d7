/** The manager of an upgrade. */
import { isFullNode, isReachable } from '@mycelium/component'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { withoutRemedy } from '@mycelium/interface/errors'
import type { RollMove, RollReport } from '../../core/roll.ts'
import { finished, UNDO_MS, type Upgrade, withRoll } from '../../core/upgrade.ts'
import { turnOf } from '../machines/turns.ts'
import { ManagerLease } from '../manager-lease.ts'
import type { RollWait } from '../roll/record.ts'
import { Roller } from '../roll/roller.ts'
import { longestTryMs, RENEWAL_PURPOSE, TRY_PURPOSE } from './constants.ts'
import type { UpgradesContext } from './context.ts'
import { reportsIn } from './reports.ts'

/** The record has at most this many sentences of each kind about old processes. */
const SENTENCES_MAX = 32

type Move = RollMove | { readonly type: 'renew' | 'end-renewal' | 'finish' }

/** Advances the upgrade while there is work, on the one full node that holds the lease. */
export class UpgradeManager implements AsyncDisposable {
  readonly #context: UpgradesContext
  readonly #lease: ManagerLease
  readonly #roller: Roller<Upgrade>
  /** True while the next move is expected soon. */
  isBusy = false

  constructor(context: UpgradesContext) {
    this.#context = context
    this.#lease = new ManagerLease(context, 'upgrades')
    this.#roller = new Roller<Upgrade>(context, {
      purpose: TRY_PURPOSE,
      retry: 'run mycelium upgrade resume',
      reports: ({ roll, skipped }) =>
        new Map<string, RollReport>([
          ...reportsIn(context),
          ...skipped.map((node) => [node, { target: roll.target, needsTry: false }] as const),
        ]),
      tryMs: longestTryMs,
    })
  }

  async reconcile(stopped: AbortSignal): Promise<void> {
    const { store } = this.#context
    const cached = isFullNode(this.#context) ? store.cached : undefined
    const type = cached ? this.#moveOf(cached).type : 'rest'
    this.isBusy = type !== 'rest' && type !== 'renew' && cached?.wait?.fix === undefined
    if (type === 'rest' && cached?.wait === undefined) return await this.#lease.release()
    const options = { signal: await this.#lease.hold(stopped) }
    if (type === 'wait') return
    const before = await store.read(options)
    await store.replace({ before, after: await this.#execute(before, options) }, options)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#lease.release()
  }

  #moveOf(upgrade: Upgrade): Move {
    const { roll, isPaused, renewal, former, doneAt = Infinity } = upgrade
    const next = this.#roller.moveOf(upgrade)
    const move = isPaused && next.type === 'begin' ? ({ type: 'rest' } as const) : next
    const isRenewing =
      move.type === 'rest' && !isPaused && !roll.stop && renewal?.waits.length !== 0
    if (isRenewing) return { type: 'renew' }
    if (turnOf(this.#context, RENEWAL_PURPOSE) !== undefined) return { type: 'end-renewal' }
    return move.type === 'rest' && former && this.#context.clock.unixMs() > doneAt + UNDO_MS
      ? { type: 'finish' }
      : move
  }

  /** Makes the next move. Resolves to the record that follows from it. */
  async #execute(upgrade: Upgrade, options: AbortOptions): Promise<Upgrade> {
    const move = this.#moveOf(upgrade)
    if (move.type === 'renew') return await this.#renew(upgrade, options)
    if (move.type === 'end-renewal') {
      const node = turnOf(this.#context, RENEWAL_PURPOSE) ?? ''
      await this.#context.turns.end({ node, purpose: RENEWAL_PURPOSE }, options)
      return upgrade
    }
    if (move.type === 'finish') {
      const next = finished(upgrade)
      return 'refusal' in next ? upgrade : next
    }
    const wait = move.type === 'begin' ? this.#unprepared(upgrade) : undefined
    if (wait) return { ...upgrade, wait }
    const moved = await this.#roller.execute(upgrade, move as RollMove, options)
    return withRoll({ ...upgrade, wait: moved.wait }, moved.roll)
  }

  /** No daemon stops for a release until all reachable machines have it, and can run it. */
  #unprepared({ roll, skipped }: Upgrade): RollWait | undefined {
    const reports = [...reportsIn(this.#context)].filter(
      ([node, { target, needsTry, isPrepared }]) =>
        target === roll.target &&
        needsTry &&
        !isPrepared &&
        !skipped.includes(node) &&
        isReachable(this.#context, node as NodeId),
    )
    const [node, { refusal, remedy: fix } = {}] =
      reports.find(([, one]) => one.refusal !== undefined) ?? []
    if (refusal !== undefined) {
      const cause = withoutRemedy({ message: refusal, remedy: fix })
      const skip = `mycelium upgrade skip ${node}`
      const reason = `${node} refuses it: ${cause}`
      return { reason, fix: fix ? `${fix}, or run ${skip}` : `remove the cause, or run ${skip}` }
    }
    const [first] = reports
    return first && { reason: `waiting for ${first[0]} to get and check it` }
  }

  async #renew(upgrade: Upgrade, options: AbortOptions): Promise<Upgrade> {
    const { clock, turns, membership, workload } = this.#context
    const node = turnOf(this.#context, RENEWAL_PURPOSE) ?? membership.node
    if (!(await turns.take({ node, purpose: RENEWAL_PURPOSE }, options))) {
      const other = turns.current()
      const waits = [other ? `the ${other.purpose} of ${other.node} to end` : 'the turn']
      return { ...upgrade, wait: undefined, renewal: { waits, left: [] } }
    }
    const { waits = [], left = [] } = (await workload?.renew?.(upgrade, options)) ?? {}
    const renewal = { waits: waits.slice(0, SENTENCES_MAX), left: left.slice(0, SENTENCES_MAX) }
    const doneAt = upgrade.doneAt ?? (waits.length === 0 ? clock.unixMs() : undefined)
    return { ...upgrade, wait: undefined, renewal, doneAt }
  }
}
