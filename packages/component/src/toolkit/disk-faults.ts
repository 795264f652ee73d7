/** Faults of the disk that holds a node's data directory, worded the same by every component. */
import type { DiskRefusal } from '@mycelium/disk'
import { SHARED_FINDINGS } from '../core/shared/findings.ts'
import type { Fault } from '../contract/running-component.ts'

export type DiskFaultKind = DiskRefusal['kind'] | 'hung' | 'emptied'

const PREFIX = 'data-disk-'

/** Returns one of the `data-disk-` kinds of `SHARED_FINDINGS`, for the hook `faults`. */
export function diskFault(kind: DiskFaultKind): Fault {
  const { name, message, fix } = SHARED_FINDINGS[`${PREFIX}${kind}`]()
  return { name, message, fix }
}

/** Whether a fault was made by {@link diskFault}, on this node or another. */
export function isDiskFault({ name }: Pick<Fault, 'name'>): boolean {
  return name.startsWith(PREFIX)
}
