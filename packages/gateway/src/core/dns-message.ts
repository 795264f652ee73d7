/** The parts of the DNS message format that a forwarder needs (RFC 1035, section 4). */
import { uint16At } from './tcp-segment.ts'

export const DNS_PORT = 53
/** The size of the header. */
const DNS_BYTES_MIN = 12
const FLAGS_AT = 2
const QUESTION_COUNT_AT = 4
const ANSWER_COUNT_AT = 6
const LABEL_BYTES_MAX = 63
const NAME_BYTES_MAX = 255
/** The size of a question's type and class. */
const KIND_BYTES = 4
const ANSWER = 0x8000
const TRUNCATED = 0x0200
const RESULT = 0x000f
const SERVER_FAILURE = 2
/** The types A and AAAA. */
const ADDRESS_TYPES = [1, 28]
/** The size of a record's type, class, lifetime and length. */
const RECORD_HEAD_BYTES = 10
/** The first byte of a compressed name is at least this. */
const POINTER = 0xc0
/** The flags that a response copies from its query: the opcode and "recursion desired". */
const REPEATED = 0x7900

export function isQuestion(message: Uint8Array): boolean {
  return message.length >= DNS_BYTES_MIN && (flagsOf(message) & ANSWER) === 0
}

/** Returns true if `message` is a response with the id of this query. */
export function isAnswerTo(question: Uint8Array, message: Uint8Array): boolean {
  const isAnswer = message.length >= DNS_BYTES_MIN && (flagsOf(message) & ANSWER) !== 0
  return isAnswer && message[0] === question[0] && message[1] === question[1]
}

/** Returns true if the response is truncated, so that the query must be repeated over TCP. */
export function isTruncated(answer: Uint8Array): boolean {
  return (flagsOf(answer) & TRUNCATED) !== 0
}

/** Returns a SERVFAIL response, for a query that no server answered. */
export function failureOf(question: Uint8Array): Uint8Array {
  return withoutRecords(question, (flagsOf(question) & REPEATED) | ANSWER | SERVER_FAILURE)
}

/** Returns an oversized response without its records, and with the truncation flag set. */
export function truncated(answer: Uint8Array): Uint8Array {
  return withoutRecords(answer, flagsOf(answer) | TRUNCATED)
}

/** Returns true if the query asks for the address of a machine by a name without dots. */
export function asksForShortName(query: Uint8Array): boolean {
  const question = questionIn(query)
  const label = String.fromCodePoint(...question.subarray(1, -1 - KIND_BYTES))
  const isShort = label.length > 0 && label.length === question[0]
  return isShort && label.toLowerCase() !== 'localhost' && ADDRESS_TYPES.includes(typeOf(question))
}

/** Returns the query with a domain after its short name. */
export function inDomain(query: Uint8Array, domain: string): Uint8Array {
  const end = DNS_BYTES_MIN + 1 + (query[DNS_BYTES_MIN] ?? 0)
  const labels = domain
    .split('.')
    .flatMap((label) => [label.length, ...Array.from(label, (one) => one.codePointAt(0) ?? 0)])
  return Uint8Array.from([...query.subarray(0, end), ...labels, ...query.subarray(end)])
}

/** Returns true if the response says that its name exists, with or without records. */
export function isSuccess(answer: Uint8Array): boolean {
  return (flagsOf(answer) & RESULT) === 0
}

export function hasRecords(answer: Uint8Array): boolean {
  return isSuccess(answer) && uint16At(answer, ANSWER_COUNT_AT) > 0
}

/** Returns the response to a query for an address, from the response for another name. */
export function withAddressesOf(query: Uint8Array, answer: Uint8Array): Uint8Array {
  const type = typeOf(questionIn(query))
  const records: number[][] = []
  let at = DNS_BYTES_MIN + questionIn(answer).length
  for (let left = uint16At(answer, ANSWER_COUNT_AT); left > 0; left--) {
    const head = endOfName(answer, at)
    at = head + RECORD_HEAD_BYTES + uint16At(answer, head + RECORD_HEAD_BYTES - 2)
    if (at > answer.length) break
    if (uint16At(answer, head) === type)
      records.push([POINTER, DNS_BYTES_MIN, ...answer.subarray(head, at)])
  }
  const result = Uint8Array.from([...withoutRecords(query, flagsOf(answer)), ...records.flat()])
  result.set([records.length >> 8, records.length], ANSWER_COUNT_AT)
  return result
}

function flagsOf(message: Uint8Array): number {
  return uint16At(message, FLAGS_AT)
}

function typeOf(question: Uint8Array): number {
  return uint16At(question, question.length - KIND_BYTES)
}

function endOfName(message: Uint8Array, start: number): number {
  let at = start
  for (let size = message[at]; size && size < POINTER; size = message[at]) at += 1 + size
  return at + (message[at] ? 2 : 1)
}

/** Returns the message's id and question with these flags. Resolvers match a response by both. */
function withoutRecords(message: Uint8Array, flags: number): Uint8Array {
  const question = questionIn(message)
  const result = new Uint8Array(DNS_BYTES_MIN + question.length)
  result.set([message[0] ?? 0, message[1] ?? 0, flags >> 8, flags & 0xff])
  result[QUESTION_COUNT_AT + 1] = Number(question.length > 0)
  result.set(question, DNS_BYTES_MIN)
  return result
}

/** Returns the bytes of the first question. There are none if it is absent or malformed. */
function questionIn(message: Uint8Array): Uint8Array {
  const body = message.subarray(DNS_BYTES_MIN)
  let at = 0
  for (let size = body[0]; size && size <= LABEL_BYTES_MAX; size = body[at]) at += 1 + size
  const end = at + 1 + KIND_BYTES
  const isWhole = body[at] === 0 && at < NAME_BYTES_MAX && end <= body.length
  return body.subarray(0, isWhole && message[QUESTION_COUNT_AT + 1] ? end : 0)
}
