/** A metric family at `/metrics`. */
export interface Metric {
  /** The name without unit and suffix, such as `mycelium_members`. */
  readonly name: string
  readonly type: 'gauge' | 'counter'
  readonly help: string
  readonly values: readonly {
    readonly value: number
    readonly labels?: Readonly<Record<string, string>>
  }[]
}
