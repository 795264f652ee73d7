/** Joins the first `max` texts with commas, and says how many more there are. */
export function shortList(texts: readonly string[], max: number): string {
  const more = texts.length > max ? ` and ${texts.length - max} more` : ''
  return texts.slice(0, max).join(', ') + more
}
