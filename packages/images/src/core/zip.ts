/** Reads the directory of a zip archive, also in its 64-bit form (PKWARE's APPNOTE, section 4). */
import { viewOf } from '@mycelium/interface/bytes'
import { type ReadDisk } from './partitions.ts'
import { quoted, Refusal } from './refusal.ts'

export interface ZipEntry {
  readonly name: string
  /** The offset and the length of its content in the archive. */
  readonly start: number
  readonly bytes: number
  readonly isDeflated: boolean
  /** The CRC-32 of the unpacked content. */
  readonly crc: number
}

const SIGNATURE = { entry: 0x02_01_4b_50, end: 0x06_05_4b_50, locator: 0x07_06_4b_50 } as const
const BYTES = { local: 30, entry: 46, end: 22, locator: 20, end64: 56, comment: 65_535 } as const
const METHOD = { stored: 0, deflated: 8 } as const
/** A field with this value has its real one in the extra field of type 1. */
const WIDE = 0xff_ff_ff_ff
const DAMAGED = 'it is a zip archive that is truncated or damaged'

/** @throws {Refusal} if it is damaged, encrypted, or compressed by an unusual method */
export function* readZip(read: ReadDisk, fileBytes: number): Generator<ZipEntry> {
  for (let { at, count } = findDirectory(read, fileBytes); count > 0; count--) {
    const entry = viewOf(read(at, BYTES.entry))
    if (entry.getUint32(0, true) !== SIGNATURE.entry) throw new Refusal(DAMAGED)
    const short = (offset: number): number => entry.getUint16(offset, true)
    const name = new TextDecoder().decode(read(at + BYTES.entry, short(28)))
    const wide = readWideFields(read(at + BYTES.entry + short(28), short(30)))
    at += BYTES.entry + short(28) + short(30) + short(32)
    const isDeflated = short(10) === METHOD.deflated
    if ((short(8) & 1) !== 0 || (!isDeflated && short(10) !== METHOD.stored)) {
      throw new Refusal(
        `${quoted(name)} is encrypted or not compressed by deflate: unpack it first`,
      )
    }
    const [, bytes = Infinity, localAt = fileBytes] = [24, 20, 42]
      .map((offset) => entry.getUint32(offset, true))
      .map((value) => (value === WIDE ? wide.shift() : value))
    const local = viewOf(read(localAt, BYTES.local))
    const start = localAt + BYTES.local + local.getUint16(26, true) + local.getUint16(28, true)
    if (start + bytes > fileBytes) throw new Refusal(DAMAGED)
    yield { name, start, bytes, isDeflated, crc: entry.getUint32(16, true) }
  }
}

function findDirectory(read: ReadDisk, fileBytes: number): { at: number; count: number } {
  const tailBytes = Math.min(fileBytes, BYTES.locator + BYTES.end + BYTES.comment)
  const tail = viewOf(read(fileBytes - tailBytes, tailBytes))
  for (let end = tailBytes - BYTES.end; end >= BYTES.locator; end--) {
    if (tail.getUint32(end, true) !== SIGNATURE.end) continue
    if (tail.getUint32(end - BYTES.locator, true) !== SIGNATURE.locator) {
      return { at: tail.getUint32(end + 16, true), count: tail.getUint16(end + 10, true) }
    }
    const record = viewOf(read(longAt(tail, end - 12), BYTES.end64))
    return { at: longAt(record, 48), count: longAt(record, 32) }
  }
  throw new Refusal(DAMAGED)
}

function readWideFields(extra: Uint8Array): number[] {
  const view = viewOf(extra)
  for (let at = 0; at + 4 <= extra.length; at += 4 + view.getUint16(at + 2, true)) {
    if (view.getUint16(at, true) !== 1) continue
    const length = Math.min(view.getUint16(at + 2, true), extra.length - at - 4) >> 3
    return Array.from({ length }, (_unused, index) => longAt(view, at + 4 + 8 * index))
  }
  return []
}

function longAt(view: DataView, at: number): number {
  return Number(view.getBigUint64(at, true))
}
