/**
 * Stores each witness voter's newest record on the node's disk, to detect a witness that lost
 * records.
 */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { replaceFile } from '@mycelium/disk'
import type { Logger } from '@mycelium/interface'
import { ByteWriter, type RaftId } from '@mycelium/raft/core'
import { MESSAGE_BYTES_MAX, RECORD_BYTES_MAX } from '../constants.ts'
import { NAME_BOUNDS } from '../core/protocol/response-codec.ts'
import { decodeAll } from '../core/protocol/operation-codec.ts'
import type { RecordBytes } from './record-wire.ts'

/**
 * The number of witness voters whose newest record a node stores. At most two vote; the rest cover
 * restarts.
 */
export const MARKS_MAX = 8

export interface Marks {
  get(third: RaftId): RecordBytes | undefined
  /**
   * Stores a record in the background. Nothing waits for it, since a correct witness needs no
   * marks.
   */
  set(third: RaftId, record: RecordBytes): void
}

const FILE = 'third-voters'

/** Opens the marks file. Read and write errors are logged. Disposing waits for pending writes. */
export async function openMarks(
  { logger }: { readonly logger: Logger },
  folder: string,
): Promise<Marks & AsyncDisposable> {
  const path = join(folder, FILE)
  const warn = (error: unknown): void => {
    logger.log('warn', 'cannot access the local copy of witness records', {
      path,
      error: String(error),
    })
  }
  const marks = await readFile(path)
    .then(decodeMarks)
    .catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOENT') warn(error)
      return new Map<RaftId, RecordBytes>()
    })
  let writing = Promise.resolve()
  let isDue = false
  const write = async (): Promise<void> => {
    isDue = false
    await replaceFile(path, encodeMarks(marks))
  }
  return {
    get: (third) => marks.get(third),
    set: (third, { number, bytes }) => {
      marks.delete(third)
      marks.set(third, { number, bytes })
      for (const oldest of [...marks.keys()].slice(0, -MARKS_MAX)) marks.delete(oldest)
      if (!isDue) writing = writing.then(write).catch(warn)
      isDue = true
    },
    [Symbol.asyncDispose]: () => writing,
  }
}

function encodeMarks(marks: ReadonlyMap<RaftId, RecordBytes>): Uint8Array {
  const writer = new ByteWriter()
  writer.list(MARKS_MAX, [...marks], ([third, { number, bytes }]) => {
    writer.text(third, NAME_BOUNDS)
    writer.number(number)
    writer.bytes(bytes)
  })
  return writer.result
}

function decodeMarks(file: Uint8Array): Map<RaftId, RecordBytes> {
  return decodeAll(file, MESSAGE_BYTES_MAX, (reader) => {
    const read = (): [RaftId, RecordBytes] => [
      reader.text(NAME_BOUNDS),
      { number: reader.number(), bytes: reader.bytes(RECORD_BYTES_MAX) },
    ]
    return new Map(reader.list(MARKS_MAX, read))
  })
}
