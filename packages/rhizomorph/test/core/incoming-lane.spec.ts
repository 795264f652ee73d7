import { createSeededRandom } from '@mycelium/simulator'
import { describe, expect, it } from 'vitest'
import { type Cursor, IncomingLane } from '../../src/core/incoming-lane.ts'
import { MESSAGES_AHEAD_MAX } from '../../src/core/session-constants.ts'
import type { DataPiece } from '../../src/core/session-types.ts'
import { SessionViolation } from '../../src/core/session-violation.ts'

const FRAGMENT_BYTES = 10

/** A lane that counts the memory it allocates. */
class Rig {
  allocatedBytes = 0
  readonly lane: IncomingLane

  constructor(windowBytes = 100, messageBytesMax = 100) {
    this.lane = new IncomingLane({
      windowBytes,
      messageBytesMax,
      bufferBytesMax: windowBytes,
      fragmentBytes: FRAGMENT_BYTES,
      allocate: (bytes) => {
        this.allocatedBytes += bytes
        return new Uint8Array(bytes).fill(0xaa)
      },
    })
  }

  /** Feeds a whole fragment as one piece. */
  fragment(sequence: number, offset: number, totalBytes: number): void {
    expect(this.lane.piece(pieceOf(sequence, totalBytes, offset), undefined)).toBeUndefined()
  }

  /** Feeds all fragments of a message in order. */
  message(sequence: number, totalBytes: number): void {
    for (let offset = 0; offset < totalBytes; offset += FRAGMENT_BYTES) {
      this.fragment(sequence, offset, totalBytes)
    }
  }

  takeAll(): Uint8Array[] {
    const all: Uint8Array[] = []
    for (let next = this.lane.take(); next !== undefined; next = this.lane.take()) all.push(next)
    return all
  }
}

function contentOf(sequence: number, totalBytes: number): Uint8Array {
  return Uint8Array.from({ length: totalBytes }, (_, index) => (sequence * 31 + index) & 0xff)
}

/** Returns a piece from `offset` to the end of its fragment, of at most `sizeMax` bytes. */
function pieceOf(
  sequence: number,
  totalBytes: number,
  offset: number,
  sizeMax = Infinity,
): DataPiece {
  const end = Math.min((Math.floor(offset / FRAGMENT_BYTES) + 1) * FRAGMENT_BYTES, totalBytes)
  const bytes = contentOf(sequence, totalBytes).subarray(offset, Math.min(end, offset + sizeMax))
  return { type: 'data', priority: 'bulk', sequence, offset, totalBytes, bytes }
}

