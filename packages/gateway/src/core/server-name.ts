/** Finds the name that a client asks for in the first bytes of a TLS or HTTP connection. */
import { joinBytes } from '@mycelium/interface/bytes'

/** The name must be within this many bytes. A ClientHello with post-quantum keys has about 2 KB. */
export const HELLO_BYTES_MAX = 16_384
/** The most pieces in which those bytes may arrive. Each one makes the parser start again. */
export const HELLO_PIECES_MAX = 256

const NAME_BYTES_MAX = 254
const HANDSHAKE_RECORD = 22
const RECORD_HEADER_BYTES = 5
const CLIENT_HELLO = 1
const MESSAGE_HEADER_BYTES = 4
/** The session id follows the message header, the version and the random bytes. */
const SESSION_AT = MESSAGE_HEADER_BYTES + 2 + 32
const SERVER_NAME = 0
const HOST_NAME = 0
const LINE_FEED = 0x0a

export type Scheme = 'https' | 'http'

/** A name in lower case and without a final dot. `incomplete` asks for more bytes. */
export type ServerName = { readonly name: string } | 'incomplete' | 'none'

/**
 * Reads the SNI of a ClientHello (RFC 6066, section 3), or the `Host` of an HTTP/1 request. It
 * answers as soon as it has seen the name, and further bytes never change the answer. The server
 * validates the rest.
 */
export function readServerName(scheme: Scheme, stream: Uint8Array): ServerName {
  const bytes = stream.subarray(0, HELLO_BYTES_MAX)
  const found = scheme === 'https' ? readRecords(bytes) : readHost(bytes)
  return found === 'incomplete' && bytes.length === HELLO_BYTES_MAX ? 'none' : found
}

/** Reads a big-endian number. One that has not arrived yet is NaN, which fails every comparison. */
function numberAt(bytes: Uint8Array, at: number, size: number): number {
  let value = 0
  for (let index = 0; index < size; index++) value = value * 256 + (bytes[at + index] ?? NaN)
  return value
}

/** A handshake message may be split over several records (RFC 8446, section 5.1). */
function readRecords(bytes: Uint8Array): ServerName {
  const fragments: Uint8Array[] = []
  let at = 0
  while (bytes[at] === HANDSHAKE_RECORD && fragments.length < HELLO_PIECES_MAX) {
    const start = at + RECORD_HEADER_BYTES
    at = start + (numberAt(bytes, start - 2, 2) || 0)
    fragments.push(bytes.subarray(start, at))
  }
  const found = readHello(joinBytes(fragments))
  return found === 'incomplete' && at < bytes.length ? 'none' : found
}

function readHello(message: Uint8Array): ServerName {
  if (message.length < MESSAGE_HEADER_BYTES) return 'incomplete'
  if (message[0] !== CLIENT_HELLO) return 'none'
  const length = MESSAGE_HEADER_BYTES + numberAt(message, 1, 3)
  const hello = message.subarray(0, length)
  const after = (at: number, size: number): number => at + size + numberAt(hello, at, size)
  // The session id, the cipher suites and the compression methods come before the extensions.
  const extensionsAt = after(after(after(SESSION_AT, 1), 2), 1) + 2
  for (let at = extensionsAt; after(at + 2, 2) <= hello.length; at = after(at + 2, 2)) {
    if (numberAt(hello, at, 2) !== SERVER_NAME) continue
    // The extension has a list with one entry: a type, a length and the name.
    const end = after(at + 7, 2)
    const isValid = hello[at + 6] === HOST_NAME && end <= after(at + 2, 2)
    return isValid ? nameOf(textOf(hello.subarray(at + 9, end))) : 'none'
  }
  return hello.length < length ? 'incomplete' : 'none'
}

function readHost(bytes: Uint8Array): ServerName {
  // A request begins with its method, so other protocols are refused at their first byte.
  if (/[^A-Z]/.test(textOf(bytes.subarray(0, 1)))) return 'none'
  for (let at = 0; ;) {
    const end = bytes.indexOf(LINE_FEED, at)
    if (end < 0) return 'incomplete'
    const start = textOf(bytes.subarray(at, Math.min(end, at + 'host:'.length))).toLowerCase()
    if (start === '' || start === '\r') return 'none'
    if (start === 'host:' && at > 0)
      return nameOf(
        textOf(bytes.subarray(at + start.length, end))
          .trim()
          .replace(/:\d{0,5}$/, ''),
      )
    at = end + 1
  }
}

function textOf(bytes: Uint8Array): string {
  return String.fromCharCode(...bytes)
}

function nameOf(text: string): ServerName {
  if (text.length > NAME_BYTES_MAX || !/^\w[\w.-]*$/.test(text)) return 'none'
  return { name: text.toLowerCase().replace(/\.$/, '') }
}
