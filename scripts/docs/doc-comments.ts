/** Reads doc comments from source text. They cost the command nothing when it starts. */

export interface Documented {
  /** The comment as one line. */
  readonly comment: string
  /** The groups that the pattern of the declaration has captured. */
  readonly groups: readonly string[]
}

/** Finds each doc comment that stands directly before a match of `declaration`. */
export function documented(source: string, declaration: RegExp): Documented[] {
  const pattern = new RegExp(String.raw`/\*\*((?:(?!\*/)[^])*)\*/\n${declaration.source}`, 'g')
  return [...source.matchAll(pattern)].map(([, text = '', ...groups]) => ({
    comment: text
      .replaceAll(/\s*\n\s*\*?\s*/g, ' ')
      .replaceAll(/\{@link (\S+)\}/g, '`$1`')
      .trim(),
    groups,
  }))
}
