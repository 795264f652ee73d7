/** Rotates the isolation key on the schedule in the genesis document. */
import { explainError, type Finding, ReconcileLoop } from '@mycelium/component'
import { mandatedOf, publicKeyOf } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import type { Advised } from '@mycelium/interface/errors'
import { planRotation, type RotationStep } from '../../core/discovery/rotation-schedule.ts'
import { FINDINGS } from '../state/findings.ts'
import type { SeedContext } from './reconciler.ts'

const IDLE_INTERVAL_MS = 3_600_000
/** The time between polls while a rotation is due. Members exchange their facts well within it. */
const DUE_INTERVAL_MS = 5_000
/** The delay after a rotation that has failed, such as for lack of signatures. */
const RETRY_MS = 60_000

/**
 * Only the leader of the shared state rotates. A node that was off or is cut off may not know of
 * the last rotation, and a second one would end the overlap of the first.
 */
export class KeyRotation {
  readonly #context: SeedContext
  #step: RotationStep = { type: 'idle' }
  /** True if the last pass has found this node leading, and ready to rotate. */
  #isConfirmed = false
  #failure: Advised | undefined

  constructor(context: SeedContext) {
    this.#context = context
  }

  /** Resolves after the signal has aborted. */
  async run(signal: AbortSignal): Promise<void> {
    const intervalMs = (): number =>
      this.#step.type === 'idle' ? IDLE_INTERVAL_MS : DUE_INTERVAL_MS
    const init = { name: 'key rotation', intervalMs, retryMs: RETRY_MS, signal }
    await new ReconcileLoop(this.#context, init).run(() => this.#reconcile(signal))
  }

  get findings(): Finding[] {
    const step = this.#step
    const why =
      step.type === 'wait' && step.isOverdue
        ? { message: step.why, remedy: step.remedy }
        : this.#failure
    const isLeader = why !== undefined && this.#context.primary.status().isLeader
    return isLeader ? [FINDINGS['key-not-rotated']({ why })] : []
  }

  async #reconcile(signal: AbortSignal): Promise<void> {
    const { primary, membership, logger } = this.#context
    const wasConfirmed = this.#isConfirmed
    this.#isConfirmed = false
    this.#step = this.#plan()
    if (this.#step.type !== 'rotate') this.#failure = undefined
    if (this.#step.type !== 'rotate' || !primary.status().isLeader) return
    // Any read needs a majority, which a leader may have lost without noticing.
    await primary.state.get('config/key-rotation', { signal })
    this.#isConfirmed = !wasConfirmed
    if (!wasConfirmed || this.#plan().type !== 'rotate') return
    try {
      await membership.rotateIsolationKey()
    } catch (error) {
      this.#failure = explainError(error)
      throw error
    }
    logger.log('info', 'the isolation key was rotated by schedule')
  }

  #plan(): RotationStep {
    const { clock, membership, members, directory, keptPlaces } = this.#context
    const { state } = mandatedOf(membership)
    const { createdAt, rotation } = state.genesis
    const { authorities = [] } = membership.status().network ?? {}
    const listed = members()
    const there = listed.filter((one) => one.state !== 'away' && !one.isSilent)
    // These are the nodes that get a key file.
    const recorded = listed.map(({ node }) => node as NodeId).filter((node) => directory.node(node))
    return planRotation({
      now: clock.unixMs(),
      rotatedAt: 1_000 * Math.max(createdAt, state.isolationRotatedAt),
      everyDays: rotation.everyDays,
      needsQuorum: state.mandate !== undefined,
      hasWitness: keptPlaces.all.some(({ place }) => place !== undefined),
      absent: [...new Set([...authorities, ...recorded])].filter(
        (node) =>
          !there.some((one) => one.node === node) && !state.isNodeRevoked(publicKeyOf(node)),
      ),
    })
  }
}
