/**
 * Converts between Linux file names, which are bytes, and strings. In a name that is not UTF-8,
 * each byte above 127 becomes a lone surrogate, which valid UTF-8 never produces.
 */
const ESCAPE = 0xdc00
const ESCAPED = /([\udc80-\udcff])/u
const SLASH = 0x2f

export function decodePath(bytes: Uint8Array): string {
  // Decode each name separately, so that a directory's name does not depend on its files.
  const names: string[] = []
  for (let at = 0; at <= bytes.length;) {
    const slash = bytes.indexOf(SLASH, at)
    const end = slash < 0 ? bytes.length : slash
    names.push(decodeName(bytes.subarray(at, end)))
    at = end + 1
  }
  return names.join('/')
}

/** Returns the bytes of a path that was read from an archive, which need not be UTF-8. */
export function encodePath(text: string): Uint8Array {
  const encoder = new TextEncoder()
  if (!ESCAPED.test(text)) return encoder.encode(text)
  const bytes = text.split(ESCAPED).flatMap((part, index) => {
    return index % 2 === 0 ? [...encoder.encode(part)] : [part.charCodeAt(0) - ESCAPE]
  })
  return Uint8Array.from(bytes)
}

function decodeName(bytes: Uint8Array): string {
  const name = new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes)
  if (!name.includes('\ufffd')) return name
  const letterOf = (byte: number): string => String.fromCharCode(byte < 128 ? byte : ESCAPE + byte)
  return Array.from(bytes, letterOf).join('')
}
