/**
 * Time synchronisation for guests. A guest's clock stops during each checkpoint, so the guest
 * requests the time from its host with Ethernet frames addressed to itself. The client is
 * guest/clock.c in `@mycelium/images`.
 */
import { takeFrames } from './frame-stream.ts'

/** The EtherType that IEEE 802 reserves for local experiments. */
const TYPE_TIME = 0x88b5
const TYPE_AT = 12
/** The ASCII bytes of `time`. */
const MARK = 0x74696d65
const MARK_AT = 14
/** The offset of the time, in nanoseconds since 1970. The time is 0 in a request. */
const TIME_AT = 18
const REQUEST_BYTES_MIN = 26
/** The size of a guest's own request, which is that of the shortest Ethernet frame. */
const REQUEST_BYTES = 60
const LENGTH_BYTES = 4
const NS_PER_MS = 1_000_000n

export interface SortedFrames {
  /** A copy of the last time request, with its length prefix. */
  readonly question?: Uint8Array
  /** All other frames in order, as views of the input. */
  readonly others: readonly Uint8Array[]
}

/**
 * Separates time requests from other frames.
 * @param frames - whole, length-prefixed frames
 */
export function takeTimeRequests(frames: Uint8Array): SortedFrames {
  const view = new DataView(frames.buffer, frames.byteOffset, frames.byteLength)
  let question: Uint8Array | undefined
  const others = takeFrames(frames, (start, end) => {
    if (!isTimeRequest(view, start, end)) return false
    // `slice` would not copy a Buffer.
    question = new Uint8Array(frames.subarray(start - LENGTH_BYTES, end))
    return true
  })
  return { ...(question && { question }), others }
}

/** Returns the request that the guest with this MAC address would send, with its length prefix. */
export function timeRequestOf(mac: string): Uint8Array {
  const address = mac.split(':').map((digits) => Number.parseInt(digits, 16))
  const request = new Uint8Array(LENGTH_BYTES + REQUEST_BYTES)
  request.set([...address, ...address], LENGTH_BYTES)
  const view = new DataView(request.buffer)
  view.setUint32(0, REQUEST_BYTES)
  view.setUint16(LENGTH_BYTES + TYPE_AT, TYPE_TIME)
  view.setUint32(LENGTH_BYTES + MARK_AT, MARK)
  return request
}

/** Returns the response to a time request, which is not modified. */
export function answerTime(question: Uint8Array, unixMs: number): Uint8Array {
  const answer = new Uint8Array(question)
  const ns = BigInt(Math.round(unixMs)) * NS_PER_MS
  new DataView(answer.buffer).setBigUint64(LENGTH_BYTES + TIME_AT, ns)
  return answer
}

function isTimeRequest(view: DataView, start: number, end: number): boolean {
  return (
    end - start >= REQUEST_BYTES_MIN &&
    view.getUint16(start + TYPE_AT) === TYPE_TIME &&
    view.getUint32(start + MARK_AT) === MARK
  )
}
