/** The snapshot format of the shared state. Equal states give equal bytes on every replica. */
import { type KeyValue, KV_TTL_MS_MAX } from '@mycelium/interface'
import { type ByteReader, WireError } from '@mycelium/raft/core'
import {
  CHANGES_MAX,
  GENERATION_MAX,
  LEASES_MAX,
  SESSION_RESULTS_MAX,
  SESSIONS_MAX,
  SNAPSHOT_BYTES_MAX,
} from '../../constants.ts'
import {
  decodeAll,
  readItem,
  readKey,
  readResult,
  writeItem,
  writeKey,
  writeResult,
  writeValue,
} from '../protocol/operation-codec.ts'
import {
  EXTENDED_SNAPSHOT_BYTES_MAX,
  type ExtensionsImage,
  readExtensions,
  VERSION_WITH_EXTENSIONS,
  writeExtensions,
} from './extensions-snapshot.ts'
import { compareKeys, keyBytesOf } from '../collections/key-order.ts'
import { changeBytes, type HistoryBatch, type HistoryImage } from './key-value-history.ts'
import type { LeaseId } from '../protocol/model.ts'
import { NAME_BOUNDS, readCurrent, readNode } from '../protocol/response-codec.ts'
import type { SessionImage } from './sessions.ts'
import { readSpaces, writeSpaces } from '../spaces/snapshot-codec.ts'
import type { SpacesImage } from '../spaces/spaces.ts'
import type { TtlLeaseImage } from './ttl-leases.ts'
import { type Chunks, ChunkWriter } from '../protocol/chunk-writer.ts'

/** The format version, which is a snapshot's first byte. */
const VERSION = 1
/**
 * The same format followed by key spaces. Until they are enabled, older releases can read
 * snapshots.
 */
const VERSION_WITH_SPACES = 2

/** References to a whole state. Later commands do not affect the image. */
export interface PrimaryImage {
  readonly generation: number
  /** The highest lease id that was issued. */
  readonly lastLeaseId: LeaseId
  readonly history: HistoryImage
  /** The TTL leases, ordered by id. */
  readonly leases: readonly TtlLeaseImage[]
  /** The sessions, ordered by id. */
  readonly sessions: readonly SessionImage[]
  readonly spaces?: SpacesImage | undefined
  readonly extensions?: ExtensionsImage | undefined
}

// ---- writing

/** Lazily yields chunks of about `SNAPSHOT_PART_BYTES`, exceeding it by at most one item. */
export function* encodeSnapshot(image: PrimaryImage): Chunks {
  const writer = new ChunkWriter()
  const version = image.spaces ? VERSION_WITH_SPACES : VERSION
  writer.number(image.extensions ? VERSION_WITH_EXTENSIONS : version)
  if (image.extensions) {
    yield* writeExtensions(writer, image.extensions)
    writer.number(version)
  }
  writer.number(image.generation)
  writer.bigint(image.lastLeaseId)
  yield* writeHistory(writer, image.history)
  yield* writeLeases(writer, image.leases)
  yield* writeSessions(writer, image.sessions)
  if (image.spaces) yield* writeSpaces(writer, image.spaces)
  yield writer.result
}

function* writeHistory(writer: ChunkWriter, image: HistoryImage): Chunks {
  writer.number(image.revision)
  writer.number(image.compactRevision)
  writer.number(image.base.length)
  for (const item of image.base) {
    writeItem(writer, item)
    yield* writer.takeChunk()
  }
  // The number of batches follows from the two revisions.
  for (const { revision, changes } of image.batches) {
    writer.number(changes.length)
    for (const { key, current } of changes) {
      writeKey(writer, key)
      writer.flag(current !== undefined)
      // The values that the compaction revision put are already in the base.
      if (current !== undefined && revision > image.compactRevision) {
        writeValue(writer, current.value)
        writer.bigint(current.createRevision)
      }
      yield* writer.takeChunk()
    }
  }
}

function* writeLeases(writer: ChunkWriter, leases: readonly TtlLeaseImage[]): Chunks {
  writer.number(leases.length)
  for (const { id, node, ttlMs, keys } of leases) {
    writer.bigint(id)
    writer.optional(node, (one) => writer.text(one, NAME_BOUNDS))
    writer.number(ttlMs)
    writer.number(keys.length)
    for (const key of keys.toSorted(compareKeys)) {
      writeKey(writer, key)
      yield* writer.takeChunk()
    }
  }
}

function* writeSessions(writer: ChunkWriter, sessions: readonly SessionImage[]): Chunks {
  writer.number(sessions.length)
  for (const { id, node, usedAt, answeredBelow, results } of sessions) {
    writer.number(id)
    writer.text(node, NAME_BOUNDS)
    writer.number(usedAt)
    writer.number(answeredBelow)
    writer.number(results.length)
    for (const { sequence, result } of results) {
      writer.number(sequence)
      writeResult(writer, result)
    }
    yield* writer.takeChunk()
  }
}

// ---- reading

/**
 * Decodes a snapshot. The values of its history are views of the input.
 *
 * @throws {SporesWireError} `ERR_SPORES_WIRE` if the bytes are of another version or no snapshot
 */
