/** Text as people type it, and as their editors and shells save it. Pure. */

const QUOTED = /^(?:"([^"]*)"|'([^']*)'|[“„]([^“”]*)[”“]|‘([^’]*)’)$/
const YES = /^(?:true|yes|on|1)$/i
const NO = /^(?:false|no|off|0)$/i

/**
 * UTF-8, or UTF-16 as Notepad and `>` of PowerShell write it: told by its byte order mark, or by
 * the zero in a first character of ASCII. Without that mark, and with all ends of lines as `\n`.
 *
 * @throws {TypeError} with `fatal`: some bytes are no text. Otherwise they become U+FFFD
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

/** Without white space and one pair of quotes around it, which `docker --env-file` leaves on. */
export function unquoted(text: string): string {
  return QUOTED.exec(text.trim())?.slice(1).join('') ?? text.trim()
}

/** Alike for `logLevel`, `log-level` and `LOG_LEVEL`. */
export function folded(name: string): string {
  return name.toLowerCase().replaceAll(/[-_\s]/g, '')
}

export function switchOf(text: string): boolean | undefined {
  return YES.test(text) ? true : NO.test(text) ? false : undefined
}

export function numberOf(text: string): number | undefined {
  return /^\d+(?:\.\d+)?$/.test(text) ? Number(text) : undefined
}

/**
 * The tokens in a text: in quotes, behind a name (`TOKEN=`, what `-o json` prints), or below other
 * lines. One goes on over the line breaks that a mail has put into it, up to an empty line
 * where the text has more than the token.
 */
export function tokensIn(text: string): readonly string[] {
  const found = (/^[\s\w-]*$/.test(text) ? text : text.replaceAll(/\n\s*\n/g, '\n#\n'))
    .replaceAll(/^[ \t]*#.*$/gm, '#')
    .matchAll(/(?<![\w-])myc1_[\w-]*(?:\s+(?!myc1_)[\w-]+(?![\w:=-]))*/g)
  return [...found].map(([token]) => token)
}
