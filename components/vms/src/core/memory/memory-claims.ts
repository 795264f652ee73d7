/** What a guest's active host asks of the machines that host the guest, and what they answer. */
import type { NodeId } from '@mycelium/interface'

/** Grants and needs are multiples of this, so that small changes cause no message. */
export const STEP_MEBIBYTES = 32

export interface MemoryClaim {
  /** The fencing epoch of the active host. With `serial` it orders the claims of one guest. */
  readonly epoch: string
  readonly serial: number
  /**
   * The most that the guest can use until the answer, also if it resumes from its last checkpoint.
   * It is 0 before a boot. It is absent after a takeover, when only the machines know it.
   */
  readonly heldMebibytes?: number | undefined
  /** The machines that have granted that. A daemon that has restarted believes it. */
  readonly holders: readonly NodeId[]
  /** The recent peak of what it cannot reclaim, with a margin. It is absent while not known. */
  readonly neededMebibytes?: number | undefined
  /** What it should have for a burst. It is 0 while the guest is idle. */
  readonly wantedMebibytes: number
}

export interface MemoryGrant {
  /** What the machine keeps for the guest, at least until its next claim. */
  readonly grantedMebibytes: number
  /** What the guest should have. It must give back the rest, and may get the difference later. */
  readonly shareMebibytes: number
  /** Its part of the machine's buffer for pages in transit. */
  readonly burstMebibytes: number
  /** What a guest that boots after a failure has needed before it, and so is likely to again. */
  readonly formerMebibytes?: number | undefined
}

export const stepUp = (mebibytes: number): number =>
  Math.ceil(mebibytes / STEP_MEBIBYTES) * STEP_MEBIBYTES
export const stepDown = (mebibytes: number): number =>
  Math.floor(mebibytes / STEP_MEBIBYTES) * STEP_MEBIBYTES
