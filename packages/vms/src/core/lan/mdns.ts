/** As much of multicast DNS as it takes to tell the address of a name (RFC 6762). */
import { ipv4Bytes } from '@mycelium/interface/ipv4'

const HEAD_BYTES = 12
const A = 1
const NSEC = 47
const ANY = 255
const INTERNET = 1
/** In the class of a record: it replaces what caches have. */
const FLUSH = 0x8000
const AUTHORITATIVE_ANSWER = 0x8400
/** Whether it is an answer, its opcode and its result: all 0 in a question. */
const NOT_A_QUESTION = 0xf80f
const POINTER = 0xc0
const LABEL_BYTES_MAX = 63
/** Appendix C. Pointers let each question of a message repeat the longest name. */
const NAME_BYTES_MAX = 255
/** Labels and pointers of one name, and questions of one message, that are read. */
const STEPS_MAX = 128
/** A name that is gone is not taken back, it runs out. */
const TTL_SECONDS = 30
/** Section 6.7. */
const PLAIN_TTL_SECONDS = 10

/** The second is for resolvers that ask only for names of two labels, as nss-mdns by default. */
export function namesOf(vm: string, network: string): readonly [string, string] {
  const words = network
    .normalize('NFKD')
    .replaceAll(/\p{M}/gu, '')
    .toLowerCase()
    .match(/[a-z0-9]+/g)
  const label = (text: string): string => text.slice(0, LABEL_BYTES_MAX).replace(/-$/, '')
  const own = words?.join('-') ?? 'mycelium'
  return [`${vm}.${label(own)}.local`, `${label(`${vm}-${own}`)}.local`]
}

export interface Question {
  readonly name: string
  readonly type: number
}

export interface Query {
  readonly id: number
  readonly questions: readonly Question[]
}

/** Nothing: it is malformed, or no query. */
export function readQuery(message: Uint8Array): Query | undefined {
  const view = new DataView(message.buffer, message.byteOffset, message.byteLength)
  if (message.length < HEAD_BYTES || (view.getUint16(2) & NOT_A_QUESTION) !== 0) return undefined
  const questions: Question[] = []
  for (let at = HEAD_BYTES; questions.length < Math.min(view.getUint16(4), STEPS_MAX);) {
    const read = readName(message, at)
    if (read === undefined || read.end + 4 > message.length) return undefined
    questions.push({ name: read.name, type: view.getUint16(read.end) })
    at = read.end + 4
  }
  return { id: view.getUint16(0), questions }
}

function readName(
  message: Uint8Array,
  at: number,
): { readonly name: string; readonly end: number } | undefined {
  const labels: string[] = []
  let end: number | undefined
  let bytes = 0
  for (let step = 0; step < STEPS_MAX && at < message.length; step++) {
    const length = message[at] ?? 0
    if (length === 0) return { name: labels.join('.'), end: end ?? at + 1 }
    if (length >= POINTER) {
      end ??= at + 2
      at = ((length - POINTER) << 8) | (message[at + 1] ?? 0)
    } else {
      bytes += 1 + length
      if (length > LABEL_BYTES_MAX || bytes > NAME_BYTES_MAX) return undefined
      labels.push(String.fromCharCode(...message.subarray(at + 1, at + 1 + length)))
      at += 1 + length
    }
  }
  return undefined
}

function words(...values: readonly number[]): number[] {
  return values.flatMap((value) => [value >> 8, value & 0xff])
}

function nameBytes(name: string): number[] {
  return [...name.split('.'), ''].flatMap((label) => [
    label.length,
    ...new TextEncoder().encode(label),
  ])
}

/** For everybody: the address, and that the name has nothing else, so nobody waits for IPv6. */
export function announcementOf(name: string, address: string): Uint8Array {
  const record = (type: number, data: readonly number[]): number[] => [
    ...nameBytes(name),
    ...words(type, FLUSH | INTERNET, 0, TTL_SECONDS, data.length),
    ...data,
  ]
  return Uint8Array.from([
    ...words(0, AUTHORITATIVE_ANSWER, 0, 1, 0, 1),
    ...record(A, [...ipv4Bytes(address)]),
    ...record(NSEC, [POINTER, HEAD_BYTES, 0, 1, 0x80 >> A]),
  ])
}

/** For a resolver that asks as it would ask a name server. */
export function plainAnswerOf(id: number, { name, type }: Question, address: string): Uint8Array {
  const isAsked = type === A || type === ANY
  const record = [POINTER, HEAD_BYTES, ...words(A, INTERNET, 0, PLAIN_TTL_SECONDS, 4)]
  return Uint8Array.from([
    ...words(id, AUTHORITATIVE_ANSWER, 1, Number(isAsked), 0, 0),
    ...nameBytes(name),
    ...words(type, INTERNET),
    ...(isAsked ? [...record, ...ipv4Bytes(address)] : []),
  ])
}
