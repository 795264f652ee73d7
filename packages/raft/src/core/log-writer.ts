import { ByteWriter } from './bytes.ts'
import { beginFrame, endFrame, frameBytes, type FrameFormat } from './log-frames.ts'
import { type LogItem, writeItem, type ReferredSnapshot } from './log-items.ts'
import type { FoundLog } from './log-reader.ts'
import { emptySpan, type LogPosition, type SegmentSpan, withRecord } from './log-segments.ts'
import type { EntryId, HardState, LogIndex } from './types.ts'

/** A frame and its position. The bytes are valid until the next {@link LogWriter.place}. */
export interface PlacedFrame {
  readonly segment: number
  readonly offset: number
  readonly bytes: Uint8Array
}

/** The files that are no longer needed, oldest first. */
export interface ObsoleteFiles {
  /** The segment numbers. Each deletion must be durable before the next begins. */
  readonly segments: readonly number[]
  readonly snapshots: readonly EntryId[]
}

/**
 * The number of snapshots kept. The older is a fallback for as long as the log reaches back to it.
 */
const SNAPSHOTS_MAX = 2
/** A write buffer that has grown beyond this size is not reused. */
const BUFFER_BYTES_MAX = 8 * 2 ** 20

/**
 * Encodes log items as frames and assigns their positions, without doing I/O. Each segment starts
 * with the hard state and the snapshot references, so earlier segments matter only for entries.
 */
export class LogWriter {
  readonly #format: FrameFormat
  readonly #segmentBytes: number
  #hardState: HardState
  /** The snapshots that the log refers to, oldest first. */
  #snapshots: readonly ReferredSnapshot[]
  /** The snapshots that the log no longer refers to. */
  #obsolete: EntryId[] = []
  #keepFrom: LogIndex
  /** The segments that contain a frame, oldest first. The last one is being written. */
  #segments: readonly SegmentSpan[]
  #position: LogPosition
  #writer = new ByteWriter()

  /**
   * @param segmentBytes - a multiple of the alignment; only a segment's first frame may exceed it
   */
  constructor(
    { format, segmentBytes }: { readonly format: FrameFormat; readonly segmentBytes: number },
    found: Omit<FoundLog, 'entries' | 'last'>,
  ) {
    this.#format = format
    this.#segmentBytes = segmentBytes
    this.#hardState = found.hardState
    this.#snapshots = found.snapshots
    this.#keepFrom = found.keepFrom
    this.#segments = found.segments
    this.#position = found.position
  }

  /** The position of the next frame, if it fits in the segment. */
  get position(): LogPosition {
    return this.#position
  }

  /** The number of segments that contain a frame. */
  get segmentCount(): number {
    return this.#segments.length
  }

  /** The snapshots that the log refers to, oldest first. */
  get snapshots(): readonly ReferredSnapshot[] {
    return this.#snapshots
  }

  /**
   * Returns one frame with all `items`. If it needs a new segment, a frame that ends the old one
   * comes first. Each frame must be durable before the next is written, and before the next call.
   */
  place(items: readonly LogItem[]): readonly PlacedFrame[] {
    const placed: PlacedFrame[] = []
    const { alignment } = this.#format
    this.#write(items)
    if (!this.#fits) {
      this.#write([{ type: 'end' }])
      const end = this.#seal()
      placed.push({ ...end, bytes: end.bytes.slice() })
      this.#position = { ...this.#position, segment: end.segment + 1, offset: alignment }
    }
    const { segment, offset } = this.#position
    if (offset === alignment) {
      this.#write([...this.#known, ...items])
      this.#segments = [...this.#segments, emptySpan(segment)]
    }
    placed.push(this.#seal())
    for (const item of items) this.#note(item)
    return placed
  }

  /** Starts a frame with these items. */
  #write(items: readonly LogItem[]): void {
    if (this.#writer.length > BUFFER_BYTES_MAX) this.#writer = new ByteWriter()
    beginFrame(this.#writer)
    for (const item of items) writeItem(this.#writer, item)
  }

  /** True if the frame fits in the segment and leaves room for the end marker. */
  get #fits(): boolean {
    const { offset } = this.#position
    const { alignment } = this.#format
    if (offset === alignment) return true
    return offset + frameBytes(this.#writer, this.#format) + alignment <= this.#segmentBytes
  }

  get #known(): readonly LogItem[] {
    const keepFrom = this.#keepFrom
    return [
      { type: 'record', record: { hardState: this.#hardState, entries: [] } },
      ...this.#snapshots.map((snapshot) => ({ type: 'kept', snapshot, keepFrom }) as const),
    ]
  }

  #seal(): PlacedFrame {
    const { segment, offset, frame } = this.#position
    const bytes = endFrame(this.#writer, { format: this.#format, number: frame })
    this.#position = { segment, offset: offset + bytes.length, frame: frame + 1 }
    return { segment, offset, bytes }
  }

  #note(item: LogItem): void {
    switch (item.type) {
      case 'record': {
        const { hardState, snapshot } = item.record
        if (hardState !== undefined) this.#hardState = hardState
        if (snapshot !== undefined) {
          this.#keepFrom = snapshot.id.index + 1
          this.#refer([snapshot])
        }
        this.#segments = withRecord(this.#segments, item.record)
        return
      }
      case 'kept':
        this.#keepFrom = Math.max(this.#keepFrom, item.keepFrom)
        return this.#refer([...this.#snapshots, item.snapshot].slice(-SNAPSHOTS_MAX))
      case 'end':
    }
  }

  #refer(snapshots: readonly ReferredSnapshot[]): void {
    const gone = this.#snapshots.filter((one) => !snapshots.includes(one))
    this.#obsolete.push(...gone.map(({ id }) => id))
    this.#snapshots = snapshots
  }

  /** Returns and forgets the files to delete. Call it when all placed frames are durable. */
  takeObsolete(): ObsoleteFiles {
    const newest = this.#snapshots.at(-1)?.id.index ?? 0
    const needed = Math.min(this.#keepFrom, newest + 1)
    const found = this.#segments.findIndex(({ last }) => last >= needed)
    const dropped = found === -1 ? this.#segments.length - 1 : found
    const gone = this.#segments.slice(0, Math.min(dropped, this.#segments.length - 1))
    this.#segments = this.#segments.slice(gone.length)
    const first = Math.min(...this.#segments.map((span) => span.first))
    this.#refer(this.#snapshots.filter(({ id }) => id.index === newest || first <= id.index + 1))
    const snapshots = this.#obsolete
    this.#obsolete = []
    return { segments: gone.map(({ number }) => number), snapshots }
  }
}
