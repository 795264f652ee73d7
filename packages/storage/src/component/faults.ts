/** The faults that volumes report about their own machine. */
import type { Finding } from '@mycelium/component'
import { FINDINGS, HUNG_SECONDS } from './findings.ts'

export const HUNG_MS: number = HUNG_SECONDS * 1_000
/** A fault names this many volumes, and counts the rest. */
const NAMES_MAX = 3

export type DiskTrouble = 'hung' | 'full' | 'read-only' | 'broken'

/** `refilled`: it was missing a short while ago. `last`: no other replica is in sync. */
export type ReplicaTrouble = 'missing' | 'last' | 'refilled'

/** Returns one fault for each kind of trouble, however many volumes have it. */
export function replicaFaults(
  volumes: readonly { readonly name: string; readonly trouble: ReplicaTrouble | undefined }[],
  folder: string,
): Finding[] {
  return (['last', 'missing', 'refilled'] as const).flatMap((kind) => {
    const names = volumes.filter(({ trouble }) => trouble === kind).map(({ name }) => name)
    if (names.length === 0) return []
    const more = names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : ''
    const which = names.length === 1 ? 'volume' : 'each of the volumes'
    const named = `${which} ${names.slice(0, NAMES_MAX).join(', ')}${more}`
    return FINDINGS[`replica-${kind}`]({ volumes: named, folder })
  })
}
