import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import {
  batchPrefix,
  decodeBatch,
  decodeChunk,
  decodeLong,
  encodeChunkHead,
  GROUP_BYTES_MAX,
  lengthPrefix,
  OVERHEAD_BYTES,
} from '../src/peer-wire.ts'
import { encodeMessage, type Message, WireError } from '../src/index.ts'
import { message as arbitraryMessage } from './arbitrary.ts'

const group = fc.uint8Array({ minLength: 1, maxLength: GROUP_BYTES_MAX })

function batchOf(name: Uint8Array, messages: readonly Message[]): Uint8Array {
  const parts = messages.flatMap((message) => {
    const encoded = encodeMessage(message)
    return [lengthPrefix(encoded.byteLength), encoded]
  })
  return Uint8Array.from(Buffer.concat([batchPrefix(name), ...parts]))
}

/** Returns the decoded value, or `'refused'` if decoding throws a {@link WireError}. */
function read<T>(decode: () => T): T | 'refused' {
  try {
    return decode()
  } catch (error) {
    if (error instanceof WireError) return 'refused'
    throw error
  }
}

describe('a peer message', () => {
  it('round-trips', async () => {
    const property = fc.property(
      group,
      fc.array(arbitraryMessage, { maxLength: 4 }),
      (name, all) => {
        expect(decodeBatch(batchOf(name, all), name)).toEqual(all)
      },
    )
    await fc.assert(property, { numRuns: 200 })
  })

  it('is canonical: accepted bytes re-encode identically', async () => {
    const batch = fc.tuple(group, fc.array(arbitraryMessage, { maxLength: 3 }))
    const flips = fc.array(fc.tuple(fc.nat(), fc.integer({ min: 1, max: 255 })), { maxLength: 3 })
    const property = fc.property(batch, flips, fc.nat(), ([name, all], changes, cut) => {
      const bytes = batchOf(name, all)
      for (const [at, mask] of changes) {
        const place = at % bytes.length
        bytes[place] = (bytes[place] ?? 0) ^ mask
      }
      const some = bytes.subarray(0, bytes.length - (cut % 4))
      const messages = read(() => decodeBatch(some, name))
      if (messages === 'refused' || messages === undefined) return
      expect(batchOf(name, messages)).toEqual(some)
    })
    await fc.assert(property, { numRuns: 500 })
  })

  it('of random bytes is refused cleanly', async () => {
    const noise = fc.uint8Array({ maxLength: 200 })
    const property = fc.property(group, noise, fc.nat(300), (name, bytes, headLength) => {
      read(() => decodeBatch(bytes, name))
      read(() => decodeChunk(bytes, name))
      read(() => decodeLong({ headLength, bytes }))
      const own = Uint8Array.from(Buffer.concat([batchPrefix(name), bytes]))
      read(() => decodeBatch(own, name))
    })
    await fc.assert(property, { numRuns: 500 })
  })

  it('in chunks is canonical too, and has little overhead', async () => {
    const piece = fc.record({
      stream: fc.maxSafeNat(),
      number: fc.nat(1_000_000),
      isLast: fc.boolean(),
      headLength: fc.nat(1_000_000),
      bytes: fc.uint8Array({ maxLength: 50 }),
    })
    const property = fc.property(group, piece, (name, chunk) => {
      const first = encodeChunkHead(name, chunk)
      expect(first.byteLength).toBeLessThanOrEqual(OVERHEAD_BYTES)
      const whole = Uint8Array.from(Buffer.concat([first, chunk.bytes]))
      const headLength = chunk.number === 0 ? chunk.headLength : 0
      expect(decodeChunk(whole, name)).toEqual({ ...chunk, headLength })
    })
    await fc.assert(property, { numRuns: 200 })
  })

  it('for another group is distinguished from a malformed one', async () => {
    const property = fc.property(group, group, (one, other) => {
      fc.pre(Buffer.compare(one, other) !== 0)
      expect(decodeBatch(batchOf(one, []), other)).toBeUndefined()
      const chunk = { stream: 1, number: 0, isLast: true, headLength: 0 }
      expect(decodeChunk(encodeChunkHead(one, chunk), other)).toBeUndefined()
    })
    await fc.assert(property, { numRuns: 100 })
  })

  it('with a snapshot is reassembled without copying its data', () => {
    const membership = {
      voters: ['a'],
      votersOutgoing: [],
      learners: [],
      learnersNext: [],
      autoLeave: false,
    }
    const snapshot = { id: { term: 1, index: 5 }, membership, data: new Uint8Array() }
    const message: Message = { type: 'snapshot', from: 'a', to: 'b', term: 2, snapshot }
    const head = encodeMessage(message)
    const bytes = Uint8Array.from(Buffer.concat([head, Buffer.from('state')]))
    const read = decodeLong({ headLength: head.byteLength, bytes })
    const data = read.type === 'snapshot' ? read.snapshot.data : new Uint8Array()
    expect(Buffer.from(data).toString()).toBe('state')
    expect(data.buffer).toBe(bytes.buffer)
    const whole = encodeMessage({ ...message, snapshot: { ...snapshot, data } })
    expect(decodeLong({ headLength: 0, bytes: whole })).toEqual(read)
    for (const headLength of [bytes.byteLength + 1, whole.byteLength]) {
      expect(() => decodeLong({ headLength, bytes: whole })).toThrow(WireError)
    }
  })
})
