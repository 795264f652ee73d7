/** Decides when a node loads, unloads, stores and removes a component of the network. */

/** How long an unused component stays loaded. Commands tend to come in bursts. */
export const LINGER_MS = 60_000
/** How long a light node keeps the files of a component that it does not use. */
export const RETENTION_MS: number = 24 * 3_600_000
const RETRY_MS_MIN = 5_000
const RETRY_MS_MAX = 300_000

/** What a node knows of one component. A version is identified by its addition. */
export interface ComponentView {
  /** The version that the node would load. It is absent if the network has none. */
  readonly wanted: string | undefined
  readonly loaded: string | undefined
  /** True if the wanted version has a reason to run without a command. */
  readonly isNeeded: boolean
  /** True if the files of the wanted version are on this node. */
  readonly isStored: boolean
  readonly isFullNode: boolean
  /** The time since it was last needed, busy or called, or else since the node learned of it. */
  readonly idleMs: number
  /** The failures in a row to fetch or load the wanted version, and the time since the last. */
  readonly failures: { readonly count: number; readonly agoMs: number } | undefined
}

/** `fetch` stores the files without loading them, and `evict` removes them. */
export type ComponentStep = 'load' | 'unload' | 'fetch' | 'evict'

export function nextStep(view: ComponentView): ComponentStep | undefined {
  const { wanted, loaded, isNeeded, isStored, isFullNode, idleMs, failures } = view
  const mayTry =
    failures === undefined ||
    failures.agoMs >= Math.min(RETRY_MS_MAX, RETRY_MS_MIN * 2 ** (failures.count - 1))
  if (isNeeded && loaded !== wanted && mayTry) return 'load'
  if (loaded !== undefined)
    return loaded !== wanted || (!isNeeded && idleMs >= LINGER_MS) ? 'unload' : undefined
  if (wanted === undefined || isNeeded) return undefined
  // Full nodes keep a copy, so that a component outlives the node that added it.
  if (isFullNode) return !isStored && mayTry ? 'fetch' : undefined
  return isStored && idleMs >= RETENTION_MS ? 'evict' : undefined
}
