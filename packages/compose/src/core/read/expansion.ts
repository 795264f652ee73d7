/** Estimates how large a project's values become with their variables, before Compose tries it. */
import { advise, type Advised } from '@mycelium/interface/errors'
import type { Outline, OutlineEntry } from '../model/outline.ts'
import { usesIn } from '../model/variables.ts'

/** The maximum length of all values together. A large project has about 50 KB. */
export const EXPANDED_LENGTH_MAX = 16_777_216

/**
 * Finds the entry at which the values grow past {@link EXPANDED_LENGTH_MAX}, and explains it.
 * A variable counts with the longest value that it has had up to there.
 */
export function findOversized(
  outline: Outline,
  environment: Readonly<Record<string, string>>,
): { readonly entry: OutlineEntry; readonly message: Advised } | undefined {
  const lengths = new Map(Object.entries(environment).map(([name, { length }]) => [name, length]))
  const lengthOf = (name: string): number => lengths.get(name) ?? 0
  const isAssignment = ({ path }: OutlineEntry): boolean =>
    /^(?:\.env|env_file)$/.test(path[0] ?? '')
  let total = 0
  for (const entry of [
    ...outline.filter(isAssignment),
    ...outline.filter((one) => !isAssignment(one)),
  ]) {
    const { path, value = '' } = entry
    const names = usesIn([entry]).map(({ name }) => name)
    const length = names.reduce((sum, name) => sum + lengthOf(name), value.length)
    const assigned = isAssignment(entry) ? path[1] : undefined
    total += length
    if (total > EXPANDED_LENGTH_MAX) {
      const [longest] = names.toSorted((one, other) => lengthOf(other) - lengthOf(one))
      const culprit = assigned ?? longest ?? 'this value'
      const message = advise(
        `the variables are too large: with ${culprit}, the values have more than ` +
          `${EXPANDED_LENGTH_MAX} characters`,
        'shorten it, or mount it as a file',
      )
      return { entry, message }
    }
    if (assigned !== undefined) lengths.set(assigned, Math.max(length, lengthOf(assigned)))
  }
  return undefined
}
