import { shortOrLong } from '@mycelium/test-support/long-form'
import { describe, expect, it } from 'vitest'
import { createSeededRandom } from '@mycelium/simulator'
import {
  ChannelDecoder,
  encodeFrame,
  encodeHello,
  encodeRefusal,
  HEADER_BYTES_MAX,
  type WireFrame,
} from '../src/channel-wire.ts'
import { FRAGMENT_BYTES_MAX, LINKS_MAX } from '../src/core/session-constants.ts'
import type { SessionFrame, SessionState } from '../src/core/session-types.ts'

const BIG = Number.MAX_SAFE_INTEGER
const state: SessionState = {
  control: { delivered: 1, consumedBytes: 2 ** 40 + 5 },
  bulk: { delivered: BIG, consumedBytes: 0 },
  ended: true,
}
const limits = { messageBytesMax: 2 ** 20, bufferBytesMax: 2 ** 33 }
const hello = {
  type: 'hello',
  path: LINKS_MAX - 1,
  attempt: 2 ** 32 - 1,
  fresh: true,
  state,
  ...limits,
} as const
const introduction = {
  sessionId: Uint8Array.from({ length: 16 }, (_, index) => index),
  from: 'node-a',
  to: 'node-b é',
  purpose: 'ram/vm/7',
}
const content = Uint8Array.from({ length: 300 }, (_, index) => index & 0xff)
const data: SessionFrame = {
  type: 'data',
  priority: 'bulk',
  sequence: 2 ** 45,
  offset: 100,
  totalBytes: 1_000,
  parts: [content.subarray(0, 1), content.subarray(1)],
}
const small: Exclude<SessionFrame, { type: 'hello' | 'data' }>[] = [
  { type: 'welcome', state, ...limits },
  { type: 'state', state, linkBytes: 2 ** 33 + 7 },
  { type: 'ping', token: 12.5 },
  { type: 'pong', token: -3 },
  { type: 'end', control: 3, bulk: BIG },
  { type: 'close' },
  { type: 'closed' },
  { type: 'abort' },
]
const stream = Buffer.concat([
  encodeHello(hello, introduction),
  ...small.flatMap((frame) => encodeFrame(frame)),
  encodeRefusal('queue-full'),
  ...encodeFrame(data),
  ...encodeFrame({ ...data, priority: 'control', offset: 0, parts: [content] }),
])

/** Decodes `bytes` in chunks, and joins the pieces of each data frame again. */
function decode(bytes: Uint8Array, portion: (at: number) => number): WireFrame[] {
  const decoder = new ChannelDecoder()
  const frames: WireFrame[] = []
  const onFrame = (frame: WireFrame): void => {
    const last = frames.at(-1)
    const continues =
      frame.type === 'data' &&
      last?.type === 'data' &&
      last.priority === frame.priority &&
      last.offset + last.bytes.byteLength === frame.offset
    if (!continues) frames.push(frame)
    else frames[frames.length - 1] = { ...last, bytes: Buffer.concat([last.bytes, frame.bytes]) }
  }
  for (let at = 0; at < bytes.byteLength;) {
    const size = portion(at)
    decoder.push(bytes.subarray(at, at + size), onFrame)
    at += size
  }
  return frames
}

const expected = [
  { ...hello, ...introduction },
  ...small,
  { type: 'refused', reason: 'queue-full' },
  { type: 'data', priority: 'bulk', sequence: 2 ** 45, offset: 100, totalBytes: 1_000 },
  { type: 'data', priority: 'control', sequence: 2 ** 45, offset: 0, totalBytes: 1_000 },
]

