/**
 * Tells a guest's flushes from QEMU's own, without I/O.
 *
 * Both are the same NBD request. But QEMU drains the guest's requests to pause it, and then flushes
 * a fixed number of times. So any other number in a pause includes a flush of the guest.
 */
import type { Firmware } from '../qemu/firmware.ts'

/**
 * Returns how often QEMU flushes the disk at least, to pause a guest and save its devices. Each of
 * the two commands calls `bdrv_flush_all`, which flushes the block node of every device, and the
 * NBD driver sends each flush even without writes. With UEFI, the flash is a second device. QEMU
 * 7.2 then also flushes the node that they share, so each of its pauses counts as a guest's flush.
 */
export function flushesInPause(firmware: Firmware | undefined): number {
  return firmware === 'uefi' ? 4 : 2
}

export class GuestFlushes {
  #pause: { readonly expected: number; count: number } | undefined
  #isFound = false
  /** False once QEMU has flushed less than expected. It may then also omit a guest's flushes. */
  #isTrusted = true

  /** True if the guest may have flushed since the last {@link take}. */
  get isFound(): boolean {
    return this.#isFound || !this.#isTrusted
  }

  /** Reports a flush request, whoever made it. */
  requested(): void {
    if (this.#pause) this.#pause.count++
    else this.found()
  }

  /** Reports something that counts as a flush of the guest. */
  found(): void {
    this.#isFound = true
  }

  /** @param expected - the number of QEMU's own flushes, or 0 if it is unknown */
  beginPause(expected: number): void {
    this.endPause(false)
    this.#pause = { expected, count: 0 }
  }

  /** @param isComplete - false if QEMU may not have made all of its own flushes */
  endPause(isComplete: boolean): void {
    const { expected = 0, count = 0 } = this.#pause ?? {}
    this.#pause = undefined
    if (count > (isComplete ? expected : 0)) this.found()
    if (isComplete && count < expected) this.#isTrusted = false
  }

  /** Returns {@link isFound} for a checkpoint, and begins the next. */
  take(): boolean {
    this.endPause(false)
    const { isFound } = this
    this.#isFound = false
    return isFound
  }
}
