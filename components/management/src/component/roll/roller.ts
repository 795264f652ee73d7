/** Makes the moves of a roll, whatever it rolls out. */
import { isReachable, type NodeContext } from '@mycelium/component'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import type { PrimaryState } from '@mycelium/spores/component'
import {
  nextRollMove,
  type RollMachine,
  type RollMove,
  type RollReport,
  withStep,
} from '../../core/roll.ts'
import { turnOf, type TurnsOfNode } from '../machines/turns.ts'
import { TRY_MARGIN_MS } from './constants.ts'
import type { RollRecord, RollWait } from './record.ts'
import { lostByRestart } from './restart-losses.ts'

/** How long reachable nodes get to report on a new target. It delays only old versions. */
const REPORTS_MS_MAX = 15_000
/** How long after its start a daemon may still lack connections to running nodes. */
const CONNECTIONS_MS_MAX = 10_000

type Timed = 'target' | 'step' | 'loss'
type Context = NodeContext & PrimaryState & TurnsOfNode

export interface RollerInit<Rollout> {
  /** The purpose of its turns. */
  readonly purpose: string
  /** What a user does to accept a loss, before the words `--accept NAME`. */
  readonly retry: string
  reports(rollout: Rollout): ReadonlyMap<string, RollReport>
  /** Returns the longest time that a try may take. */
  tryMs(rollout: Rollout): number
}

/** It keeps only timers of its own, so the next manager goes on from the record. */
export class Roller<Rollout extends RollRecord> {
  readonly #context: Context
  readonly #init: RollerInit<Rollout>
  readonly #startedAt: number
  /** When this daemon first saw the current target, step and loss. */
  readonly #seen = new Map<Timed, { readonly value: unknown; readonly at: number }>()

  constructor(context: Context, init: RollerInit<Rollout>) {
    this.#context = context
    this.#init = init
    this.#startedAt = context.clock.now()
  }

  /** Makes a move, under the manager's lease. Resolves to the record that follows from it. */
  async execute(rollout: Rollout, move: RollMove, options: AbortOptions): Promise<Rollout> {
    const { turns } = this.#context
    switch (move.type) {
      case 'wait':
        return rollout
      case 'rest':
        return { ...rollout, wait: undefined }
      case 'write':
        return { ...rollout, roll: move.roll, wait: undefined }
      case 'take-turn':
        await turns.take({ node: move.node, purpose: this.#init.purpose }, options)
        return rollout
      case 'end-turn':
        await turns.end({ node: move.node, purpose: this.#init.purpose }, options)
        return rollout
      case 'begin':
        return await this.#begin(rollout, move.node as NodeId, options)
    }
  }

  async #begin(rollout: Rollout, node: NodeId, options: AbortOptions): Promise<Rollout> {
    const { turns, random } = this.#context
    const other = turns.current()
    if (other && other.purpose !== this.#init.purpose) {
      const reason = `waiting for the ${other.purpose} of ${other.node} to end`
      return { ...rollout, wait: { reason } }
    }
    const wait = await this.#waitBefore(rollout, node, options)
    if (wait) return { ...rollout, wait }
    if (!(await turns.take({ node, purpose: this.#init.purpose }, options))) return rollout
    const id = Buffer.from(random.bytes(8)).toString('hex')
    return { ...rollout, roll: withStep(rollout.roll, { id, node }), wait: undefined }
  }

  async #waitBefore(
    { accepted, roll }: Rollout,
    node: NodeId,
    options: AbortOptions,
  ): Promise<RollWait | undefined> {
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
      fix: `${this.#init.retry} --accept ${loss.name}${loss.fix ? `, or ${loss.fix}` : ''}`,
    }
  }

  /** Returns the next move. It looks only at what this node knows already, and sends nothing. */
  moveOf(rollout: Rollout): RollMove {
    const context = this.#context
    const { roll } = rollout
    const reports = this.#init.reports(rollout)
    const replicas = context.primary.status().view?.members ?? []
    const machines = context.members().map(({ node }): RollMachine => {
      const { role = 'learner' } = replicas.find((one) => one.node === node) ?? {}
      const vote = role === 'learner' ? 'none' : role
      const report = reports.get(node)
      return { node, vote, isReachable: isReachable(context, node as NodeId), report }
    })
    return nextRollMove(roll, {
      machines,
      turn: turnOf(context, this.#init.purpose),
      awaitsReports: this.#ageMsOf('target', roll.target) < REPORTS_MS_MAX,
      awaitsConnections: context.clock.now() - this.#startedAt < CONNECTIONS_MS_MAX,
      isOverdue: this.#ageMsOf('step', roll.step?.id) > this.#init.tryMs(rollout) + TRY_MARGIN_MS,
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
