/** Helpers for HTTP/1.1 headers. Raw headers are lists of alternating names and values. */

/** The headers that apply to one connection, not to the message (RFC 9110, section 7.6.1). */
const HOP_BY_HOP: readonly string[] = [
  'connection',
  'keep-alive',
  'proxy-connection',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
]

/** Essential headers, which are kept even if `Connection` names them. */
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

/** Removes hop-by-hop headers, including those that `Connection` names. */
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

/** Returns the comma-separated values of all headers called `name`. Both are in lower case. */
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

/** Serializes a start line and headers, whose parts Node's parser has already validated. */
export function rawHead(firstLine: string, rawHeaders: readonly string[]): Buffer {
  let head = firstLine
  for (let index = 0; index < rawHeaders.length; index += 2) {
    head += `\r\n${rawHeaders[index]}: ${rawHeaders[index + 1]}`
  }
  return Buffer.from(`${head}\r\n\r\n`, 'latin1')
}
