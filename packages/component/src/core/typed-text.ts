/** Parses text as people type it, and as their editors and shells save it. Pure. */

const QUOTED = /^(?:"([^"]*)"|'([^']*)'|[“„]([^“”]*)[”“]|‘([^’]*)’)$/
const YES = /^(?:true|yes|on|1)$/i
const NO = /^(?:false|no|off|0)$/i

/**
 * Decodes UTF-8, or UTF-16 as Notepad and PowerShell's `>` write it. UTF-16 is detected by its byte
 * order mark, or by the zero byte of a leading ASCII character. The mark is removed, and all line
 * endings become LF.
 *
 * @throws {TypeError} with `fatal`, if some bytes are invalid. Otherwise they become U+FFFD.
 */
export function decodeText(
  bytes: Uint8Array,
  { fatal = false }: { readonly fatal?: boolean } = {},
): string {
  const [first, second] = bytes
  const isBigEndian = (first === 0xfe && second === 0xff) || (first === 0 && second !== 0)
  const isLittleEndian = (first === 0xff && second === 0xfe) || (first !== 0 && second === 0)
  const encoding = isBigEndian ? 'utf-16be' : isLittleEndian ? 'utf-16le' : 'utf-8'
  return new TextDecoder(encoding, { fatal }).decode(bytes).replaceAll(/\r\n?/g, '\n')
}

/** Strips surrounding white space and one pair of quotes, which `docker --env-file` leaves on. */
export function unquoted(text: string): string {
  return QUOTED.exec(text.trim())?.slice(1).join('') ?? text.trim()
}

/** Normalizes a name, so that `logLevel`, `log-level` and `LOG_LEVEL` are equal. */
export function folded(name: string): string {
  return name.toLowerCase().replaceAll(/[-_\s]/g, '')
}

/** Parses a boolean such as `yes`, `off` or `1`. Returns undefined for any other text. */
export function switchOf(text: string): boolean | undefined {
  return YES.test(text) ? true : NO.test(text) ? false : undefined
}

/** Parses a non-negative decimal number. Returns undefined for any other text. */
export function numberOf(text: string): number | undefined {
  return /^\d+(?:\.\d+)?$/.test(text) ? Number(text) : undefined
}

/**
 * Finds the join tokens in a text. A token may be quoted, follow a name (`TOKEN=`, or the output of
 * `-o json`), or come after other lines. It may span line breaks that a mail client inserted. If
 * the text holds more than the token, an empty line ends it.
 */
export function tokensIn(text: string): readonly string[] {
  const found = (/^[\s\w-]*$/.test(text) ? text : text.replaceAll(/\n\s*\n/g, '\n#\n'))
    .replaceAll(/^[ \t]*#.*$/gm, '#')
    .matchAll(/(?<![\w-])myc1_[\w-]*(?:\s+(?!myc1_)[\w-]+(?![\w:=-]))*/g)
  return [...found].map(([token]) => token)
}

/** Quotes a string as one shell word, for a command that the user is to type. */
export function shellWord(word: string): string {
  return /^[\w./:@%+,=-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`
}
