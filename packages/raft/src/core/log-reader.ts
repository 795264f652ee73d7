import { LogCorruptError, LogIncompleteError, WireError } from '../errors.ts'
import type { LogRecord } from '../wire.ts'
import { checkFileHead, readFileHead } from './file-headers.ts'
import { type Frame, type FrameFormat, readFrames } from './log-frames.ts'
import { decodeItems, type LogItem, type ReferredSnapshot } from './log-items.ts'
import {
  emptySpan,
  type LogPosition,
  segmentName,
  type SegmentSpan,
  withRecord,
} from './log-segments.ts'
import type { Entry, HardState, LogIndex } from './types.ts'

/** The combined contents of a log's segments. */
export interface FoundLog {
  readonly hardState: HardState
  /** The snapshots, oldest first. The files of all but the newest may be gone. */
  readonly snapshots: readonly ReferredSnapshot[]
  /** Entries before this index may be missing. */
  readonly keepFrom: LogIndex
  /** The entries, with consecutive indexes. */
  readonly entries: readonly Entry[]
  /** The segments that contain a frame, oldest first. */
  readonly segments: readonly SegmentSpan[]
  /** The position of the next frame. The rest of that file must be zeroed before a write. */
  readonly position: LogPosition
  /** Where the last frame begins. */
  readonly last: { readonly segment: number; readonly offset: number }
}

/** Rebuilds a log from its segment files, which are added oldest first. */
export class LogReader {
  readonly #format: FrameFormat
  readonly #diskId: string
  #hardState: HardState = { term: 0, vote: undefined, commit: 0 }
  #snapshots: ReferredSnapshot[] = []
  #keepFrom: LogIndex = 1
  #entries: Entry[] = []
  #segments: readonly SegmentSpan[] = []
  /** The position after the last frame. */
  #position: LogPosition | undefined
  #lastOffset = 0
  /** True if the last frame ends its segment, so another segment must exist. */
  #isEnded = false
  /** The number of the newest segment, if it has no frame. */
  #empty: number | undefined

  constructor(format: FrameFormat, diskId: string) {
    this.#format = format
    this.#diskId = diskId
  }

  /**
   * Reads the segment `number` from the contents of its file.
   *
   * @throws {LogCorruptError} `ERR_RAFT_LOG_CORRUPT`
   * @throws {LogForeignError} `ERR_RAFT_LOG_FOREIGN`
   * @throws {LogIncompleteError} `ERR_RAFT_LOG_INCOMPLETE` if the previous segment is missing
   * @throws {LogVersionError} `ERR_RAFT_LOG_VERSION`
   */
  add(number: number, bytes: Uint8Array): void {
    const file = segmentName(number)
    const format = this.#format
    const begin = format.alignment
    const written = this.#position
    const before = this.#empty ?? written?.segment
    if (before !== undefined && number !== before + 1) {
      throw new LogIncompleteError(segmentName(before + 1), `${file} exists`)
    }
    if (this.#empty !== undefined) {
      // A segment is created only after the previous one has a frame.
      const why = `it has no record, and ${file} exists`
      throw new LogCorruptError(segmentName(this.#empty), begin, why)
    }
    const head = readFileHead(bytes, { file, magic: 'MYRAFTlg', checksum: format.checksum })
    checkFileHead(head, { file, expected: { diskId: this.#diskId, numbers: [number, 0] } })
    // If the previous segment was not ended, any frame here is an error, whatever its number.
    const expected = this.#isEnded ? written?.frame : undefined
    const place = { format, file, begin, number: expected }
    const { frames, end, number: next } = readFrames(bytes, place)
    if (frames.length === 0 || next === undefined) {
      // Older segments are deleted only after a newer one has a frame.
      if (written === undefined) throw new LogCorruptError(file, begin, 'it has no record')
      this.#empty = number
      return
    }
    if (written !== undefined && !this.#isEnded) {
      const why = `records follow in ${file}`
      throw new LogCorruptError(segmentName(written.segment), written.offset, why)
    }
    this.#isEnded = false
    this.#segments = [...this.#segments, emptySpan(number)]
    for (const frame of frames) this.#addFrame(file, frame)
    this.#position = { segment: number, offset: end, frame: next }
  }

  #addFrame(file: string, { offset, content }: Frame): void {
    try {
      if (this.#isEnded) throw new WireError('it follows the end of the segment')
      for (const item of decodeItems(content)) this.#take(item)
    } catch (cause) {
      if (!(cause instanceof WireError)) throw cause
      throw new LogCorruptError(file, offset, cause.message, { cause })
    }
    this.#lastOffset = offset
  }

  #take(item: LogItem): void {
    switch (item.type) {
      case 'record':
        return this.#takeRecord(item.record)
      case 'kept': {
        const { snapshot, keepFrom } = item
        // Each segment starts by repeating the known snapshots.
        const isKnown = this.#snapshots.some(({ id }) => id.index >= snapshot.id.index)
        if (!isKnown) this.#snapshots.push(snapshot)
        this.#keepFrom = Math.max(this.#keepFrom, keepFrom)
        return
      }
      case 'end':
        this.#isEnded = true
    }
  }

  #takeRecord(record: LogRecord): void {
    const { hardState, snapshot, entries } = record
    if (snapshot !== undefined) {
      this.#snapshots = [snapshot]
      this.#entries = []
      this.#keepFrom = snapshot.id.index + 1
    }
    this.#takeEntries(entries)
    this.#segments = withRecord(this.#segments, record)
    if (hardState !== undefined) this.#hardState = hardState
  }

  #takeEntries(entries: readonly Entry[]): void {
    const [first] = entries
    if (first === undefined) return
    const begin = this.#entries[0]?.index ?? first.index
    if (first.index > begin + this.#entries.length) {
      throw new WireError(`entry ${first.index} does not follow`)
    }
    this.#entries.length = Math.max(0, first.index - begin)
    for (const entry of entries) this.#entries.push(entry)
  }

  /**
   * Returns the log that was read.
   *
   * @throws {LogIncompleteError} `ERR_RAFT_LOG_INCOMPLETE` if there is no segment or the newest is
   * missing
   */
  finish(): FoundLog {
    const written = this.#position
    if (written === undefined) throw new LogIncompleteError(segmentName(1), 'there is no segment')
    const next = written.segment + 1
    if (this.#isEnded && this.#empty === undefined) {
      throw new LogIncompleteError(segmentName(next), `${segmentName(next - 1)} refers to it`)
    }
    const { alignment } = this.#format
    return {
      hardState: this.#hardState,
      snapshots: this.#snapshots,
      keepFrom: this.#keepFrom,
      entries: this.#entries,
      segments: this.#segments,
      position: this.#isEnded ? { ...written, segment: next, offset: alignment } : written,
      last: { segment: written.segment, offset: this.#lastOffset },
    }
  }
}
