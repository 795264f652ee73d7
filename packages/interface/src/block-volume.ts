import { ABORT_OPTIONS, checkReleasedOptions, checkType } from './arguments.ts'
import type { AbortOptions, Bytes, FencingEpoch } from './base.ts'
import type { FencingLease } from './fencing-leases.ts'

/**
 * A block device. Offsets and lengths are in bytes, and must be multiples of `blockBytes` inside
 * the volume (else `RangeError`). Up to 256 operations may run at once, in any order. Concurrent
 * overlapping writes leave either content in each block. The caller owns its buffers, and must not
 * change them until the promise settles.
 *
 * Errors: `ERR_VOLUME_FENCED` (a newer epoch is writing; permanent), `ERR_VOLUME_FULL`,
 * `ERR_VOLUME_IO`, `ERR_VOLUME_CORRUPT` (checksum mismatch; the bytes are never returned),
 * `ERR_VOLUME_READ_ONLY`, `ERR_VOLUME_CLOSED`. After a failed `flush`, all unflushed writes may be
 * lost and every later `flush` fails too.
 */
export interface BlockVolume extends AsyncDisposable {
  readonly id: string
  readonly sizeBytes: number
  readonly blockBytes: number
  readonly writer?: FencingEpoch // absent if the volume is read-only
  read(offset: number, target: Uint8Array, options?: AbortOptions): Promise<void>
  /** Resolves when reads see the data. It is durable only with `fua` or after a later `flush`. */
  write(
    offset: number,
    source: Bytes,
    options?: AbortOptions & { readonly fua?: boolean },
  ): Promise<void>
  /**
   * Resolves when all previously completed writes survive power loss, to the extent of the volume's
   * durability rule.
   */
  flush(options?: AbortOptions): Promise<void>
  /** Makes a range read as zeroes. `unmap` (default true) allows it to be deallocated. */
  writeZeroes(
    offset: number,
    length: number,
    options?: AbortOptions & { readonly fua?: boolean; readonly unmap?: boolean },
  ): Promise<void>
  /** Hints that a range is unused. Its content is undefined until it is written again. */
  discard(offset: number, length: number, options?: AbortOptions): Promise<void>
  /**
   * Returns contiguous extents in ascending order. There are at most 4,096, so they may cover less
   * than the requested range. `zero` and `hole` read as zeroes, and a `hole` uses no space. `data`
   * may contain anything.
   */
  extents(
    offset: number,
    length: number,
    options?: AbortOptions,
  ): Promise<readonly { readonly length: number; readonly kind: 'data' | 'zero' | 'hole' }[]>
  /** Grows the open volume. It cannot shrink. */
  resize(sizeBytes: number, options?: AbortOptions): Promise<void>
}
/** Opens block volumes by id. */
export interface BlockVolumeProvider {
  /** Opens a volume. A writer passes its lease, which durably fences older epochs everywhere. */
  open(
    id: string,
    init: { readonly writer?: FencingLease },
    options?: AbortOptions,
  ): Promise<BlockVolume>
}

/**
 * Validates an offset and a length, for implementations of the contract.
 *
 * @throws {TypeError} if one of them is no number
 * @throws {RangeError} if the range does not consist of whole blocks of the volume
 */
export function checkBlockRange(
  { sizeBytes, blockBytes }: Pick<BlockVolume, 'sizeBytes' | 'blockBytes'>,
  offset: number,
  length: number,
): void {
  checkType('offset', offset, 'number')
  checkType('length', length, 'number')
  const isWhole = (value: number): boolean => value >= 0 && value % blockBytes === 0
  if (isWhole(offset) && isWhole(length) && offset + length <= sizeBytes) return
  const [name, value, max] =
    isWhole(offset) && offset <= sizeBytes
      ? ['length', length, sizeBytes - offset]
      : ['offset', offset, sizeBytes]
  throw new RangeError(`${name} must be a multiple of ${blockBytes} in 0..${max}, got ${value}`)
}

/** One shape serves all operations, because layers pass the options of one on to another. */
const BLOCK_OPTIONS = { ...ABORT_OPTIONS, fua: 'boolean?', unmap: 'boolean?' } as const

/**
 * Validates the options of an operation, for implementations of the contract.
 *
 * @throws {TypeError} if `signal` is no signal
 */
export function checkBlockOptions(options: AbortOptions | undefined): void {
  if (options !== undefined) checkReleasedOptions('a block operation', options, BLOCK_OPTIONS)
}
