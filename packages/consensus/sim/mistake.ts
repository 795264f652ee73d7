/** A known bug, injected by patching source text, because the product has no switches for bugs. */
export interface Mistake {
  readonly name: string
  readonly file: string
  readonly right: string
  readonly wrong: string
  /** The start of the failure message that the simulation must give. */
  readonly foundAs: string
  /**
   * The seed at which the search starts. It only saves time.
   * @default 1
   */
  readonly firstSeed?: number
}
