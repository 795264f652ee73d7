/** The items that make up the content of a log frame. */
import { WireError } from '../errors.ts'
import { type LogRecord, readRecord, SNAPSHOT_BYTES_MAX, writeRecord } from '../wire.ts'
import { ByteReader, ByteWriter } from './bytes.ts'
import type { LogIndex, Snapshot } from './types.ts'

/** A snapshot as the log stores it: `data` is a {@link SnapshotReference} to a separate file. */
export type ReferredSnapshot = Snapshot

/** The size and checksum that identify a snapshot's data. */
export interface SnapshotReference {
  readonly bytes: number
  /** The checksum of the data, seeded with the disk's salt. */
  readonly sum: number
}

export type LogItem =
  /** What one `Ready` persists. If it refers to a snapshot, that replaces the log. */
  | { readonly type: 'record'; readonly record: LogRecord }
  /** A locally taken snapshot. Entries before `keepFrom` may be missing. */
  | { readonly type: 'kept'; readonly snapshot: ReferredSnapshot; readonly keepFrom: LogIndex }
  /** The end of a segment. It is written only after the next segment exists. */
  | { readonly type: 'end' }

/** The item types, indexed by their stored number. Only append to this list. */
const TYPES = ['record', 'kept', 'end'] as const
const REFERENCE_BYTES_MAX = 16
const SUM_MAX = 2 ** 32 - 1

export function encodeReference({ bytes, sum }: SnapshotReference): Uint8Array {
  const writer = new ByteWriter(REFERENCE_BYTES_MAX)
  writer.number(bytes)
  writer.number(sum)
  return writer.result
}

/** @throws {WireError} `ERR_RAFT_WIRE` */
export function decodeReference(encoded: Uint8Array): SnapshotReference {
  const reader = new ByteReader(encoded, REFERENCE_BYTES_MAX)
  const reference = { bytes: reader.number(SNAPSHOT_BYTES_MAX), sum: reader.number(SUM_MAX) }
  reader.end()
  return reference
}

export function writeItem(writer: ByteWriter, item: LogItem): void {
  writer.number(TYPES.indexOf(item.type))
  switch (item.type) {
    case 'record':
      return writeRecord(writer, item.record)
    case 'kept':
      writer.number(item.keepFrom)
      return writeRecord(writer, { snapshot: item.snapshot, entries: [] })
    case 'end':
  }
}

/**
 * Decodes a frame's content.
 * @throws {WireError} `ERR_RAFT_WIRE` if it is malformed
 */
export function decodeItems(content: Uint8Array): readonly LogItem[] {
  const reader = new ByteReader(content, content.length)
  const items: LogItem[] = []
  while (reader.at < content.length) items.push(readItem(reader))
  return items
}

function readItem(reader: ByteReader): LogItem {
  const type = reader.oneOf(TYPES)
  switch (type) {
    case 'record':
      return { type, record: readRecord(reader) }
    case 'kept': {
      const keepFrom = reader.number()
      const { snapshot } = readRecord(reader)
      if (snapshot === undefined) throw new WireError('there is no snapshot')
      return { type, snapshot, keepFrom }
    }
    case 'end':
      return { type }
  }
}
