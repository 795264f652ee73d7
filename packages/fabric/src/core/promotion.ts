/**
 * Decides whether a light node is promoted, which means that it takes new work. The decision never
 * concerns rights: a promoted node has the same certificate as a demoted one.
 *
 * Three rules keep a node from flapping:
 * - A change needs measurements that have asked for it without a break for `holdMs`.
 * - Free disk space and load may get a margin worse than their thresholds before they demote.
 * - Each demotion doubles the wait before the next promotion. Work itself uses disk space and CPU
 *   time, so no fixed margin would stop a node that is too small for its work.
 */

/** The measurements of a machine that a promotion depends on. */
export interface NodeConditions {
  /** The total memory. Unlike free memory, it does not shrink when the node takes work. */
  readonly memoryBytes: number
  readonly freeDiskBytes: number
  readonly cores: number
  /** The load average in percent of the cores. */
  readonly loadPercent: number
  readonly uptimeMs: number
  readonly isOnBattery: boolean
}

/** What a machine needs for a promotion. A threshold that is absent is not checked. */
export interface PromotionThresholds {
  readonly memoryBytesMin?: number
  readonly freeDiskBytesMin?: number
  readonly coresMin?: number
  readonly loadPercentMax?: number
  /** It only delays a promotion, so that a reboot does not move the work of a promoted node. */
  readonly uptimeMsMin?: number
  readonly needsMainsPower?: boolean
}

/** A threshold that a machine misses, in the units of {@link NodeConditions}. */
export type Lack =
  | {
      readonly resource: 'memory' | 'disk' | 'cores' | 'load' | 'uptime'
      readonly measured: number
      readonly required: number
    }
  | { readonly resource: 'power' }

/** Whether a light node takes new work, and why. */
export interface PromotionState {
  readonly isPromoted: boolean
  /** What decided it. A node without thresholds or a command is promoted by `default`. */
  readonly by: 'default' | 'command' | 'thresholds'
  /** What a node that its thresholds keep demoted lacked at `lacksAt`. */
  readonly lacks: readonly Lack[]
  readonly lacksAt?: number
  /** Since when every measurement has asked for the opposite of `isPromoted`. */
  readonly opposedSince?: number | undefined
  /** The time of the last change by the thresholds. */
  readonly changedAt?: number
  /** The number of recent demotions by the thresholds. */
  readonly demotions?: number
}

export type PromotionInput =
  | { readonly type: 'measured'; readonly conditions: NodeConditions }
  /** An operator promotes the node. It is refused if the node misses a threshold. */
  | { readonly type: 'promote'; readonly conditions: NodeConditions }
  /** An operator demotes the node. */
  | { readonly type: 'demote' }
  /** An operator lets the thresholds decide again. */
  | { readonly type: 'auto'; readonly conditions: NodeConditions }

export interface PromotionInit {
  readonly thresholds: PromotionThresholds
  /**
   * How long measurements must agree before they change the state. A longer time ignores longer
   * bursts of load, and leaves work longer on a machine that has become unfit.
   */
  readonly holdMs: number
}

export interface PromotionStep {
  readonly state: PromotionState
  /** Present if a promotion was refused. The state is then unchanged. */
  readonly refused?: readonly Lack[]
}

/** The state of a node about which nothing was decided. */
export const DEFAULT_PROMOTION: PromotionState = Object.freeze({
  isPromoted: true,
  by: 'default',
  lacks: [],
})

/** The factor by which a promoted node's free disk space and load may be worse than required. */
const MARGIN = 1.25
/** The most doublings of the wait. With a hold of 5 minutes, the longest wait is 21 hours. */
const DOUBLINGS_MAX = 8

/** Returns true if any threshold is set. */
export function hasThresholds(thresholds: PromotionThresholds): boolean {
  return Object.values(thresholds).some(Boolean)
}

/** Returns the thresholds that a machine misses. */
export function lacksOf(conditions: NodeConditions, thresholds: PromotionThresholds): Lack[] {
  const { memoryBytesMin = 0, freeDiskBytesMin = 0, coresMin = 0, uptimeMsMin = 0 } = thresholds
  const { loadPercentMax = Infinity, needsMainsPower = false } = thresholds
  const minimums = [
    { resource: 'memory', measured: conditions.memoryBytes, required: memoryBytesMin },
    { resource: 'disk', measured: conditions.freeDiskBytes, required: freeDiskBytesMin },
    { resource: 'cores', measured: conditions.cores, required: coresMin },
    { resource: 'uptime', measured: conditions.uptimeMs, required: uptimeMsMin },
  ] as const
  const lacks: Lack[] = minimums.filter(({ measured, required }) => measured < required)
  if (conditions.loadPercent > loadPercentMax) {
    lacks.push({ resource: 'load', measured: conditions.loadPercent, required: loadPercentMax })
  }
  if (needsMainsPower && conditions.isOnBattery) lacks.push({ resource: 'power' })
  return lacks
}

