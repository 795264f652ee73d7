/** File names, positions and index ranges of a segmented log. */
import type { LogRecord } from '../wire.ts'
import { type FileHead, sealFileHead } from './file-headers.ts'
import type { FrameFormat } from './log-frames.ts'
import type { EntryId, LogIndex } from './types.ts'

/** The position of a frame. */
export interface LogPosition {
  /** The segment number, starting at 1. */
  readonly segment: number
  /** The byte offset in the segment file. */
  readonly offset: number
  /** The frame's sequence number in the whole log, starting at 1. */
  readonly frame: number
}

/** The range of entries in a segment that may still be needed. */
export interface SegmentSpan {
  readonly number: number
  /** The lowest index, or `Infinity` if there are no entries. */
  readonly first: LogIndex
  /** The highest index, or 0 if there are no entries. */
  readonly last: LogIndex
}

export function emptySpan(number: number): SegmentSpan {
  return { number, first: Infinity, last: 0 }
}

/** Returns the spans after a record is written to the last segment. */
export function withRecord(
  spans: readonly SegmentSpan[],
  { snapshot, entries }: LogRecord,
): readonly SegmentSpan[] {
  // A snapshot replaces the log, so no earlier entry is needed.
  const all = snapshot === undefined ? spans : spans.map(({ number }) => emptySpan(number))
  const [current, first, last] = [all.at(-1), entries.at(0), entries.at(-1)]
  if (current === undefined || first === undefined || last === undefined) return all
  const span = {
    number: current.number,
    first: Math.min(current.first, first.index),
    last: Math.max(current.last, last.index),
  }
  return [...all.slice(0, -1), span]
}

const HEX_DIGITS = 16

function hex(value: number): string {
  return value.toString(16).padStart(HEX_DIGITS, '0')
}

export function segmentName(number: number): string {
  return `log-${hex(number)}`
}

export function snapshotName({ term, index }: EntryId): string {
  return `snapshot-${hex(index)}-${hex(term)}`
}

/** Parses a segment's file name. Returns `undefined` for any other name. */
export function numberOfSegment(name: string): number | undefined {
  const [, digits] = /^log-([\da-f]{16})$/.exec(name) ?? []
  return digits === undefined ? undefined : Number.parseInt(digits, 16)
}

/** Encodes a segment's file header, padded up to its first frame. */
export function sealSegmentHead(
  { diskId, number }: { readonly diskId: string; readonly number: number },
  { alignment, checksum }: FrameFormat,
): Uint8Array {
  const bytes = new Uint8Array(alignment)
  const head: FileHead = { magic: 'MYRAFTlg', diskId, numbers: [number, 0] }
  bytes.set(sealFileHead(head, checksum))
  return bytes
}
