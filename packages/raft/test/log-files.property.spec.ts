/** Tests that the log's files recover correctly after crashes, torn writes and corruption. */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { FILE_HEAD_BYTES } from '../src/core/file-headers.ts'
import type { LogItem } from '../src/core/log-items.ts'
import type { FoundLog } from '../src/core/log-reader.ts'
import { usableSnapshots } from '../src/core/log-recovery.ts'
import { sealSegmentHead, segmentName, snapshotName } from '../src/core/log-segments.ts'
import type { PlacedFrame } from '../src/core/log-writer.ts'
import {
  type Entry,
  type HardState,
  LogCorruptError,
  LogForeignError,
  LogIncompleteError,
  type LogRecord,
  LogVersionError,
  type Membership,
  type Snapshot,
} from '../src/index.ts'
import { DISK_ID, FORMAT, LogDisk, LogModel, newWriter, SEGMENT_BYTES } from './log-disk.ts'

const RUNS = 100
const SECTOR_BYTES = 512

type Step =
  | { readonly kind: 'entries'; readonly back: number; readonly sizes: readonly number[] }
  | { readonly kind: 'vote'; readonly vote: string; readonly commits: number }
  /** A commit index that is known, but not written. */
  | { readonly kind: 'hint'; readonly commits: number }
  | { readonly kind: 'received'; readonly ahead: number; readonly entries: number }
  | { readonly kind: 'kept'; readonly back: number; readonly keeps: number }

const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.record({
      kind: fc.constant('entries' as const),
      back: fc.nat(3),
      sizes: fc.array(fc.nat(150), { minLength: 1, maxLength: 5 }),
    }),
  },
  {
    weight: 3,
    arbitrary: fc.record({
      kind: fc.constant('vote' as const),
      vote: fc.constantFrom('a', 'b'),
      commits: fc.nat(9),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({ kind: fc.constant('hint' as const), commits: fc.nat(9) }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      kind: fc.constant('received' as const),
      ahead: fc.integer({ min: 1, max: 9 }),
      entries: fc.nat(2),
    }),
  },
  {
    weight: 2,
    arbitrary: fc.record({ kind: fc.constant('kept' as const), back: fc.nat(4), keeps: fc.nat(9) }),
  },
)
/** Batches of steps. Each batch is written as one frame. */
const batches = fc.array(fc.array(step, { minLength: 1, maxLength: 3 }), {
  minLength: 1,
  maxLength: 12,
})

function membershipOf(index: number): Membership {
  const none = { votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false }
  return { voters: [`v${index}`], ...none }
}

/** Turns steps into the log items that a Raft member would write. */
class Author {
  #term = 1
  #last = 0
  #commit = 0
  #snapshot = 0
  readonly #terms = new Map<number, number>()

