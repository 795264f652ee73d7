import { type ConfigOf, wholeNumber, yesOrNo } from '@mycelium/component'

/** The thresholds for the promotion of a light node. With their defaults, none is checked. */
export const PROMOTION_SETTINGS = {
  /** The least total memory. */
  promoteMemoryMebibytes: wholeNumber(0, 2 ** 30).default(0),
  /** The least free space on the disk of the data directory. */
  promoteFreeDiskMebibytes: wholeNumber(0, 2 ** 32).default(0),
  promoteCores: wholeNumber(0, 65_536).default(0),
  /** The highest load average of 5 minutes, in percent of the cores. */
  promoteLoadPercent: wholeNumber(0, 10_000).default(0),
  /** The least time since the machine booted. */
  promoteUptimeMinutes: wholeNumber(0, 525_600).default(0),
  /** Whether a machine that runs on battery may be promoted. */
  promoteOnBattery: yesOrNo.default(true),
  /** How long measurements must agree before they promote or demote the node. */
  promoteHoldSeconds: wholeNumber(1, 86_400).default(300),
}

export type PromotionConfig = ConfigOf<typeof PROMOTION_SETTINGS>
