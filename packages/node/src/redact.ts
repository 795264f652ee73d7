/**
 * Redacts the tokens of joins, bridges and edges, so that one passed in the wrong place does not
 * end up in a log.
 */
export function withoutTokens(text: string): string {
  return text.replaceAll(/myc(?:bridge|edge)?1_[\w-]+/g, '[token]')
}
