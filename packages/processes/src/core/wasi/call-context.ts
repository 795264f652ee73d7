import { ERRNO, WAIT } from './abi.ts'
import type { Descriptors } from './descriptors.ts'
import type { FileSystem } from './file-system.ts'
import type { GuestMemory } from './guest-memory.ts'
import { BUSY_WAIT_NS, MISSES_MAX } from './limits.ts'
import type { HostState } from './state.ts'
import type { Streams } from './streams.ts'

/** What the calls work on. */
export interface CallContext {
  readonly state: HostState
  readonly memory: GuestMemory
  readonly files: FileSystem
  readonly streams: Streams
  readonly descriptors: Descriptors
  /** The Unix time at which the program started. */
  readonly startNs: bigint
  /** The time at which the waiting call ends by itself. Each repetition sets it again. */
  deadlineNs: bigint | undefined
}

/** Counts a non-blocking call that found nothing. Returns `EAGAIN`, or `WAIT` after too many. */
export function miss(context: CallContext): number {
  const { state } = context
  if (state.missCount < MISSES_MAX) {
    state.missCount++
    return ERRNO.again
  }
  context.deadlineNs = state.nowNs + BUSY_WAIT_NS
  return WAIT
}

/** Returns the Unix time at which a clock showed zero. The CPU clocks count from the start. */
export function originOf({ startNs }: CallContext, clock: number): bigint {
  return clock < 2 ? 0n : startNs
}
