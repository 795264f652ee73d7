/** Finds the requests in what a client sends to the engine, so that they can be audited. */

/** The size limit of a request's head. The header of a build holds all registry credentials. */
const HEAD_BYTES_MAX = 262_144
const LINE_FEED = 10
const REQUEST_LINE = /^([A-Z]{1,16}) (\/[!-~]*) HTTP\/1\.1\r\n$/
const HEADER_LINE = /^([\w-]+):([\t -~\x80-\xff]*)\r\n$/
/** The paths from which a GET copies files or images. An encoded path may be one of them. */
const COPY = /\/(?:archive|export|get)$|%/

export interface EngineRequest {
  readonly method: string
  /** The path without the API's version, and without the query, which may hold secrets. */
  readonly path: string
}

/** What to do next: audit a request, pass bytes on to the engine, or end the connection. */
export type RequestEffect =
  | { readonly audit: EngineRequest }
  | { readonly pass: Uint8Array }
  | { readonly refuse: string }

const pass = (text: string): RequestEffect => ({
  pass: Uint8Array.from(text, (character) => character.charCodeAt(0)),
})

/**
 * Follows the framing of HTTP/1.1 requests (RFC 9112) on one connection. It accepts only what has
 * one reading, so the engine cannot see a request where this sees a body.
 */
export class RequestScanner {
  #expected: 'head' | 'chunk size' | 'chunk end' | 'body end' = 'head'
  /** How many bytes of a body follow before the next line. */
  #bodyBytes = 0
  #head = ''
  #line = '';

  /** Takes the client's next bytes. Call it no more after a refusal. */
  *push(bytes: Uint8Array): Generator<RequestEffect> {
    for (let at = 0; at < bytes.length;) {
      if (this.#bodyBytes > 0) {
        const body = bytes.subarray(at, at + this.#bodyBytes)
        at += body.length
        this.#bodyBytes -= body.length
        yield { pass: body }
        continue
      }
      const byte = bytes[at++] ?? 0
      this.#line += String.fromCharCode(byte)
      if (this.#head.length + this.#line.length > HEAD_BYTES_MAX)
        return yield { refuse: `its head has more than ${HEAD_BYTES_MAX} bytes` }
      if (byte !== LINE_FEED) continue
      const effects = this.#takeLine(this.#line)
      this.#line = ''
      if (effects === undefined) return yield { refuse: 'it is not plain HTTP/1.1' }
      yield* effects
    }
  }

  #takeLine(line: string): RequestEffect[] | undefined {
    switch (this.#expected) {
      case 'head':
        if (line === '\r\n') return this.#takeHead()
        if (!(this.#head ? HEADER_LINE : REQUEST_LINE).test(line)) return undefined
        this.#head += line
        return []
      case 'chunk size':
        if (!/^[\da-f]{1,12}\r\n$/i.test(line)) return undefined
        this.#bodyBytes = Number.parseInt(line, 16)
        this.#expected = this.#bodyBytes === 0 ? 'body end' : 'chunk end'
        return [pass(line)]
      case 'chunk end':
      case 'body end':
        this.#expected = this.#expected === 'body end' ? 'head' : 'chunk size'
        return line === '\r\n' ? [pass(line)] : undefined
    }
  }

  #takeHead(): RequestEffect[] | undefined {
    const head = this.#head
    this.#head = ''
    const [first = '', ...lines] = head.split(/(?<=\n)/)
    const [, method, target = ''] = REQUEST_LINE.exec(first) ?? []
    const [framing = 'content-length:0\r\n', ...more] = lines.filter((line) =>
      /^(?:content-length|transfer-encoding):/i.test(line),
    )
    const [isFramed, length] =
      /^(?:content-length: ?(\d{1,15})|transfer-encoding: ?chunked)\r\n$/i.exec(framing) ?? []
    if (!method || !isFramed || more.length > 0) return undefined
    const isUpgrade = lines.some((line) => /^upgrade:/i.test(line))
    if (isUpgrade) this.#bodyBytes = Infinity
    else if (length === undefined) this.#expected = 'chunk size'
    else this.#bodyBytes = Number(length)
    const path = target.replace(/\?.*/, '').replace(/^\/v[\d.]+(?=\/)/, '')
    const onlyReads = !isUpgrade && (method === 'HEAD' || (method === 'GET' && !COPY.test(path)))
    // Nothing is scanned after an upgrade. An engine that declines it must take no more requests.
    const end = isUpgrade ? 'Connection: close\r\n\r\n' : '\r\n'
    return [...(onlyReads ? [] : [{ audit: { method, path } }]), pass(head + end)]
  }
}
