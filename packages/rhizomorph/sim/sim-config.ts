/** The limits and timings of the session simulation. */
import type { BulkPriority } from '@mycelium/interface'

export const PRIORITIES: readonly BulkPriority[] = ['control', 'bulk']
export const MESSAGES_PER_CLASS = 30
export const LIMITS = { bufferBytesMax: 4_000, messageBytesMax: 1_500 }
export const TIMES = {
  keepAliveMs: 100,
  connectMs: 200,
  backoffMs: 5,
  backoffMsMax: 80,
  retryMs: 150,
  fragmentBytes: 64,
}
export const PATHS_MAX = 4
export const FAULTS_END_MS = 3_000
/** The longest freeze of a stream. A freeze runs its course even after the faults end. */
export const FREEZE_MS_MAX = 1_000
/** By this time every broken link has been dropped, and the others must stay up. */
export const HEALED_MS: number = FAULTS_END_MS + 5_000
/** Sending ends at this time, so that many transfers finish while faults still occur. */
export const SENDING_END_MS = 2_000
