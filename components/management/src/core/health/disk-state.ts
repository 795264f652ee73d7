/** What a check of a disk has found. `undefined` means that it works and has room. */
export type DiskCheck<Fault> = Fault | 'full' | 'nearly-full' | undefined

/** After this many checks with little room, a disk no longer counts as full: about ten minutes. */
export const FULL_CHECKS_MAX = 200

/**
 * The state of a disk, from its checks. A standby that fills its disk gives up its copy and begins
 * another, which frees some space for a moment. So a full disk stays full until it has room.
 */
export class DiskState<Fault extends string> {
  #found: DiskCheck<Fault>
  #checksSinceFull = Infinity

  get current(): DiskCheck<Fault> {
    const isStillFull = this.#found === 'nearly-full' && this.#checksSinceFull <= FULL_CHECKS_MAX
    return isStillFull ? 'full' : this.#found
  }

  checked(found: DiskCheck<Fault>): void {
    this.#found = found
    if (found === 'nearly-full') this.#checksSinceFull++
    else this.#checksSinceFull = found === 'full' ? 0 : Infinity
  }
}
