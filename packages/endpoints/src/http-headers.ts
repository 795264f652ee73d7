/** Headers of HTTP/1.1 between a client and an instance; raw: names and values in turn. */

/** About one connection, not about the message (RFC 9110, section 7.6.1). */
const HOP_BY_HOP: readonly string[] = [
  'connection',
  'keep-alive',
  'proxy-connection',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
]

/** What a message cannot do without: naming them in `Connection` must not take them away. */
const PROTECTED: readonly string[] = ['host', 'content-length']

/** Methods that may be repeated (RFC 9110, section 9.2.2). */
const IDEMPOTENT: ReadonlySet<string> = new Set([
  'GET',
  'HEAD',
  'OPTIONS',
  'TRACE',
  'PUT',
  'DELETE',
])

export function isIdempotent(method: string): boolean {
  return IDEMPOTENT.has(method)
}

/** The headers without those of the connection, also without what `Connection` names. */
export function endToEndHeaders(
  rawHeaders: readonly string[],
  without: readonly string[] = [],
): string[] {
  const named = tokensOf(rawHeaders, 'connection')
  const kept: string[] = []
  for (let index = 0; index < rawHeaders.length; index += 2) {
    const name = rawHeaders[index] ?? ''
    const lower = name.toLowerCase()
    if (HOP_BY_HOP.includes(lower) || without.includes(lower)) continue
    if (named.includes(lower) && !PROTECTED.includes(lower)) continue
    kept.push(name, rawHeaders[index + 1] ?? '')
  }
  return kept
}

/** What all headers of a name list between commas. Name and result are in lower case. */
export function tokensOf(rawHeaders: readonly string[], name: string): string[] {
  const tokens: string[] = []
  for (let index = 0; index < rawHeaders.length; index += 2) {
    const found = rawHeaders[index] ?? ''
    if (found.length !== name.length || found.toLowerCase() !== name) continue
    const value = rawHeaders[index + 1] ?? ''
    for (const token of value.split(',')) tokens.push(token.trim().toLowerCase())
  }
  return tokens
}

/** A head as bytes. Node's parser has checked each part. */
export function rawHead(firstLine: string, rawHeaders: readonly string[]): Buffer {
  let head = firstLine
  for (let index = 0; index < rawHeaders.length; index += 2) {
    head += `\r\n${rawHeaders[index]}: ${rawHeaders[index + 1]}`
  }
  return Buffer.from(`${head}\r\n\r\n`, 'latin1')
}