/**
 * Returns the state after an input. An operator's command stands until the next one.
 *
 * @param now - a monotonic time in ms. Store only `isPromoted`, `by` and `lacks` across restarts
 */
export function stepPromotion(
  state: PromotionState,
  input: PromotionInput,
  now: number,
  init: PromotionInit,
): PromotionStep {
  switch (input.type) {
    case 'demote':
      return { state: { isPromoted: false, by: 'command', lacks: [] } }
    case 'promote': {
      const refused = lacksOf(input.conditions, init.thresholds)
      if (refused.length > 0) return { state, refused }
      return { state: { isPromoted: true, by: 'command', lacks: [] } }
    }
    case 'auto':
      return { state: follow(DEFAULT_PROMOTION, input.conditions, now, init) }
    case 'measured':
      return { state: state.by === 'command' ? state : follow(state, input.conditions, now, init) }
  }
}

/** Applies the thresholds to one measurement. The first one decides at once. */
function follow(
  state: PromotionState,
  conditions: NodeConditions,
  now: number,
  { thresholds, holdMs }: PromotionInit,
): PromotionState {
  if (!hasThresholds(thresholds)) return DEFAULT_PROMOTION
  const isFirst = state.by === 'default'
  const isLenient = state.isPromoted && !isFirst
  const lacks = lacksOf(conditions, isLenient ? withMargin(thresholds) : thresholds)
  const isFit = lacks.length === 0
  const changed = {
    isPromoted: isFit,
    by: 'thresholds',
    lacks,
    lacksAt: now,
    changedAt: now,
  } as const
  if (isFirst) return changed
  const { demotions = 0, changedAt = now } = state
  const opposedSince = isFit === state.isPromoted ? undefined : (state.opposedSince ?? now)
  const waitMs = isFit ? holdMs * 2 ** Math.min(demotions, DOUBLINGS_MAX) : holdMs
  if (opposedSince !== undefined && now - opposedSince >= waitMs) {
    if (isFit) return { ...changed, demotions }
    const wasStable = now - changedAt >= holdMs * 2 ** DOUBLINGS_MAX
    return { ...changed, demotions: wasStable ? 1 : demotions + 1 }
  }
  // The reason is published, so it changes only with the kind of lack, and at most once per hold.
  const isReasonDue =
    !state.isPromoted &&
    kindsOf(lacks) !== kindsOf(state.lacks) &&
    now - (state.lacksAt ?? -Infinity) >= holdMs
  return { ...state, opposedSince, ...(isReasonDue && { lacks, lacksAt: now }) }
}

/** Returns the thresholds that a promoted node has to meet. */
function withMargin(thresholds: PromotionThresholds): PromotionThresholds {
  const { freeDiskBytesMin = 0, loadPercentMax = Infinity } = thresholds
  return {
    ...thresholds,
    freeDiskBytesMin: freeDiskBytesMin / MARGIN,
    loadPercentMax: loadPercentMax * MARGIN,
    uptimeMsMin: 0,
  }
}

function kindsOf(lacks: readonly Lack[]): string {
  return lacks.map(({ resource }) => resource).join()
}

/** Describes a lack with the measured and the required value, rounded so that they differ. */
export function describeLack(lack: Lack): string {
  if (lack.resource === 'power') return 'on battery, needs mains power'
  const { resource, measured, required } = lack
  if (resource === 'load') {
    return `load ${Math.ceil(measured)} %, needs at most ${Math.floor(required)} %`
  }
  const [label, size, unit] = UNITS[resource]
  const [has, needs] = [Math.floor(measured / size), Math.ceil(required / size)]
  return `${label} ${has}${unit}, needs ${needs}${unit}`
}

const UNITS = {
  memory: ['memory', 2 ** 20, ' MiB'],
  disk: ['free disk', 2 ** 20, ' MiB'],
  cores: ['cores', 1, ''],
  uptime: ['uptime', 60_000, ' min'],
} as const
