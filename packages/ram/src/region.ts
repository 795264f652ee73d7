import { checkReleasedOptions, checkType, warnOnce } from '@mycelium/interface/arguments'
import { loadAddon, type NativeMemory } from './addon.ts'
import { PAGE_BYTES, REGION_BYTES_MAX } from './constants.ts'
import { RamClosedError } from './errors.ts'
import type { AdoptInit, Region, RegionInit } from './region-types.ts'

/** The implementation of {@link Region}, which exposes its native object within this package. */
export class MemoryRegion implements Region {
  readonly #memory: NativeMemory
  #buffer: Uint8Array | undefined
  #isClosed = false

  constructor(memory: NativeMemory) {
    this.#memory = memory
  }

  get bytes(): number {
    return this.#memory.bytes
  }

  get fd(): number {
    return this.#native.fd
  }

  get buffer(): Uint8Array {
    this.#buffer ??= new Uint8Array(this.#native.arrayBuffer())
    return this.#buffer
  }

  get #native(): NativeMemory {
    if (this.#isClosed) throw new RamClosedError('the region is closed')
    return this.#memory
  }

  /** @internal */
  get native(): NativeMemory {
    return this.#native
  }

  /** @internal */
  get isClosed(): boolean {
    return this.#isClosed
  }

  hashPages(): Promise<Uint8Array> {
    return this.#native.hashPages()
  }

  close(): void {
    this.#isClosed = true
    this.#buffer = undefined
    this.#memory.close()
  }

  [Symbol.dispose](): void {
    this.close()
  }
}

function checkBytes(bytes: number): void {
  const { hostPageBytes } = loadAddon()
  const unit = Math.max(hostPageBytes, PAGE_BYTES)
  if (!Number.isSafeInteger(bytes) || bytes <= 0 || bytes % unit !== 0) {
    throw new RangeError(`bytes must be a positive multiple of ${unit}, got ${String(bytes)}`)
  }
  if (bytes > REGION_BYTES_MAX) {
    throw new RangeError(`bytes must be at most ${REGION_BYTES_MAX}, got ${bytes}`)
  }
}

export function makeRegion(init: RegionInit): MemoryRegion {
  checkType('init', init, 'object')
  checkReleasedOptions('createRegion', init, { bytes: 'any', name: 'string?' })
  const { bytes, name = 'mycelium-region' } = init
  checkBytes(bytes)
  return new MemoryRegion(loadAddon().createMemory(bytes, name))
}

export function mapRegion(init: AdoptInit): MemoryRegion {
  checkType('init', init, 'object')
  checkReleasedOptions('adoptRegion', init, { fd: 'number', bytes: 'any', writable: 'boolean?' })
  const { fd, bytes, writable } = init
  checkBytes(bytes)
  return new MemoryRegion(loadAddon().adoptMemory(fd, bytes, writable ?? true))
}

/**
 * Returns a region's native object.
 * @throws {TypeError} if this package did not create the region
 */
export function nativeOf(region: Region): NativeMemory {
  if (!(region instanceof MemoryRegion)) {
    throw new TypeError('region must come from createRegion or adoptRegion')
  }
  return region.native
}

/** Returns true if `close` was called. */
export function isClosed(region: Region): boolean {
  return region instanceof MemoryRegion && region.isClosed
}

/** Warns that `caller` works on a closed region. Its memory stays mapped, but out of reach. */
export function warnIfClosed(region: Region, caller: string): void {
  if (!isClosed(region)) return
  warnOnce('MYCELIUM_MISUSE', `${caller} uses a closed region: call stop() before region.close()`)
}
