/** The header of a file volume, stored next to its blocks and checksums. */
import type { FencingEpoch } from '@mycelium/interface'
import { VolumeFormatError } from './errors.ts'

export interface VolumeHeader {
  /** The epoch of the newest writer, or 0 if there was none. */
  readonly writer: FencingEpoch
  /** The number of leading regions that held data before the volume had checksums. */
  readonly foreignRegions: number
}

const FORMAT = 1

/** The maximum size of a header. An epoch has up to 20 digits. */
export const HEADER_BYTES_MAX = 256

export function encodeHeader({ writer, foreignRegions }: VolumeHeader): Uint8Array {
  return Buffer.from(`${JSON.stringify({ format: FORMAT, writer: `${writer}`, foreignRegions })}\n`)
}

/** @throws {VolumeFormatError} `ERR_VOLUME_FORMAT` */
export function decodeHeader(path: string, bytes: Uint8Array): VolumeHeader {
  let header: unknown
  try {
    header = JSON.parse(Buffer.from(bytes).toString())
  } catch (cause) {
    throw new VolumeFormatError(path, 'it is not JSON', { cause })
  }
  const { format, writer, foreignRegions } = (header ?? {}) as Readonly<Record<string, unknown>>
  if (format !== FORMAT) throw new VolumeFormatError(path, `its format is ${format}, not ${FORMAT}`)
  if (typeof writer !== 'string' || !/^\d{1,20}$/.test(writer)) {
    throw new VolumeFormatError(path, 'it names no writer')
  }
  if (!Number.isSafeInteger(foreignRegions) || (foreignRegions as number) < 0) {
    throw new VolumeFormatError(path, 'it does not say which regions are foreign')
  }
  return { writer: BigInt(writer), foreignRegions: foreignRegions as number }
}