export function decodeSnapshot(bytes: Uint8Array): PrimaryImage {
  const isExtended = bytes[0] === VERSION_WITH_EXTENSIONS
  const bytesMax = isExtended ? EXTENDED_SNAPSHOT_BYTES_MAX : SNAPSHOT_BYTES_MAX
  return decodeAll(bytes, bytesMax, (reader) => {
    // The extensions precede a whole snapshot of an earlier version.
    const first = reader.number()
    const extensions = isExtended ? readExtensions(reader) : undefined
    const version = isExtended ? reader.number() : first
    if (version !== VERSION && version !== VERSION_WITH_SPACES) {
      throw new WireError(`a snapshot of version ${version}`)
    }
    return {
      generation: reader.number(GENERATION_MAX),
      lastLeaseId: reader.bigint(),
      history: readHistory(reader),
      leases: readLeases(reader),
      sessions: readSessions(reader),
      spaces: version === VERSION ? undefined : readSpaces(reader),
      extensions,
    }
  })
}

function readHistory(reader: ByteReader): HistoryImage {
  const revision = reader.number()
  const compactRevision = reader.number(revision)
  const base = reader.list(SNAPSHOT_BYTES_MAX, () => readItem(reader))
  checkAscending(base, (one, other) => compareKeys(one.key, other.key))
  if (base.some(({ modRevision }) => modRevision > compactRevision)) {
    throw new WireError('the base has an item of a later revision')
  }
  const batches = compactRevision > 0 ? [readFirstBatch(reader, compactRevision, base)] : []
  for (let at = compactRevision + 1; at <= revision; at++) {
    const batch = readBatch(reader, at, (key) => readCurrent(reader, key, BigInt(at)))
    if (batch.changes.length === 0) throw new WireError('a revision has no changes')
    batches.push(batch)
  }
  return { revision, compactRevision, base, batches }
}

/**
 * Reads the batch of the compaction revision, whose puts must be exactly the base's items of that
 * revision. It may be the empty revision at which a restore continued.
 */
function readFirstBatch(
  reader: ByteReader,
  compactRevision: number,
  base: readonly KeyValue[],
): HistoryBatch {
  const revision = BigInt(compactRevision)
  const put = base.filter(({ modRevision }) => modRevision === revision)
  const putByKey = new Map(put.map((item) => [item.key, item]))
  const batch = readBatch(reader, compactRevision, (key) => {
    const item = putByKey.get(key)
    if (item === undefined) throw new WireError('a change has no value')
    return item
  })
  const deleted = new Set(batch.changes.flatMap(({ key, current }) => (current ? [] : key)))
  if (put.length !== batch.changes.length - deleted.size) throw new WireError('a change is missing')
  if (deleted.size > 0 && base.some(({ key }) => deleted.has(key)))
    throw new WireError('a deleted key is in the base')
  return batch
}

function readBatch(
  reader: ByteReader,
  at: number,
  currentOf: (key: string) => KeyValue,
): HistoryBatch {
  let bytes = 0
  const changes = reader.list(CHANGES_MAX, () => {
    const key = readKey(reader)
    const current = reader.flag() ? currentOf(key) : undefined
    bytes += changeBytes(keyBytesOf(key), current?.value)
    return current === undefined ? { key } : { key, current }
  })
  checkAscending(changes, (one, other) => compareKeys(one.key, other.key))
  return { revision: BigInt(at), changes, bytes }
}

function readLeases(reader: ByteReader): readonly TtlLeaseImage[] {
  const leases = reader.list(LEASES_MAX, () => {
    const id = reader.bigint()
    const node = reader.optional(() => readNode(reader))
    const ttlMs = reader.number(KV_TTL_MS_MAX)
    const keys = reader.list(CHANGES_MAX, () => readKey(reader))
    checkAscending(keys, compareKeys)
    return { id, node, ttlMs, keys }
  })
  checkAscending(leases, (one, other) => (one.id < other.id ? -1 : 1))
  return leases
}

function readSessions(reader: ByteReader): readonly SessionImage[] {
  const sessions = reader.list(SESSIONS_MAX, () => {
    const session = {
      id: reader.number(),
      node: readNode(reader),
      usedAt: reader.number(),
      answeredBelow: reader.number(),
      results: reader.list(SESSION_RESULTS_MAX, () => {
        return { sequence: reader.number(), result: readResult(reader) }
      }),
    }
    checkAscending(session.results, (one, other) => one.sequence - other.sequence)
    return session
  })
  checkAscending(sessions, (one, other) => one.id - other.id)
  return sessions
}

/** @param compare - returns a negative number if its first argument comes first */
function checkAscending<T>(list: readonly T[], compare: (one: T, other: T) => number): void {
  for (let at = 1; at < list.length; at++) {
    if (compare(list[at - 1] as T, list[at] as T) >= 0) throw new WireError('a list is not sorted')
  }
}

// ---- comparing

/**
 * Returns a 64-bit hex digest of the concatenated chunks, however they are split. It is not
 * cryptographic; it only detects replicas whose states have diverged.
 */
export function digestOf(parts: Iterable<Uint8Array>): string {
  let [low, high] = [0x811c9dc5, 0xcbf29ce4]
  for (const part of parts) {
    for (let at = 0; at < part.length; at++) {
      const byte = part[at] as number
      low = Math.imul(low ^ byte, 0x01000193)
      high = Math.imul(high ^ byte ^ (low >>> 15), 0x85ebca6b)
    }
  }
  return [high, low].map((half) => (half >>> 0).toString(16).padStart(8, '0')).join('')
}
