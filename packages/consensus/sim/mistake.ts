/** A change to the text of a source: the product has no switches for its mistakes. */
export interface Mistake {
  readonly name: string
  readonly file: string
  readonly right: string
  readonly wrong: string
  /** How the simulation's complaint begins. */
  readonly foundAs: string
  /** Where the search begins; it only saves time. @default 1 */
  readonly firstSeed?: number
}
