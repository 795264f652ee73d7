import type { TrackerTierName } from './addon.ts'
import { REGION_NAME } from './constants.ts'
import type { RamPrimaryInit } from './primary-types.ts'

/** A primary's validated settings, with defaults filled in. */
export interface PrimaryConfig {
  readonly name: string
  readonly fencing: bigint
  readonly tier: TrackerTierName | undefined
  readonly writer: RamPrimaryInit['writer']
  readonly compression: 'none' | 'lz4' | 'zstd'
  /** See {@link RamPrimaryInit.copiedPart}. */
  readonly copiedPart: number | undefined
  /** See {@link RamPrimaryInit.mayBlock}. */
  readonly mayBlock: boolean
  readonly base: RamPrimaryInit['base']
}

const TIERS: readonly (string | undefined)[] = ['async', 'sync', 'log', 'hash', 'shadow', undefined]
const COMPRESSIONS: readonly string[] = ['none', 'lz4', 'zstd']
const METHODS: readonly (string | undefined)[] = ['inject', 'shim', undefined]
/** The largest fencing epoch, which has 64 bits on the wire. */
const FENCING_MAX = 2n ** 64n - 1n

/**
 * Validates `init`.
 * @throws {TypeError | RangeError} starting with the name of the invalid setting
 */
export function resolvePrimaryInit(init: RamPrimaryInit): PrimaryConfig {
  const { fencing = 1n, tier, writer, compression = 'none', copiedPart, mayBlock = false } = init
  if (typeof fencing !== 'bigint') {
    throw new TypeError(`fencing must be a bigint, got ${typeof fencing}`)
  }
  if (fencing < 0n || fencing > FENCING_MAX) {
    throw new RangeError(`fencing must be 0..2^64-1, got ${fencing}`)
  }
  checkOneOf('tier', tier, TIERS)
  checkCompression(compression)
  if (copiedPart !== undefined && !(copiedPart >= 0 && copiedPart <= 1)) {
    throw new RangeError(`copiedPart must be 0 to 1, got ${copiedPart}`)
  }
  if (writer !== undefined) {
    checkOneOf('writer.method', writer.method, METHODS)
    if (!Number.isSafeInteger(writer.pid) || writer.pid < 1) {
      throw new RangeError(`writer.pid must be the number of a process, got ${writer.pid}`)
    }
  }
  const name = init.name ?? REGION_NAME
  const { base } = init
  if (base !== undefined && fencing <= base.version.name.fencing) {
    throw new RangeError(`fencing must be above that of base.version, got ${fencing}`)
  }
  return Object.freeze({ name, fencing, tier, writer, compression, copiedPart, mayBlock, base })
}

/** @throws {RangeError} if the compression is unknown */
export function checkCompression(compression: string): void {
  checkOneOf('compression', compression, COMPRESSIONS)
}

function checkOneOf(
  argument: string,
  value: string | undefined,
  allowed: readonly (string | undefined)[],
): void {
  if (allowed.includes(value)) return
  const names = allowed.filter((name) => name !== undefined).join(', ')
  throw new RangeError(`${argument} must be one of ${names}, got ${String(value)}`)
}
