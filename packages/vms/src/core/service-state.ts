import type { ServiceState } from '@mycelium/component/core'

/** The fields of a VM's status from which its state as a service follows. */
export interface VmProtection {
  readonly state: 'starting' | 'running' | 'stopped' | 'lost'
  /** The desired number of standbys. */
  readonly backups: number
  readonly protectedBy: readonly string[]
  /** What it does without a standby. With `hold`, it sends nothing. */
  readonly unprotected: string
}

/** Returns the state of a VM for the verdict on the network. */
export function serviceStateOf({
  state,
  backups,
  protectedBy,
  unprotected,
}: VmProtection): ServiceState {
  if (state === 'lost') return 'down'
  if (state !== 'running' || protectedBy.length >= backups) return state
  return unprotected === 'hold' && protectedBy.length === 0 ? 'down' : 'unprotected'
}
