/** The steps of `drill soak`. */
export const SOAK_STEPS = ['death', 'drain', 'settings', 'upgrade'] as const
/** The steps of `drill upgrade`, in their order. */
export const UPGRADE_STEPS = ['upgrade', 'crash', 'hang', 'manager'] as const

export type StepKind = (typeof SOAK_STEPS | typeof UPGRADE_STEPS)[number]

export interface UpgradeDrillInit {
  readonly steps: readonly StepKind[]
  /** Whether the client uses a Compose project's database. Otherwise it uses the shared state. */
  readonly guest: boolean
  /** The factor by which time limits are multiplied. */
  readonly slack: number
}

export interface SoakDrillInit extends UpgradeDrillInit {
  readonly minutes: number
  /** The seconds from the start of one step to the start of the next. */
  readonly interval: number
  /** The percentage of requests that must be answered promptly. */
  readonly aim: number
  readonly seed: number
}
