/** The secrets that revoked nodes know, as people are told of them. */
import type { NodeNames } from './node-names.ts'

/** A summary names this many entries, and counts the rest. */
const NAMES_MAX = 3

/** A secret that is in use, with the revoked and locked-out nodes that have had it. */
export interface KnownSecret {
  /** The `content`, and the `name` after a slash: `share-password/photos`. */
  readonly id: string
  /** Its kind, such as `share-password`. */
  readonly content: string
  readonly name?: string | undefined
  readonly title: string
  readonly fix: string
  readonly nodes: string[]
  /** The nodes in `nodes` that are only locked out, and so may rejoin. */
  readonly lockedOut?: string[] | undefined
  /** True if one of the nodes was revoked as compromised. */
  readonly isCompromised: boolean
}

/** Returns the id of a secret as people see it. If its entry is a node, that has its name. */
export function printedIdOf({ id, content, name = '' }: KnownSecret, names: NodeNames): string {
  return names.has(name) ? `${content}/${names.get(name)}` : id
}

/** Returns one item for each content, however many entries have it. */
export function summarizeSecrets(
  secrets: readonly KnownSecret[],
): { readonly content: string; readonly what: string; readonly fix: string }[] {
  const first = secrets.filter(
    (one, at) => secrets.findIndex(({ content }) => content === one.content) === at,
  )
  return first.map(({ content, title, fix }) => {
    const names = secrets.flatMap((one) => (one.content === content ? (one.name ?? []) : []))
    const [only] = names
    if (only === undefined) return { content, what: title, fix }
    const more = names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : ''
    const what = `${title} (${names.slice(0, NAMES_MAX).join(', ')}${more})`
    return { content, what, fix: names.length > 1 ? fix : fix.replaceAll(/\bNAME\b/g, () => only) }
  })
}