  item(one: Step): LogItem | undefined {
    switch (one.kind) {
      case 'entries':
        this.#last = Math.max(this.#commit, this.#last - one.back)
        if (one.back > 0) this.#term++
        return record({ entries: this.#entries(one.sizes) })
      case 'vote': {
        this.#term++
        this.#commit = Math.min(this.#last, this.#commit + one.commits)
        return record({ hardState: this.#hardState(one.vote), entries: [] })
      }
      case 'hint':
        this.#commit = Math.min(this.#last, this.#commit + one.commits)
        return undefined
      case 'received': {
        // A received snapshot may replace uncommitted entries.
        const index = this.#commit + one.ahead
        this.#term++
        this.#last = this.#commit = this.#snapshot = index
        this.#terms.set(index, this.#term)
        const snapshot = this.#snapshotAt(index)
        const entries = this.#entries(Array.from({ length: one.entries }, () => 10))
        return record({ hardState: this.#hardState('a'), snapshot, entries })
      }
      case 'kept': {
        const index = this.#commit - one.back
        if (index <= this.#snapshot) return undefined
        this.#snapshot = index
        const keepFrom = Math.max(1, index + 1 - one.keeps)
        return { type: 'kept', snapshot: this.#snapshotAt(index), keepFrom }
      }
    }
  }

  #hardState(vote: string): HardState {
    return { term: this.#term, vote, commit: this.#commit }
  }

  #snapshotAt(index: number): Snapshot {
    const id = { term: this.#terms.get(index) ?? 0, index }
    return { id, membership: membershipOf(index), data: Uint8Array.of(1, 1) }
  }

  #entries(sizes: readonly number[]): readonly Entry[] {
    return sizes.map((size) => {
      const index = ++this.#last
      this.#terms.set(index, this.#term)
      return { kind: 'normal', term: this.#term, index, data: new Uint8Array(size).fill(index) }
    })
  }
}

function record(one: LogRecord): LogItem {
  return { type: 'record', record: one }
}

/** Writes all batches, and calls the hooks before each frame and after each removal. */
function writeAll(
  list: readonly (readonly Step[])[],
  around: {
    beforeFrame?: (disk: LogDisk, frame: PlacedFrame, models: [LogModel, LogModel]) => void
    afterRemoval?: (disk: LogDisk, model: LogModel) => void
  } = {},
): { readonly disk: LogDisk; readonly model: LogModel } {
  const disk = new LogDisk()
  const writer = newWriter()
  const author = new Author()
  let model = new LogModel()
  disk.makeSegment(1)
  for (const frame of writer.place([])) disk.write(frame)
  for (const steps of list) {
    const items = steps.map((one) => author.item(one)).filter((item) => item !== undefined)
    const after = model.copy()
    for (const item of items) {
      after.take(item)
      const snapshot = item.type === 'kept' ? item.snapshot : undefined
      const received = item.type === 'record' ? item.record.snapshot : undefined
      for (const one of [snapshot, received]) if (one) disk.snapshots.add(snapshotName(one.id))
    }
    const frames = writer.place(items)
    if (frames.length > 1) disk.makeSegment((frames[0]?.segment ?? 0) + 1)
    for (const [at, frame] of frames.entries()) {
      const isLast = at === frames.length - 1
      around.beforeFrame?.(disk, frame, [model, isLast ? after : model])
      disk.write(frame)
    }
    model = after
    const { segments, snapshots } = writer.takeObsolete()
    const replaces = items.some((item) => item.type === 'record' && item.record.snapshot)
    if (replaces) expect(writer.segmentCount).toBe(1)
    for (const number of segments) {
      disk.segments.delete(number)
      around.afterRemoval?.(disk, model)
    }
    for (const id of snapshots) disk.snapshots.delete(snapshotName(id))
    expect(disk.snapshots.size).toBeLessThanOrEqual(2)
    expect(writer.segmentCount).toBe([...disk.segments].length)
  }
  return { disk, model }
}

describe('a log of several files', () => {
  it('recovers as written, whenever the process ends, and accepts more writes', async () => {
    let begun = 0
    await fc.assert(
      fc.property(batches, (list) => {
        const { model, disk } = writeAll(list, {
          beforeFrame: (one, frame, [before]) => {
            before.check(one.copy().recover().storage)
            if (frame.segment > 1) begun++
          },
          afterRemoval: (one, after) => after.check(one.copy().recover().storage),
        })
        const { storage, writer } = disk.recover()
        model.check(storage)
        // Check that the recovered log accepts another entry.
        const { term } = model.hardState
        const index = model.lastIndex + 1
        const item = record({ entries: [{ kind: 'normal', term, index, data: new Uint8Array(9) }] })
        const frames = writer.place([item])
        if (frames.length > 1) disk.makeSegment(writer.position.segment)
        for (const frame of frames) disk.write(frame)
        model.take(item)
        model.check(disk.recover().storage)
      }),
      { numRuns: RUNS },
    )
    expect(begun).toBeGreaterThan(RUNS)
  })

  it('discards a partially written frame', async () => {
    await fc.assert(
      fc.property(batches, fc.nat(7), (list, way) => {
        writeAll(list, {
          beforeFrame: (disk, frame, [before, after]) => {
            const bytes = tear(frame, way)
            const torn = disk.copy()
            torn.write({ ...frame, bytes })
            // The frame is still complete if only padding was lost.
            const end = contentEnd(frame.bytes)
            const isWhole =
              Buffer.compare(bytes.subarray(0, end), frame.bytes.subarray(0, end)) === 0
            const expected = isWhole ? after : before
            expected.check(torn.recover().storage)
          },
        })
      }),
      { numRuns: RUNS },
    )
  })
})

/** A log of three segments, the last of which is still open. */
const LOG: readonly (readonly Step[])[] = [
  [{ kind: 'entries', back: 0, sizes: [100, 100, 100] }],
  [{ kind: 'entries', back: 1, sizes: [100, 100, 100] }],
  [{ kind: 'vote', vote: 'b', commits: 3 }],
  [{ kind: 'entries', back: 0, sizes: [150, 150] }],
  [{ kind: 'kept', back: 0, keeps: 9 }],
  [{ kind: 'entries', back: 0, sizes: [150, 150, 150] }],
  [{ kind: 'entries', back: 0, sizes: [90, 90] }],
]

describe('corruption', () => {
  /** The end of each frame's content, and what the log holds once that frame is written. */
  const marks: { readonly segment: number; readonly end: number; readonly model: LogModel }[] = []
  const { disk, model } = writeAll(LOG, {
    beforeFrame: (_, { segment, offset, bytes }, [, after]) => {
      marks.push({ segment, end: offset + contentEnd(bytes), model: after })
    },
  })
  const newest = disk.segments.size
  const after = (damage: (disk: LogDisk) => void): (() => FoundLog) => {
    const damaged = disk.copy()
    damage(damaged)
    return () => damaged.find()
  }
  const change = (number: number, at: number, bytes: Uint8Array): (() => FoundLog) => {
    return after(({ segments }) => segments.get(number)?.set(bytes, at))
  }

  it('the fixture has data to corrupt', () => {
    expect(marks.map(({ segment }) => segment)).toEqual([1, 1, 1, 1, 2, 2, 2, 3, 3])
  })

  it('of any bit is detected, unless the bit is unused', () => {
    let harmless = 0
    for (const [number, bytes] of disk.segments) {
      for (let at = 0; at < bytes.length; at++) {
        const damaged = disk.copy()
        damaged.segments.get(number)?.set([(bytes[at] ?? 0) ^ (1 << (at % 8))], at)
        let recovered
        try {
          recovered = damaged.recover()
        } catch (error) {
          if (!(error instanceof LogCorruptError)) throw error
          expect(error.file).toBe(segmentName(number))
          continue
        }
        model.check(recovered.storage)
        harmless++
      }
    }
    // Damage is harmless only in padding and after the last frame.
    expect(harmless).toBeLessThan((newest * SEGMENT_BYTES) / 2)
  })

  it('by truncating the newest segment leaves the complete frames', () => {
    const bytes = disk.segments.get(newest) ?? new Uint8Array()
    for (let length = 0; length <= bytes.length; length++) {
      const cut = disk.copy()
      cut.segments.set(newest, bytes.slice(0, length))
      if (length < FILE_HEAD_BYTES) {
        expect(() => cut.recover()).toThrow(LogCorruptError)
        continue
      }
      const left = marks.findLast(({ segment, end }) => segment < newest || end <= length)
      left?.model.check(cut.recover().storage)
    }
  })

  it('by truncating an older segment is an error if a frame is lost', () => {
    for (let number = 1; number < newest; number++) {
      const bytes = disk.segments.get(number) ?? new Uint8Array()
      const end = marks.findLast(({ segment }) => segment === number)?.end ?? 0
      for (let length = 0; length < end; length++) {
        const find = after(({ segments }) => segments.set(number, bytes.slice(0, length)))
        expect(find).toThrow(LogCorruptError)
      }
    }
  })

  it('by zeroing a frame is an error, unless it is the last', () => {
    for (const [at, { segment, end }] of marks.entries()) {
      const begin =
        Math.floor((marks[at - 1]?.segment === segment ? (marks[at - 1]?.end ?? 0) : 63) / 64 + 1) *
        64
      const find = change(segment, begin, new Uint8Array(end - begin))
      if (at === marks.length - 1) expect(find().position.offset).toBe(begin)
      else expect(find).toThrow(`${segmentName(segment)} is damaged at byte ${begin}`)
    }
  })

  it('by missing, foreign or newer-format segments has its own error for each', () => {
    const [one, two, three] = [1, 2, 3].map(segmentName) as [string, string, string]
    const missing = (numbers: readonly number[]): (() => FoundLog) => {
      return after(({ segments }) => {
        for (const number of numbers) segments.delete(number)
      })
    }
    expect(missing([2])).toThrow(new LogIncompleteError(two, `${three} exists`))
    expect(missing([3])).toThrow(new LogIncompleteError(three, `${two} refers to it`))
    expect(missing([1, 2, 3])).toThrow(new LogIncompleteError(one, 'there is no segment'))
    expect(() => usableSnapshots(missing([1])())).toThrow(LogIncompleteError)
    const copied = after(({ segments }) => segments.set(4, segments.get(1) ?? new Uint8Array()))
    expect(copied).toThrow(new LogForeignError(segmentName(4), 'its header identifies it as 1, 0'))
    const head = (diskId: string): Uint8Array => sealSegmentHead({ diskId, number: 2 }, FORMAT)
    const foreign = change(2, 0, head('00112233445566aa'))
    const why = 'it belongs to disk 00112233445566aa, not 00112233445566ff'
    expect(foreign).toThrow(new LogForeignError(two, why))
    const future = head(DISK_ID)
    future[8] = 2
    new DataView(future.buffer).setUint32(36, FORMAT.checksum(future.subarray(0, 36), 0), true)
    expect(change(2, 0, future)).toThrow(new LogVersionError(two, { version: 2, known: 1 }))
    const purpose = head(DISK_ID)
    purpose[6] = 's'.charCodeAt(0)
    new DataView(purpose.buffer).setUint32(36, FORMAT.checksum(purpose.subarray(0, 36), 0), true)
    expect(change(2, 0, purpose)).toThrow(LogForeignError)
  })
})

/** Returns the length of a frame without its padding. */
function contentEnd(frame: Uint8Array): number {
  return 20 + Buffer.from(frame).readUInt32LE(0)
}

/** Simulates a torn write, in which some but not all of the sectors are written. */
function tear({ offset, bytes }: PlacedFrame, way: number): Uint8Array {
  const torn = bytes.slice()
  const sectors: [number, number][] = []
  for (let at = offset; at < offset + bytes.length;) {
    const next = Math.min(offset + bytes.length, at + SECTOR_BYTES - (at % SECTOR_BYTES))
    sectors.push([at - offset, next - offset])
    at = next
  }
  for (const [at, [from, to]] of sectors.entries()) {
    if (at === way % sectors.length || (way * 7) % (at + 2) === 0) torn.fill(0, from, to)
  }
  return torn
}
