/** The encoding of key spaces in a snapshot. */
import { type ByteReader, type ByteWriter, WireError } from '@mycelium/raft/core'
import {
  LEASES_MAX,
  SNAPSHOT_BYTES_MAX,
  SPACE_CHANGE_BYTES_MAX,
  SPACE_TTL_SECONDS_MAX,
  SPACES_MAX,
} from '../../constants.ts'
import { ownedBytes } from '../collections/owned-bytes.ts'
import { readSigned, SPACE_KEY_BOUNDS, SPACE_NAME_BOUNDS, writeSigned } from './change-codec.ts'
import { deletionOf, type NewItem, type SpaceImage } from './space.ts'
import type { SpacesImage } from './spaces.ts'
import type { Chunks, ChunkWriter } from '../protocol/chunk-writer.ts'

export function* writeSpaces(writer: ChunkWriter, image: SpacesImage): Chunks {
  writer.bigint(image.lastSerial)
  writer.number(image.spaces.length)
  for (const [name, { compactRevision, leases, base, revisions }] of image.spaces) {
    writer.text(name, SPACE_NAME_BOUNDS)
    writer.number(compactRevision)
    writer.list(LEASES_MAX, leases, ({ id, serial, ttlSeconds }) => {
      writeSigned(writer, id)
      writer.bigint(serial)
      writer.number(ttlSeconds)
    })
    writer.number(base.length)
    for (const item of base) {
      writer.number(item.modRevision)
      writeItem(writer, item)
      yield* writer.takeChunk()
    }
    writer.number(revisions.length)
    for (const items of revisions) {
      writer.number(items.length)
      for (const item of items) {
        writeItem(writer, item)
        yield* writer.takeChunk()
      }
    }
  }
}

function writeItem(writer: ByteWriter, item: NewItem): void {
  writer.text(item.key, SPACE_KEY_BOUNDS)
  writer.number(item.version)
  if (item.version === 0) return
  writer.bytes(item.value)
  writer.number(item.createRevision)
  writeSigned(writer, item.lease)
}

export function readSpaces(reader: ByteReader): SpacesImage {
  const lastSerial = reader.bigint()
  const spaces = reader.list(SPACES_MAX, () => {
    return [reader.text(SPACE_NAME_BOUNDS), readSpace(reader)] as const
  })
  return { lastSerial, spaces }
}

function readSpace(reader: ByteReader): SpaceImage {
  const compactRevision = reader.number()
  const leases = reader.list(LEASES_MAX, () => {
    const [id, serial] = [readSigned(reader), reader.bigint()]
    return { id, serial, ttlSeconds: reader.number(SPACE_TTL_SECONDS_MAX) }
  })
  const base = reader.list(SNAPSHOT_BYTES_MAX, () => {
    return readItem(reader, reader.number(compactRevision - 1))
  })
  const first = Math.max(1, compactRevision)
  const revisions = reader.list(SNAPSHOT_BYTES_MAX, (at) => {
    const items = reader.list(SNAPSHOT_BYTES_MAX, () => readItem(reader, first + at))
    if (items.length === 0 && at > 0) throw new WireError('a revision has no changes')
    return items
  })
  return { compactRevision, leases, base, revisions }
}

function readItem(reader: ByteReader, modRevision: number): NewItem {
  const [key, version] = [reader.text(SPACE_KEY_BOUNDS), reader.number()]
  if (version === 0) return deletionOf(key, modRevision)
  const value = ownedBytes(reader.view(SPACE_CHANGE_BYTES_MAX))
  const createRevision = reader.number(modRevision)
  return { key, value, createRevision, modRevision, version, lease: readSigned(reader) }
}