describe('channel wire format', () => {
  it('round-trips, however the stream is split', () => {
    for (let size = 1; size <= 64; size++) {
      const frames = decode(stream, () => size)
      expect(frames).toMatchObject(expected)
      for (const frame of frames) {
        if (frame.type === 'data') expect(Buffer.from(frame.bytes)).toEqual(Buffer.from(content))
      }
    }
    expect(decode(stream, () => stream.byteLength)).toMatchObject(expected)
  })

  it('enforces its limits at the boundary values', () => {
    const refused = (change: (bytes: Buffer) => void, frame: Uint8Array): void => {
      const bytes = Buffer.from(frame)
      change(bytes)
      const code = 'ERR_RHIZOMORPH_FRAME'
      expect(() => decode(bytes, () => 7)).toThrow(expect.objectContaining({ code }))
    }
    const dataHead = Buffer.concat(encodeFrame(data))
    const [stateFrame = new Uint8Array()] = encodeFrame({ type: 'state', state, linkBytes: 9 })
    const [ping = new Uint8Array()] = encodeFrame({ type: 'ping', token: 1 })
    const [end = new Uint8Array()] = encodeFrame({ type: 'end', control: 0, bulk: 0 })
    const greeting = encodeHello(hello, introduction)
    refused((bytes) => bytes.writeUInt8(0, 0), stateFrame)
    refused((bytes) => bytes.writeUInt8(12, 0), stateFrame)
    refused((bytes) => bytes.writeUInt8(1, 1), stateFrame)
    refused((bytes) => bytes.writeUInt8(2, 1), dataHead)
    refused((bytes) => bytes.writeUInt16LE(1, 2), dataHead)
    refused((bytes) => bytes.writeUInt32LE(42, 4), stateFrame)
    refused((bytes) => bytes.writeUInt32LE(16, 4), dataHead)
    refused((bytes) => bytes.writeUInt32LE(16 + FRAGMENT_BYTES_MAX + 1, 4), dataHead)
    refused((bytes) => bytes.writeUInt32LE(701, 16), dataHead)
    refused((bytes) => bytes.writeUInt32LE(2 ** 21, 8 + 4), dataHead)
    refused((bytes) => bytes.writeUInt8(2, 16 + 32), stateFrame)
    refused((bytes) => bytes.writeUInt32LE(2 ** 21, 8 + 4), stateFrame) // `linkBytes`
    refused((bytes) => bytes.writeUInt32LE(2 ** 21, 16 + 4), stateFrame)
    refused((bytes) => bytes.writeUInt32LE(2 ** 21, 8 + 12), end)
    refused((bytes) => bytes.writeUInt32LE(8, 4), end)
    refused((bytes) => bytes.writeDoubleLE(NaN, 8), ping)
    refused((bytes) => bytes.writeUInt8(4, 8), encodeRefusal('no-listener'))
    refused((bytes) => bytes.writeUInt8(0, 8), greeting)
    refused((bytes) => bytes.writeUInt8(1, 12), greeting) // the previous version
    refused((bytes) => bytes.writeUInt8(3, 12), greeting)
    refused((bytes) => bytes.writeUInt8(2, 13), greeting)
    refused((bytes) => bytes.writeUInt8(LINKS_MAX, 14), greeting)
    refused((bytes) => bytes.writeUInt8(0xff, greeting.byteLength - 1), greeting)
    refused((bytes) => bytes.writeUInt32LE(HEADER_BYTES_MAX - 8 + 1, 4), greeting)
    refused((bytes) => bytes.writeUInt32LE(10, 4), greeting)
    refused((bytes) => bytes.writeUInt32LE(0, 36), greeting) // a message limit of 0
  })

  it('accepts a whole fragment of maximum size', () => {
    const bytes = new Uint8Array(FRAGMENT_BYTES_MAX)
    const totalBytes = FRAGMENT_BYTES_MAX
    const frame = { ...data, offset: 0, totalBytes, parts: [bytes] } as const
    expect(decode(Buffer.concat(encodeFrame(frame)), () => 65_536)).toMatchObject([{ totalBytes }])
  })

  it('corrupt and random input yields frames within limits or ERR_RHIZOMORPH_FRAME', () => {
    const inputs = shortOrLong(50_000, 1_000_000)
    const random = createSeededRandom(20_240_601)
    const tally = { frames: 0, refused: 0 }
    for (let input = 0; input < inputs; input++) fuzz(random, tally)
    expect(tally.frames).toBeGreaterThan(inputs / 10)
    expect(tally.refused).toBeGreaterThan(inputs / 10)
  })
})

