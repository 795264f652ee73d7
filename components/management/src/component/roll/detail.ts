/** The directory drops texts of more than 512 characters. */
const TEXT_CHARS_MAX = 500

/** Returns the texts that are there, as a detail of an offer in the directory. */
export function detailOf(texts: readonly (string | undefined)[]): string[] {
  return texts.flatMap((text) => text?.slice(0, TEXT_CHARS_MAX).toWellFormed() ?? [])
}
