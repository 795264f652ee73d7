/** A statement about the network, and the commands that follow from it. */
export interface Advice {
  readonly line: string
  readonly steps: readonly (readonly [command: string, what: string])[]
}
