import type { Finding } from '@mycelium/component'
import type { Clock, MonotonicMs } from '@mycelium/interface'
import type { VmDefinition } from '../definition.ts'
import { FINDINGS } from '../findings.ts'
import type { ImageRef } from '../images/image-manager.ts'
import { imagesOf } from '../images/boot-files.ts'
import { RecentFault } from './recent-fault.ts'

/** The delay before a failed fetch of an image is retried. */
const RETRY_MS = 10_000
/** How long a new VM may stay stopped after its volume is written. */
const FIRST_START_MS = 3_000

export interface ImageCheckDeps {
  readonly clock: Clock
  /** Whether all files of the image are on this node. Never rejects. */
  readonly hasImage: (image: ImageRef) => Promise<boolean>
  /** Fetches the image from another node. Rejects if no node sends it. */
  readonly fetchImage: (image: ImageRef) => Promise<unknown>
}

/** Checks that this node has the images of one VM, and fetches them again. */
export class ImageCheck {
  readonly #deps: ImageCheckDeps
  readonly #fault: RecentFault
  /** The digest of the image that this node should have. */
  #expected: string | undefined
  /** The digest of the image that has been seen here, so that its absence is a fault. */
  #seen: string | undefined
  #fetchAt: MonotonicMs = -Infinity
  #hasFetchFailed = false
  /** Since when the VM has been stopped with a written volume. */
  #idleSince: MonotonicMs = Infinity
  isLacking = false

  /** @param expected - the image, if this node was a host of the VM before its daemon started */
  constructor(deps: ImageCheckDeps, expected: ImageRef | undefined) {
    this.#deps = deps
    this.#expected = expected?.digest
    this.#fault = new RecentFault(deps.clock)
  }

  get faults(): readonly Finding[] {
    return this.#fault.shown
  }

  async check(vm: VmDefinition): Promise<void> {
    const { name, image, isStopped, volume } = vm
    const now = this.#deps.clock.now()
    const isIdle = isStopped && volume?.stage === 'written'
    this.#idleSince = isIdle ? Math.min(this.#idleSince, now) : Infinity
    const missing = await this.#firstMissing(vm)
    const values = { image: (missing ?? image).name, vm: name }
    if (missing === undefined) {
      this.#expected = this.#seen = image.digest
      this.isLacking = false
      this.#hasFetchFailed = false
      return this.#fault.repaired(FINDINGS['image-repaired'](values))
    }
    const isExpected = this.#expected === image.digest
    // A host process fetches it by itself. A VM on a volume is stopped while it is created.
    const staysStopped = volume ? now >= this.#idleSince + FIRST_START_MS : isStopped
    this.isLacking = isExpected || staysStopped
    if (this.isLacking) this.#fetch(missing)
    // A new host that has restarted during its first copy has lost nothing.
    if (!isExpected || (this.#seen !== image.digest && !this.#hasFetchFailed)) return
    this.#fault.report(FINDINGS[this.#hasFetchFailed ? 'image-lost' : 'vm-image-missing'](values))
  }

  async #firstMissing(vm: VmDefinition): Promise<ImageRef | undefined> {
    for (const image of imagesOf(vm)) if (!(await this.#deps.hasImage(image))) return image
    return undefined
  }

  #fetch(image: ImageRef): void {
    const { clock, fetchImage } = this.#deps
    if (clock.now() < this.#fetchAt) return
    this.#fetchAt = Infinity
    fetchImage(image).then(
      () => (this.#fetchAt = -Infinity),
      () => {
        this.#hasFetchFailed = true
        this.#fetchAt = clock.now() + RETRY_MS
      },
    )
  }
}
