import type { VerdictFinding } from './facts.ts'

type Keyed = Pick<VerdictFinding, 'key' | 'message'>

/**
 * Tells apart findings that have the same key, because their kind has no subject. Each keeps its
 * key for as long as it lasts, even if the others end or its message changes.
 */
export class DistinctKeys {
  /** The findings of the last call, each with the key that it got. */
  #last: readonly (Keyed & { readonly given: string })[] = []

  assign<One extends Keyed>(findings: readonly One[]): One[] {
    const left = new Set(this.#last)
    const take = (isSame: (earlier: Keyed) => boolean): string | undefined => {
      const earlier = [...left].find(isSame)
      if (earlier) left.delete(earlier)
      return earlier?.given
    }
    const unchanged = findings.map(({ key, message }) =>
      take((earlier) => earlier.key === key && earlier.message === message),
    )
    const used = new Set(unchanged)
    const keyed = findings.map((one, index) => {
      let given = unchanged[index] ?? take(({ key }) => key === one.key)
      if (given === undefined) for (given = one.key; used.has(given);) given += '+'
      used.add(given)
      return { one, given }
    })
    this.#last = keyed.map(({ one: { key, message }, given }) => ({ key, message, given }))
    return keyed.map(({ one, given }) => ({ ...one, key: given }))
  }
}
