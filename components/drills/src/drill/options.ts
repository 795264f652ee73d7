/** The drill revokes one node and kills another, and a third must observe that. */
export const NODES_MIN = 3
export const NODES_MAX = 50

export interface NetworkDrillInit {
  readonly nodes: number
  /** The factor by which time limits are multiplied, for a busy machine. */
  readonly slack: number
}

export interface PrimaryDrillInit {
  readonly nodes: 3 | 5
  /** The factor by which time limits are multiplied. */
  readonly slack: number
  /** A new file for the client history, as JSON lines. */
  readonly history?: string
}