const frameStarts = (() => {
  const starts = [0]
  for (let at = 0; at < stream.byteLength;) {
    at += 8 + stream.readUInt32LE(at + 4)
    starts.push(at)
  }
  return starts
})()

/** Decodes one fuzz input: frames with flipped bits, a wrong length or a cut end, or pure noise. */
function fuzz(
  random: ReturnType<typeof createSeededRandom>,
  tally: { frames: number; refused: number },
): void {
  const first = random.below(frameStarts.length - 1)
  const from = frameStarts[first] ?? 0
  const to = frameStarts[Math.min(first + 1 + random.below(2), frameStarts.length - 1)] ?? 0
  let bytes = Buffer.from(stream.subarray(from, to))
  const kind = random.below(4)
  if (kind === 0) {
    for (let flips = 1 + random.below(3); flips > 0; flips--) {
      const at = random.below(bytes.byteLength)
      bytes.writeUInt8(bytes.readUInt8(at) ^ (1 << random.below(8)), at)
    }
  } else if (kind === 1) {
    bytes.writeUInt32LE(random.below(2 ** 32), 4 * random.below(bytes.byteLength >> 2))
  } else if (kind === 2) {
    bytes = bytes.subarray(0, random.below(bytes.byteLength + 1))
  } else {
    const noise = random.bytes(1 + random.below(24))
    bytes =
      random.below(2) === 0 ? Buffer.from(noise) : Buffer.concat([bytes.subarray(0, 8), noise])
  }
  const cut = 1 + random.below(40)
  try {
    const decoder = new ChannelDecoder()
    const onFrame = (frame: WireFrame): void => {
      tally.frames++
      checkBounds(frame)
    }
    for (let at = 0; at < bytes.byteLength; at += cut) {
      decoder.push(bytes.subarray(at, at + cut), onFrame)
    }
  } catch (error) {
    if ((error as { code?: string }).code !== 'ERR_RHIZOMORPH_FRAME') throw error
    tally.refused++
  }
}

/** Checks the bounds that the core relies on. It avoids `expect`, which would dominate the time. */
function checkBounds(frame: WireFrame): void {
  const isCount = (value: number): boolean => Number.isSafeInteger(value) && value >= 0
  let holds = true
  if (frame.type === 'data') {
    const { sequence, offset, totalBytes, bytes } = frame
    holds = isCount(sequence) && isCount(offset) && bytes.byteLength > 0
    holds &&= offset + bytes.byteLength <= totalBytes && totalBytes < 2 ** 32
  }
  if (frame.type === 'hello') {
    holds = frame.sessionId.byteLength === 16 && Buffer.byteLength(frame.purpose) <= 256
    holds &&= frame.from !== '' && frame.to !== '' && frame.purpose !== ''
  }
  if (frame.type === 'hello' || frame.type === 'welcome') {
    holds &&= frame.messageBytesMax >= 1 && frame.messageBytesMax <= frame.bufferBytesMax
  }
  if (frame.type === 'hello') holds &&= frame.path < LINKS_MAX
  if (frame.type === 'state') holds &&= isCount(frame.linkBytes)
  if (frame.type === 'end') holds &&= isCount(frame.control) && isCount(frame.bulk)
  if ('state' in frame) {
    const { control, bulk } = frame.state
    holds &&= [control, bulk].every((of) => isCount(of.delivered) && isCount(of.consumedBytes))
  }
  if (!holds) throw new Error(`out of bounds: ${JSON.stringify(frame)}`)
}
