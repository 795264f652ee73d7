import { type ConfigOf, wholeNumber, yesOrNo } from '@mycelium/component'

/** The thresholds for the promotion of a light node. With their defaults, none is checked. */
export const PROMOTION_SETTINGS = {
  /**
   * The total memory, in MiB, that a light node needs to be promoted. With 0, it is not checked.
   * See docs/how-to/node-types.md.
   */
  promoteMemoryMebibytes: wholeNumber(0, 2 ** 30).default(0),
  /**
   * The free space, in MiB, that a light node needs on the disk of its data directory to be
   * promoted. With 0, it is not checked.
   */
  promoteFreeDiskMebibytes: wholeNumber(0, 2 ** 32).default(0),
  /** The CPU cores that a light node needs to be promoted. With 0, they are not checked. */
  promoteCores: wholeNumber(0, 65_536).default(0),
  /**
   * The highest load average of 5 minutes, in percent of its cores, at which a light node is
   * promoted. With 0, it is not checked.
   */
  promoteLoadPercent: wholeNumber(0, 10_000).default(0),
  /**
   * How long a light node's machine must have been running before the node is promoted. With 0, it
   * is not checked.
   */
  promoteUptimeMinutes: wholeNumber(0, 525_600).default(0),
  /** Whether a light node may be promoted while its machine runs on battery. */
  promoteOnBattery: yesOrNo.default(true),
  /** How long measurements must agree before they promote or demote a light node. */
  promoteHoldSeconds: wholeNumber(1, 86_400).default(300),
}

export type PromotionConfig = ConfigOf<typeof PROMOTION_SETTINGS>
