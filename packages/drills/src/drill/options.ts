/** One is revoked, one is killed, one sees it. */
export const NODES_MIN = 3
export const NODES_MAX = 50

export interface NetworkDrillInit {
  readonly nodes: number
  /** What is promised is stretched by this: on a machine that does other things too. */
  readonly slack: number
}

export interface PrimaryDrillInit {
  readonly nodes: 3 | 5
  /** What is promised is stretched by this. */
  readonly slack: number
  /** File for what clients saw, as lines of JSON; it must not exist. */
  readonly history?: string
}
