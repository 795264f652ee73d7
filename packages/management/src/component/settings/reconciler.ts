/** The manager of a rollout. */
import { isReachable } from '@mycelium/component'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { nextRollMove, type RollMachine, type RollMove, withStep } from '../../core/roll.ts'
import { isAuthority } from '../machines/context.ts'
import { ManagerLease } from '../manager-lease.ts'
import { TRY_MARGIN_MS } from './constants.ts'
import { PURPOSE, type SettingsContext, turnOf } from './context.ts'
import { reportsIn } from './reports.ts'
import { lostByRestart } from './restart-losses.ts'
import type { Rollout } from './store.ts'

/** How long reachable nodes get to report on a new revision. It delays only old versions. */
const REPORTS_MS_MAX = 15_000
/** How long after its start a daemon may still lack connections to running nodes. */
const CONNECTIONS_MS_MAX = 10_000

type Timed = 'target' | 'step' | 'loss'

/**
 * Advances the rollout while there is work, on the one full node that holds the lease. It keeps
 * only timers of its own, so the next holder goes on from the record.
 */
export class RolloutManager implements AsyncDisposable {
  readonly #context: SettingsContext
  readonly #lease: ManagerLease
  readonly #startedAt: number
  /** When this daemon first saw the current target, step and loss. */
  readonly #seen = new Map<Timed, { readonly value: unknown; readonly at: number }>()
  /** True while the next move is expected soon. */
  isBusy = false

  constructor(context: SettingsContext) {
    this.#context = context
    this.#lease = new ManagerLease(context, 'settings/manager')
    this.#startedAt = context.clock.now()
  }

  async reconcile(stopped: AbortSignal): Promise<void> {
    const { store } = this.#context
    const cached = isAuthority(this.#context) ? store.rollout : undefined
    // This looks only at what this node knows already, so a network at rest sends nothing.
    const type = cached ? this.#moveOf(cached).type : 'rest'
    this.isBusy = type !== 'rest' && cached?.wait === undefined
    if (type === 'rest' && cached?.wait === undefined) return await this.#lease.release()
    if (type === 'wait') return
    const options = { signal: await this.#lease.hold(stopped) }
    const before = await store.readRollout(options)
    const after = await this.#execute(before, this.#moveOf(before), options)
    if (JSON.stringify(after) !== JSON.stringify(before))
      await store.replace({ before, after }, options)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#lease.release()
  }

  /** Makes a move. Resolves to the record that follows from it. */
  async #execute(rollout: Rollout, move: RollMove, options: AbortOptions): Promise<Rollout> {
    const { turns } = this.#context
    switch (move.type) {
      case 'wait':
        return rollout
      case 'rest':
        return { ...rollout, wait: undefined }
      case 'write':
        return { ...rollout, roll: move.roll, wait: undefined }
      case 'take-turn':
        await turns.take({ node: move.node, purpose: PURPOSE }, options)
        return rollout
      case 'end-turn':
        await turns.end({ node: move.node, purpose: PURPOSE }, options)
        return rollout
      case 'begin':
        return await this.#begin(rollout, move.node as NodeId, options)
    }
  }

  async #begin(rollout: Rollout, node: NodeId, options: AbortOptions): Promise<Rollout> {
    const { turns, random } = this.#context
    const other = turns.current()
    if (other && other.purpose !== PURPOSE) {
      const reason = `waiting for the ${other.purpose} of ${other.node} to end`
      return { ...rollout, wait: { reason } }
    }
    const wait = await this.#waitBefore(rollout, node, options)
    if (wait) return { ...rollout, wait }
    if (!(await turns.take({ node, purpose: PURPOSE }, options))) return rollout
    const id = Buffer.from(random.bytes(8)).toString('hex')
    return { ...rollout, roll: withStep(rollout.roll, { id, node }), wait: undefined }
  }

  async #waitBefore(
    { accepted, roll }: Rollout,
    node: NodeId,
    options: AbortOptions,
  ): Promise<Rollout['wait']> {
    const { losses, waits } = await lostByRestart(this.#context, { node, accepted }, options)
    const [loss] = losses
    const lossMs = this.#ageMsOf('loss', loss && `${roll.target} ${node}`)
    if (loss === undefined)
      return waits.length > 0 ? { reason: `waiting for ${waits.join('; ')}` } : undefined
    const away = this.#context.members().filter(({ state }) => state === 'away')
    // A node that has just restarted may not be connected to this one yet.
    if (away.length > 0 && lossMs < CONNECTIONS_MS_MAX)
      return { reason: `waiting for ${away.map((one) => one.node).join(', ')} to be reachable` }
    return {
      reason: `while ${node} restarts, ${loss.message}`,
      fix: `repeat the change with --accept ${loss.name}${loss.fix ? `, or ${loss.fix}` : ''}`,
    }
  }

  #moveOf({ roll, trySeconds }: Rollout): RollMove {
    const context = this.#context
    const reports = reportsIn(context)
    const replicas = context.primary.status().view?.members ?? []
    const machines = context.members().map(({ node }): RollMachine => {
      const { role = 'learner' } = replicas.find((one) => one.node === node) ?? {}
      const vote = role === 'learner' ? 'none' : role
      const report = reports.get(node)
      return { node, vote, isReachable: isReachable(context, node as NodeId), report }
    })
    return nextRollMove(roll, {
      machines,
      turn: turnOf(context),
      awaitsReports: this.#ageMsOf('target', roll.target) < REPORTS_MS_MAX,
      awaitsConnections: context.clock.now() - this.#startedAt < CONNECTIONS_MS_MAX,
      isOverdue: this.#ageMsOf('step', roll.step?.id) > trySeconds * 1_000 + TRY_MARGIN_MS,
    })
  }

  #ageMsOf(what: Timed, value: unknown): number {
    const now = this.#context.clock.now()
    const seen = this.#seen.get(what)
    if (seen !== undefined && seen.value === value) return now - seen.at
    this.#seen.set(what, { value, at: now })
    return 0
  }
}
