/** The faults that volumes report about their own machine. */
import type { Finding } from '@mycelium/component'
import { FINDINGS, HUNG_SECONDS } from '../findings.ts'
import { guestNameOf } from '../definitions/guest-name.ts'

export const HUNG_MS: number = HUNG_SECONDS * 1_000
/** A fault names this many volumes, and counts the rest. */
const NAMES_MAX = 3

export type DiskTrouble = 'hung' | 'full' | 'read-only' | 'broken'

/** `refilled`: it was missing a short while ago. `last`: no other replica is in sync. */
export type ReplicaTrouble = 'missing' | 'last' | 'refilled'

interface Troubled {
  readonly name: string
  readonly belongsTo?: string | undefined
  readonly trouble: ReplicaTrouble | undefined
}

/** Returns one fault for each kind of trouble, however many volumes have it. */
export function replicaFaults(volumes: readonly Troubled[], folder: string): Finding[] {
  return (['last', 'missing', 'refilled'] as const).flatMap((kind) => {
    const affected = volumes.filter(({ trouble }) => trouble === kind)
    if (affected.length === 0) return []
    return FINDINGS[`replica-${kind}`]({ volumes: namesOf(affected), folder })
  })
}

/** Names the volume of a guest by that guest, because its own name is internal. */
function namesOf(volumes: readonly Troubled[]): string {
  const names = volumes.map((one) => guestNameOf(one) ?? one.name)
  const hasGuest = volumes.some(({ belongsTo }) => belongsTo !== undefined)
  const [one, each] = hasGuest ? ['the disk of', 'the disks of'] : ['volume', 'the volumes']
  const more = names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : ''
  const which = names.length === 1 ? one : `each of ${each}`
  return `${which} ${names.slice(0, NAMES_MAX).join(', ')}${more}`
}
