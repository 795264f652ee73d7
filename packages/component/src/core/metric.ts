/** A family of values at `/metrics`. */
export interface Metric {
  /** Without unit and suffix, as `mycelium_members`. */
  readonly name: string
  readonly type: 'gauge' | 'counter'
  readonly help: string
  readonly values: readonly {
    readonly value: number
    readonly labels?: Readonly<Record<string, string>>
  }[]
}
