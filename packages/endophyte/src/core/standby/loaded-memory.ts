/**
 * Compares a standby's memory after QEMU has loaded the device state with the last checkpoint.
 *
 * Loading must change nothing, with one exception. On x86 it restores MSR_KVM_WALL_CLOCK, and KVM
 * then writes the time of the guest's boot to the 12 bytes that the register points to
 * (Documentation/virt/kvm/x86/msr.rst in Linux).
 */

const PAGE_BYTES = 4_096
const HASH_BYTES = 8
/** struct pvclock_wall_clock has three 32-bit fields: version, seconds and nanoseconds. */
const CLOCK_BYTES = 12
const NANOSECONDS_PER_SECOND = 1_000_000_000
/** A q35 machine with RAM above 4 GiB has the first 2 GiB of it at address 0. */
const HIGH_RAM = { address: 2 ** 32, offset: 2 ** 31 } as const

/** A location that may hold KVM's wall clock. */
export interface ClockCandidate {
  /** Its offset in the memory. */
  readonly offset: number
  /** A copy of the one or two pages that contain it, taken before the state is loaded. */
  readonly pages: Uint8Array
}

export interface CheckpointMemory {
  readonly memory: Uint8Array
  /** The hash of each page at the checkpoint; 0 for a page of zeroes. */
  readonly hashes: Uint8Array
}

/**
 * Finds where the wall clock may be, before the state is loaded. The state does not describe its
 * layout, so every 64-bit value that points to something like a wall clock is a candidate.
 */
export function findClockCandidates(
  state: Uint8Array,
  { memory, hashes }: CheckpointMemory,
): readonly ClockCandidate[] {
  const [values, hashView] = [viewOf(state), viewOf(hashes)]
  const offsets = new Set<number>()
  for (let at = 0; at + 8 <= state.length; at++) {
    const address = values.getUint32(at) * 2 ** 32 + values.getUint32(at + 4)
    const offset =
      address < HIGH_RAM.address ? address : address - HIGH_RAM.address + HIGH_RAM.offset
    if (offset > 0 && offset % 4 === 0 && offset + CLOCK_BYTES <= memory.length) offsets.add(offset)
  }
  // Reading a page of zeroes could allocate it.
  const isInUse = (offset: number): boolean =>
    hashView.getBigUint64(pageOf(offset) * HASH_BYTES) !== 0n
  return [...offsets]
    .filter((offset) => isInUse(offset) && clockVersion(memory, offset) > 0)
    .map((offset) => {
      const end = (pageOf(offset + CLOCK_BYTES - 1) + 1) * PAGE_BYTES
      return { offset, pages: Uint8Array.from(memory.subarray(pageOf(offset) * PAGE_BYTES, end)) }
    })
}

/**
 * Counts the pages that differ from the checkpoint, except where KVM has updated its wall clock.
 *
 * @param loadedHashes - the hash of each page now
 */
export function countChangedPages(
  { memory, hashes }: CheckpointMemory,
  loadedHashes: Uint8Array,
  candidates: readonly ClockCandidate[],
): number {
  const clock = candidates.find((candidate) => isClockUpdate(memory, candidate))
  const isExcused = (page: number): boolean =>
    clock !== undefined &&
    page >= pageOf(clock.offset) &&
    page <= pageOf(clock.offset + CLOCK_BYTES - 1)
  const [before, after] = [viewOf(hashes), viewOf(loadedHashes)]
  let count = 0
  for (let at = 0; at < loadedHashes.length; at += HASH_BYTES) {
    if (before.getBigUint64(at) !== after.getBigUint64(at) && !isExcused(at / HASH_BYTES)) count++
  }
  return count
}

/** True if the clock's version has grown, and nothing else in its pages has changed. */
function isClockUpdate(memory: Uint8Array, { offset, pages }: ClockCandidate): boolean {
  const within = offset % PAGE_BYTES
  const isClock = (at: number): boolean => at >= within && at < within + CLOCK_BYTES
  return (
    clockVersion(memory, offset) > clockVersion(pages, within) &&
    pages.every((byte, at) => isClock(at) || byte === memory[offset - within + at])
  )
}

/** Returns 0 for bytes that are no complete wall clock. KVM leaves its version even. */
function clockVersion(bytes: Uint8Array, offset: number): number {
  const view = viewOf(bytes)
  const version = view.getUint32(offset, true)
  const isClock = version % 2 === 0 && view.getUint32(offset + 8, true) < NANOSECONDS_PER_SECOND
  return isClock ? version : 0
}

function pageOf(offset: number): number {
  return Math.floor(offset / PAGE_BYTES)
}

function viewOf({ buffer, byteOffset, byteLength }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, byteLength)
}
