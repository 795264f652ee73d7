/** The parts of the DNS message format that a forwarder needs (RFC 1035, section 4). */

/** The size of the header. */
const DNS_BYTES_MIN = 12
const FLAGS_AT = 2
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
  return headerOf(question, (flagsOf(question) & REPEATED) | ANSWER | SERVER_FAILURE)
}

/** Returns only the header of an oversized response, with the truncation flag set. */
export function truncated(answer: Uint8Array): Uint8Array {
  return headerOf(answer, flagsOf(answer) | TRUNCATED)
}

function flagsOf(message: Uint8Array): number {
  return ((message[FLAGS_AT] ?? 0) << 8) | (message[FLAGS_AT + 1] ?? 0)
}

/** Returns a header with the message's id and these flags. All of its counts are 0. */
function headerOf(message: Uint8Array, flags: number): Uint8Array {
  const head = new Uint8Array(DNS_BYTES_MIN)
  head.set([message[0] ?? 0, message[1] ?? 0, flags >> 8, flags & 0xff])
  return head
}
