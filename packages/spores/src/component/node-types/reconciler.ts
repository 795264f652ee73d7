import { ConflictError, type NodeContext, NotReadyError, ReconcileLoop } from '@mycelium/component'
import {
  DEFAULT_PROMOTION,
  describeLack,
  hasThresholds,
  measureConditions,
  type PromotionInit,
  type PromotionInput,
  type PromotionState,
  stepPromotion,
} from '@mycelium/fabric'
import { toDo } from '@mycelium/interface/errors'
import { Serial } from '@mycelium/interface/serial'
import type { PromotionView } from './commands.ts'
import type { PromotionConfig } from './settings.ts'
import { readPromotion, writePromotion } from './store.ts'

/** The longest time between measurements. Load averages and batteries change no faster. */
const POLL_INTERVAL_MS_MAX = 15_000
/** The most pieces of work that are named, which keeps messages and responses short. */
const WORK_NAMED_MAX = 20

/** Keeps the promotion of this node in line with its operator's commands and its thresholds. */
export class PromotionReconciler implements AsyncDisposable {
  readonly #context: NodeContext
  readonly #init: PromotionInit
  readonly #serial = new Serial()
  #state = DEFAULT_PROMOTION
  #stored = DEFAULT_PROMOTION
  #running: Promise<void> | undefined

  constructor(context: NodeContext, config: PromotionConfig) {
    this.#context = context
    this.#init = initOf(config)
  }

  /** Reads the stored promotion. Call it before the node offers anything. */
  async open(): Promise<void> {
    const { folder, logger } = this.#context
    this.#state = this.#stored = await readPromotion(folder, logger)
  }

  async start(signal: AbortSignal): Promise<void> {
    const { thresholds, holdMs } = this.#init
    if (!hasThresholds(thresholds) && this.#state.by !== 'thresholds') return
    const intervalMs = Math.min(holdMs / 2, POLL_INTERVAL_MS_MAX)
    const loop = new ReconcileLoop(this.#context, { name: 'promotion', intervalMs, signal })
    const first = Promise.withResolvers<void>()
    this.#running = loop.run(async () => {
      try {
        if (this.isLight) await this.#step('measured')
      } finally {
        first.resolve()
      }
    })
    // A node that misses its thresholds must not offer work in the meantime.
    await Promise.race([first.promise, this.#running])
  }

  get isLight(): boolean {
    return this.#context.membership.status().network?.certificate.nodeType === 'rhizomorph'
  }

  get takesWork(): boolean {
    return this.#state.isPromoted || !this.isLight
  }

  /** The promotion without the work. It stays the same while measurements merely vary. */
  get summary(): Omit<PromotionView, 'work'> {
    const { isPromoted, by } = this.#state
    return { isPromoted, by, reason: reasonOf(this.#state) }
  }

  get view(): PromotionView {
    const all = this.#context.workload?.work() ?? []
    const more = all.length > WORK_NAMED_MAX ? [`${all.length - WORK_NAMED_MAX} more`] : []
    return { ...this.summary, work: [...all.slice(0, WORK_NAMED_MAX), ...more] }
  }

  /**
   * Executes an operator's command, and resolves when it is durable.
   *
   * @throws {ConflictError} this is not a light node
   * @throws {NotReadyError} the machine misses a threshold
   */
  async command(type: 'promote' | 'demote' | 'auto'): Promise<PromotionView> {
    const { membership } = this.#context
    const { node } = membership
    if (!this.isLight) {
      // A full node is not advised to become a light one, because that cannot be undone.
      const advice =
        membership.status().network?.certificate.nodeType === 'hypha'
          ? toDo('a client node', `on a full node, mycelium node type ${node} light`)
          : toDo('a full node', 'to choose voters, use mycelium members promote NODE or demote')
      throw new ConflictError(`only light nodes are promoted and demoted, and ${node} is ${advice}`)
    }
    await this.#step(type)
    return this.view
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#running
  }

  #step(type: PromotionInput['type']): Promise<void> {
    const { clock, paths, membership } = this.#context
    return this.#serial.run(async () => {
      const conditions = await measureConditions({ folder: paths.dataFolder })
      const input = { type, conditions }
      const { state, refused } = stepPromotion(this.#state, input, clock.now(), this.#init)
      if (refused) {
        const lacks = refused.map(describeLack).join('; ')
        throw new NotReadyError(`${membership.node} cannot be promoted: ${lacks}`, {
          fix: 'provide that, or change the promote settings in its configuration',
        })
      }
      // A full disk must not prevent the demotion that it causes. The next pass stores it.
      if (type === 'measured') this.#apply(state)
      if (!isSame(state, this.#stored)) await writePromotion(this.#context.folder, state)
      this.#stored = state
      this.#apply(state)
    })
  }

  #apply(state: PromotionState): void {
    const isChanged = !isSame(state, this.#state)
    this.#state = state
    if (isChanged) this.#context.logger.log('info', 'the promotion has changed', this.summary)
  }
}

function isSame(one: PromotionState, other: PromotionState): boolean {
  return one.isPromoted === other.isPromoted && one.by === other.by
}

function reasonOf({ isPromoted, by, lacks }: PromotionState): string {
  if (by !== 'thresholds') return `by ${by}`
  if (isPromoted) return 'by its thresholds'
  const why = lacks.map(describeLack).join('; ') || 'it has not met them for long enough'
  return `by its thresholds: ${why}`
}

function initOf(config: PromotionConfig): PromotionInit {
  return {
    holdMs: config.promoteHoldSeconds * 1_000,
    thresholds: {
      memoryBytesMin: config.promoteMemoryMebibytes * 2 ** 20,
      freeDiskBytesMin: config.promoteFreeDiskMebibytes * 2 ** 20,
      coresMin: config.promoteCores,
      uptimeMsMin: config.promoteUptimeMinutes * 60_000,
      needsMainsPower: !config.promoteOnBattery,
      ...(config.promoteLoadPercent > 0 && { loadPercentMax: config.promoteLoadPercent }),
    },
  }
}
