/** Redacts join tokens, so that one passed in the wrong place does not end up in a log. */
export function withoutTokens(text: string): string {
  return text.replaceAll(/myc1_[\w-]+/g, '[token]')
}
