/** The parts of the DNS message format that a forwarder needs (RFC 1035, section 4). */

/** The size of the header. */
const DNS_BYTES_MIN = 12
const FLAGS_AT = 2
const QUESTION_COUNT_AT = 4
const LABEL_BYTES_MAX = 63
const NAME_BYTES_MAX = 255
/** The size of a question's type and class. */
const KIND_BYTES = 4
const ANSWER = 0x8000
const TRUNCATED = 0x0200
const SERVER_FAILURE = 2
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

function flagsOf(message: Uint8Array): number {
  return ((message[FLAGS_AT] ?? 0) << 8) | (message[FLAGS_AT + 1] ?? 0)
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