describe('incoming lane', () => {
  it('reassembles fragments in any order, and delivers messages in sequence', () => {
    const rig = new Rig()
    rig.fragment(1, 10, 15)
    rig.fragment(0, 20, 25)
    rig.fragment(1, 0, 15)
    rig.fragment(0, 0, 25)
    expect(rig.takeAll()).toEqual([]) // Message 1 is complete, but message 0 is not.
    expect(rig.lane.state.delivered).toBe(0)
    rig.fragment(0, 10, 25)
    expect(rig.takeAll()).toEqual([contentOf(0, 25), contentOf(1, 15)])
    expect(rig.lane.state).toEqual({ delivered: 2, consumedBytes: 0 })
    expect(rig.lane.deliveredBytes).toBe(40)
  })

  it('accepts interleaved pieces of two fragments of one message from two links', () => {
    const rig = new Rig()
    const { lane } = rig
    let one = lane.piece(pieceOf(0, 20, 0, 4), undefined)
    let other = lane.piece(pieceOf(0, 20, 10, 1), undefined)
    one = lane.piece(pieceOf(0, 20, 4, 3), one)
    other = lane.piece(pieceOf(0, 20, 11), other)
    expect(other).toBeUndefined()
    expect(lane.take()).toBeUndefined()
    one = lane.piece(pieceOf(0, 20, 7), one)
    expect(one).toBeUndefined()
    expect(lane.take()).toEqual(contentOf(0, 20))
  })

  it('drops duplicates of data that is buffered, delivered or arriving on another link', () => {
    const rig = new Rig(40)
    rig.fragment(0, 0, 20)
    rig.fragment(0, 0, 20)
    expect(rig.lane.take()).toBeUndefined()
    // Two links deliver the same fragment in pieces. Only the first complete copy counts.
    const begun = rig.lane.piece(pieceOf(0, 20, 10, 3), undefined)
    rig.fragment(0, 10, 20)
    expect(rig.takeAll()).toEqual([contentOf(0, 20)])
    expect(rig.lane.piece(pieceOf(0, 20, 13), begun)).toBeUndefined()
    rig.message(0, 20)
    expect(rig.takeAll()).toEqual([])
    expect(rig.lane.state.delivered).toBe(1)
    expect(rig.allocatedBytes).toBe(20)
    rig.message(1, 20) // The duplicates used no credit.
  })

  it('accepts an interrupted fragment again from its start over another link', () => {
    const rig = new Rig()
    rig.lane.piece(pieceOf(0, 20, 0, 9), undefined)
    rig.fragment(0, 10, 20)
    expect(rig.lane.take()).toBeUndefined()
    rig.fragment(0, 0, 20)
    expect(rig.takeAll()).toEqual([contentOf(0, 20)])
  })

  it('counts partial messages against credit, at the limit and one byte past it', () => {
    const rig = new Rig(60)
    rig.fragment(3, 0, 30)
    rig.fragment(0, 0, 20)
    expect(() => rig.lane.piece(pieceOf(1, 11, 0), undefined)).toThrow(/11 bytes without credit/)
    rig.fragment(1, 0, 10)
    rig.fragment(0, 10, 20)
    expect(rig.takeAll()).toHaveLength(2)
    // The messages are delivered but not consumed, so there is still no credit.
    expect(() => rig.lane.piece(pieceOf(2, 1, 0), undefined)).toThrow(/1 bytes without credit/)
    rig.lane.consumed(29)
    expect(() => rig.lane.piece(pieceOf(2, 30, 0), undefined)).toThrow(/30 bytes without credit/)
    rig.lane.consumed(1)
    rig.fragment(2, 0, 30)
    expect(rig.allocatedBytes).toBe(90)
  })

  it(`accepts messages up to ${MESSAGES_AHEAD_MAX} beyond the first missing one`, () => {
    const rig = new Rig()
    rig.fragment(MESSAGES_AHEAD_MAX - 1, 0, 1)
    const beyond = pieceOf(MESSAGES_AHEAD_MAX, 1, 0)
    expect(() => rig.lane.piece(beyond, undefined)).toThrow(/came while 0 is missing/)
    rig.fragment(0, 0, 1)
    expect(rig.takeAll()).toHaveLength(1)
    rig.fragment(MESSAGES_AHEAD_MAX, 0, 1)
  })

  it('allocates no memory for data that it refuses', () => {
    const cursor: Cursor = { piece: pieceOf(0, 20, 0), at: 5 }
    const bad: readonly [RegExp, DataPiece, Cursor?][] = [
      [/byte 5 of 20 came at 0/, pieceOf(0, 20, 5)],
      [/byte 0 of 20 came at 5/, pieceOf(0, 20, 0), cursor],
      [/byte 5 of 21 came at 5/, pieceOf(0, 21, 5), cursor],
      [/byte 5 of 20 came at 5/, pieceOf(1, 20, 5), cursor],
      [/reaches beyond byte 10/, { ...pieceOf(0, 20, 0), bytes: new Uint8Array(11) }],
      [/reaches beyond byte 3/, { ...pieceOf(0, 3, 0), bytes: new Uint8Array(4) }],
      [/announces 0 of 100/, { ...pieceOf(0, 0, 0), bytes: new Uint8Array(0) }],
      [/announces 101 of 100/, pieceOf(0, 101, 0)],
    ]
    for (const [why, piece, at] of bad) {
      const rig = new Rig()
      expect(() => rig.lane.piece(piece, at), String(why)).toThrow(SessionViolation)
      expect(() => rig.lane.piece(piece, at)).toThrow(why)
      expect(rig.allocatedBytes).toBe(0)
    }
  })

  it('refuses conflicting lengths for one message', () => {
    const rig = new Rig()
    rig.fragment(0, 0, 20)
    expect(() => rig.lane.piece(pieceOf(0, 21, 10), undefined)).toThrow(/has 21 bytes and 20/)
  })

  it('lowers its limits to the negotiated values', () => {
    const rig = new Rig(100, 100)
    rig.lane.narrow(30, { messageBytesMax: 20, bufferBytesMax: 30 })
    expect(() => rig.lane.piece(pieceOf(0, 21, 0), undefined)).toThrow(/announces 21 of 20/)
    rig.message(0, 20)
    expect(() => rig.lane.piece(pieceOf(1, 11, 0), undefined)).toThrow(/without credit/)
  })

  it('property: reassembles split, duplicated and interrupted fragments from three links', () => {
    for (let seed = 1; seed <= 300; seed++) compareWithList(seed)
  })
})

/**
 * Sends each fragment over 1 to 3 links, each of which delivers in order, and checks the result.
 */
function compareWithList(seed: number): void {
  const random = createSeededRandom(seed, 'incoming')
  const rig = new Rig(1e4)
  const sizes = Array.from({ length: 10 }, () => 1 + random.below(45))
  const links: { queue: DataPiece[]; cursor: Cursor | undefined }[] = [0, 1, 2].map(() => {
    return { queue: [], cursor: undefined }
  })
  sizes.forEach((totalBytes, sequence) => {
    for (let offset = 0; offset < totalBytes; offset += FRAGMENT_BYTES) {
      const size = Math.min(FRAGMENT_BYTES, totalBytes - offset)
      const sure = random.below(3)
      links.forEach(({ queue }, number) => {
        if (number !== sure && random.below(3) > 0) return
        for (let at = 0; at < size;) {
          const piece = pieceOf(sequence, totalBytes, offset + at, 1 + random.below(size))
          queue.push(piece)
          at += piece.bytes.byteLength
        }
      })
    }
  })
  const got: Uint8Array[] = []
  while (links.some(({ queue }) => queue.length > 0)) {
    const link = links[random.below(3)]
    const piece = link?.queue.shift()
    if (link === undefined || piece === undefined) continue
    link.cursor = rig.lane.piece(piece, link.cursor)
    if (link.cursor === undefined) got.push(...rig.takeAll())
  }
  expect(got, `seed ${seed}`).toEqual(sizes.map((bytes, sequence) => contentOf(sequence, bytes)))
  expect(rig.allocatedBytes).toBe(sizes.reduce((sum, bytes) => sum + bytes, 0))
}
