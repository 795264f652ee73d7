import { createRegion, PAGE_BYTES, type Region } from '@mycelium/ram'
import { DESCRIPTOR, pathOf } from '../core/qemu/qemu-descriptors.ts'
import { QemuStartError } from '../errors.ts'
import { prebuiltLibrary } from '../prebuilds.ts'

/** The largest page size of any supported machine. Untouched parts of the log take no memory. */
const STEP_BYTES = 65_536

const library = prebuiltLibrary('hole_log')

/**
 * The log of the holes that QEMU punches into the RAM for a guest's balloon. No tracker of writes
 * sees them, so `native/src/holes` makes QEMU log them, and the primary reads the log.
 */
export class HoleLog implements Disposable {
  /** It has a bit for each page, and its last byte says that QEMU has the library. */
  readonly #region: Region

  constructor(memoryBytes: number) {
    const steps = Math.ceil(memoryBytes / PAGE_BYTES / 8 / STEP_BYTES) + 1
    this.#region = createRegion({ bytes: steps * STEP_BYTES, name: 'mycelium-holes' })
  }

  get fd(): number {
    return this.#region.fd
  }

  /** The descriptors that QEMU must inherit, in this order. */
  get descriptors(): readonly number[] {
    return [library(), this.fd]
  }

  /** Extends QEMU's environment, if its numbers for {@link descriptors} begin with `first`. */
  environment(first: number, { LD_PRELOAD: others }: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
    return {
      LD_PRELOAD: [...(others ? [others] : []), pathOf(first)].join(':'),
      MYCELIUM_HOLE_LOG: `${DESCRIPTOR.memory} ${first + 1}`,
    }
  }

  /** @throws {QemuStartError} the QEMU that has started would punch holes without logging them */
  checkLoaded(): void {
    if (this.#region.buffer.at(-1) === 1) return
    const reason = 'it does not load hole_log.so, which a guest with a balloon needs'
    throw new QemuStartError({ reason, output: '' })
  }

  /** Idempotent. */
  [Symbol.dispose](): void {
    this.#region.close()
  }
}
