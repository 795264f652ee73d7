import { constants, zstdCompressSync, zstdDecompressSync } from 'node:zlib'
import { createRegion, type Region } from '@mycelium/ram'
import { pathOf } from '../core/qemu/qemu-descriptors.ts'
import { QemuStartError, StateError } from '../errors.ts'
import { prebuiltLibrary } from '../prebuilds.ts'

/** Larger chunks need fewer calls, and smaller ones send less for a blinking cursor. */
const CHUNK_BYTES = 65_536
/** The size of the origin of the guest's clock, which `running_clock.c` keeps in this memory. */
const ORIGIN_BYTES = 8
const FASTEST = { params: { [constants.ZSTD_c_compressionLevel]: 1 } }

const library = prebuiltLibrary('device_memory')

interface Chunk {
  /** The memory that QEMU uses. */
  readonly live: Uint8Array
  /** Its content at the last capture. */
  readonly copy: Buffer
  /** The compressed copy, once it was asked for. */
  packed?: Uint8Array | undefined
}

/**
 * The memory of a machine's devices, such as video memory. QEMU keeps it outside guest RAM and
 * leaves it out of the device state, so `native/src/devices` makes QEMU share it with this process.
 * It is small, so changes are found by comparison.
 */
export class DeviceMemory implements Disposable {
  readonly #sizes: readonly number[]
  readonly #region: Region
  readonly #chunks: Chunk[] = []
  /** How often QEMU has mapped each block. */
  readonly #mappings: Uint8Array
  readonly #originAt: number

  /** @param sizes - the sizes of the blocks, which must differ */
  constructor(sizes: readonly number[]) {
    const total = sizes.reduce((sum, size) => sum + size, 0)
    this.#originAt = total + sizes.length
    const bytes = Math.ceil((this.#originAt + ORIGIN_BYTES) / CHUNK_BYTES) * CHUNK_BYTES
    this.#sizes = sizes
    this.#region = createRegion({ bytes, name: 'mycelium-devices' })
    const [memory, copy] = [this.#region.buffer.subarray(0, total), Buffer.alloc(total)]
    this.#mappings = this.#region.buffer.subarray(total, total + sizes.length)
    for (let at = 0; at < total; at += CHUNK_BYTES) {
      const end = at + CHUNK_BYTES
      this.#chunks.push({ live: memory.subarray(at, end), copy: copy.subarray(at, end) })
    }
    const origin = this.#region.buffer.subarray(this.#originAt, this.#originAt + ORIGIN_BYTES)
    this.#chunks.push({ live: origin, copy: Buffer.alloc(ORIGIN_BYTES) })
  }

  /** The descriptors that QEMU must inherit, in this order. */
  get descriptors(): readonly number[] {
    return [library(), this.#region.fd]
  }

  /** Extends QEMU's environment, if its numbers for {@link descriptors} begin with `first`. */
  environment(first: number, { LD_PRELOAD: others }: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
    return {
      LD_PRELOAD: [...(others ? [others] : []), pathOf(first)].join(':'),
      MYCELIUM_DEVICE_MEMORY: [first + 1, ...this.#sizes].join(' '),
      MYCELIUM_CLOCK_ORIGIN: `${first + 1} ${this.#originAt}`,
    }
  }

  /** @throws {QemuStartError} the QEMU that has started does not use this memory as expected */
  checkMapped(): void {
    if (this.#mappings.every((count) => count === 1)) return
    const reason = 'it does not share the memory of its devices, so that cannot be replicated'
    throw new QemuStartError({ reason, output: '' })
  }

  /** Copies what has changed. The guest must be paused. */
  capture(): void {
    for (const chunk of this.#chunks) {
      if (chunk.copy.equals(chunk.live)) continue
      chunk.copy.set(chunk.live)
      chunk.packed = undefined
    }
  }

  /** Returns the last capture as compressed chunks. An unchanged one stays the same array. */
  pack(): readonly Uint8Array[] {
    return this.#chunks.map((chunk) => (chunk.packed ??= zstdCompressSync(chunk.copy, FASTEST)))
  }

  /** Fills the memory with the result of {@link pack}. The guest must not have run yet. */
  restore(memory: readonly Uint8Array[]): void {
    for (const [at, chunk] of this.#chunks.entries()) {
      const packed = memory[at]
      const bytes = packed && zstdDecompressSync(packed, { maxOutputLength: CHUNK_BYTES })
      if (bytes?.length !== chunk.live.length)
        throw new StateError('device memory has another size')
      chunk.live.set(bytes)
      chunk.copy.set(bytes)
      chunk.packed = packed
    }
  }

  /** Idempotent. */
  [Symbol.dispose](): void {
    this.#region.close()
  }
}
