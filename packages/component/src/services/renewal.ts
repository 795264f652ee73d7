/** How components replace processes that have outlived their release or their files. */
import type { AbortOptions } from '@mycelium/interface'

export interface RenewalInit {
  /** The names of the losses that the user has accepted, such as `standby`. */
  readonly accepted: readonly string[]
  /** How often the user has asked for a renewal without an upgrade. Each is a fresh attempt. */
  readonly renewalCount?: number | undefined
}

/** How far the replacement of old processes has come. */
export interface Renewal {
  /** What it still waits for, such as `web to move`. It is over when this is empty. */
  readonly waits: readonly string[]
  /** One sentence for each old process that stays, with the way to end it. */
  readonly left: readonly string[]
}

/** The part of a component in an upgrade. */
export interface RenewalHook {
  /**
   * Takes the next steps that replace its long-lived processes of another release, on all machines.
   * The full node that manages an upgrade calls it, once all daemons run the new release. It may be
   * repeated at any time, on any full node.
   */
  renew?(init: RenewalInit, options: AbortOptions): Promise<Renewal>
}

/**
 * The service that a node offers to report old processes that stay. It is for components that do
 * not run on the managing node. The detail `left` has the sentences.
 */
export const OLD_PROCESSES_SERVICE = 'old-processes'
