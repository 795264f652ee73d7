/** Parses one HTTP/1.1 response from a byte stream: its headers, body and end (RFC 9112). */
import { tokensOf } from './http-headers.ts'

/**
 * The maximum size of response headers. It is higher than for requests: instances are trusted more.
 */
export const RESPONSE_HEAD_BYTES_MAX: number = 64 * 1024

const LINE_FEED = 10
const STATUS_LINE = /^HTTP\/(\d\.\d) ([1-9]\d\d)(?: ([\t -~\x80-\xff]*))?$/
/** The whitespace before the value is matched atomically, to avoid backtracking on a bad line. */
const FIELD_LINE = /^([\w!#$%&'*+.^`|~-]+):[\t ]*(?![\t ])([\t -~\x80-\xff]*)$/
const CHUNK_LINE = /^([\da-f]+)(?:;[\t -~\x80-\xff]*)?$/i

/** The status line and headers of a response. */
export interface ResponseHead {
  readonly status: number
  readonly reason: string
  /** Alternating names and values. */
  readonly rawHeaders: string[]
}

type LineState = 'status' | 'header' | 'chunk-size' | 'chunk-end' | 'trailer'
type State = LineState | 'body' | 'chunk' | 'until-end' | 'whole'

/** A strict response parser. It rejects ambiguous framing, and drops 1xx responses and trailers. */
export class ResponseParser {
  readonly #method: string
  readonly #onHead: (head: ResponseHead) => void
  #state: State = 'status'
  #head: ResponseHead = { status: 0, reason: '', rawHeaders: [] }
  /** The start of an incomplete line. */
  #line = ''
  /** The size of all lines since the last header block or body data. */
  #lineBytes = 0
  /** The bytes left in the body or the current chunk. */
  #leftBytes = 0
  #isLast = false

  /** @param method - the request's method */
  constructor(method: string, onHead: (head: ResponseHead) => void) {
    this.#method = method
    this.#onHead = onHead
  }

  get isWhole(): boolean {
    return this.#state === 'whole'
  }

  /** True if the stream must not be reused after this response. */
  get isLast(): boolean {
    return this.#isLast
  }

  /**
   * @returns the body data, as views of `bytes`
   * @throws {Error} the response is malformed
   */
  read(bytes: Buffer): Buffer[] {
    const parts: Buffer[] = []
    for (let at = 0; at < bytes.length;) {
      const state = this.#state
      if (state === 'whole') {
        this.#isLast = true // data after the end of the response
        break
      }
      if (state === 'body' || state === 'chunk' || state === 'until-end') {
        const part = bytes.subarray(at, at + this.#leftBytes)
        parts.push(part)
        at += part.length
        this.#leftBytes -= part.length
        this.#lineBytes = 0
        if (this.#leftBytes === 0) this.#state = state === 'chunk' ? 'chunk-end' : 'whole'
      } else at = this.#readLine(state, bytes, at)
    }
    return parts
  }

  /** Handles the regular end of the stream. */
  end(): void {
    this.#isLast = true
    if (this.#state === 'until-end') this.#state = 'whole'
  }

  /** @returns the offset of the unread bytes */
  #readLine(state: LineState, bytes: Buffer, at: number): number {
    const feed = bytes.indexOf(LINE_FEED, at)
    const end = feed < 0 ? bytes.length : feed
    // Count a line as Node's parser does, without `: ` and the line end, but at least one byte.
    this.#lineBytes += feed < 0 ? end - at : Math.max(1, end - at - 3)
    if (this.#lineBytes > RESPONSE_HEAD_BYTES_MAX) {
      throw malformed(`more than ${RESPONSE_HEAD_BYTES_MAX} bytes of headers`)
    }
    const line = this.#line + bytes.toString('latin1', at, end)
    this.#line = feed < 0 ? line : ''
    if (feed < 0) return end
    if (!line.endsWith('\r')) throw malformed('a line that does not end in CR LF')
    this.#state = this.#afterLine(state, line.slice(0, -1))
    return end + 1
  }

  #afterLine(state: LineState, line: string): State {
    switch (state) {
      case 'status': {
        if (line === '') return state
        const [, version, status, reason = ''] = match(STATUS_LINE, line, 'status line')
        this.#head = { status: Number(status), reason, rawHeaders: [] }
        this.#isLast = version !== '1.1'
        return 'header'
      }
      case 'header': {
        if (line === '') return this.#afterHead()
        const [, name = '', value = ''] = match(FIELD_LINE, line, 'header')
        this.#head.rawHeaders.push(name, withoutLastBlanks(value))
        return state
      }
      case 'chunk-size':
        this.#expect(Number.parseInt(match(CHUNK_LINE, line, 'size of a chunk')[0], 16))
        return this.#leftBytes === 0 ? 'trailer' : 'chunk'
      case 'chunk-end':
        if (line !== '') throw malformed('a chunk that is longer than it says')
        return 'chunk-size'
      case 'trailer':
        if (line === '') return 'whole'
        match(FIELD_LINE, line, 'trailer')
        return state
    }
  }

  /** Determines how the body is framed (RFC 9112, section 6.3). */
  #afterHead(): State {
    const { status, rawHeaders } = this.#head
    this.#lineBytes = 0
    if (status === 101) throw malformed('an upgrade that nobody asked for')
    if (status < 200) return 'status'
    const body = this.#announcedBody()
    const hasNone = this.#method === 'HEAD' || status === 204 || status === 304
    // Some services send the announced body even where none is allowed.
    const isInDoubt = hasNone && (body === 'body' || body === 'chunk-size')
    if (isInDoubt || tokensOf(rawHeaders, 'connection').includes('close')) this.#isLast = true
    this.#onHead(this.#head)
    return hasNone ? 'whole' : body
  }

  #announcedBody(): State {
    const encodings = tokensOf(this.#head.rawHeaders, 'transfer-encoding')
    const lengths = tokensOf(this.#head.rawHeaders, 'content-length')
    if (encodings.length > 0) {
      if (encodings.join() !== 'chunked') throw malformed(`transfer encoding ${encodings.join()}`)
      if (lengths.length > 0) throw malformed('both a length and chunks')
      return 'chunk-size'
    }
    if (lengths.length === 0) {
      this.#leftBytes = Infinity
      return 'until-end'
    }
    this.#expect(Number(match(/^\d+$/, lengths.join(), 'length')[0]))
    return this.#leftBytes === 0 ? 'whole' : 'body'
  }

  #expect(bytes: number): void {
    if (!Number.isSafeInteger(bytes)) throw malformed('a length that is too large')
    this.#leftBytes = bytes
  }
}

/** Trims spaces and tabs. `trimEnd` would also remove 0xA0, which can end a UTF-8 character. */
function withoutLastBlanks(value: string): string {
  let end = value.length
  while (value[end - 1] === ' ' || value[end - 1] === '\t') end--
  return value.slice(0, end)
}

function match(pattern: RegExp, text: string, what: string): RegExpExecArray {
  const found = pattern.exec(text)
  if (found === null) throw malformed(`a malformed ${what}`)
  return found
}

function malformed(what: string): Error {
  return new Error(`the instance answered with ${what}`)
}
