import type { ServiceReport, ServiceState } from '@mycelium/component/core'
import type { Advised } from '@mycelium/interface/errors'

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

/** Begins the message of a VM that has no standby in sync. */
export const UNPROTECTED = 'unprotected: '

/** Returns what the verdict says of a VM. A finding names the state itself. */
export function serviceMessageOf({
  message,
  remedy,
}: Advised): Pick<ServiceReport, 'message' | 'remedy' | 'why'> {
  const why = message.startsWith(UNPROTECTED) && message.slice(UNPROTECTED.length)
  return { message, ...(remedy && { remedy }), ...(why && { why }) }
}
