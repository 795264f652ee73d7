/** The faults that volumes report about their own machine. */
import type { Fault } from '@mycelium/component'

/** A disk that takes this long for one small read or write counts as hung. */
export const HUNG_MS = 10_000
/** A fault names this many volumes, and counts the rest. */
const NAMES_MAX = 3

export type DiskTrouble = 'hung' | 'full' | 'read-only' | 'broken'

/** `refilled`: it was missing a short while ago. `last`: no other replica is in sync. */
export type ReplicaTrouble = 'missing' | 'last' | 'refilled'

const DISK_WORDS: Readonly<Record<DiskTrouble, readonly [is: string, fix: string]>> = {
  hung: [`has not answered for ${HUNG_MS / 1_000} s`, 'check that disk and the kernel log'],
  full: ['is full', 'discard data in a volume (fstrim), delete a volume, or enlarge the disk'],
  'read-only': ['is read-only', 'check the kernel log, repair the disk, and mount it writable'],
  broken: ['gives I/O errors', 'check the kernel log, and replace the disk'],
}

export function diskFault(trouble: DiskTrouble, folder: string): Fault {
  const [is, fix] = DISK_WORDS[trouble]
  return { name: `volumes-disk-${trouble}`, message: `the disk for volumes (${folder}) ${is}`, fix }
}

export const startFault = (why: string): Fault => ({
  name: 'volumes-stopped',
  message: `volumes cannot start, so no replica here can be used: ${why}`,
  fix: 'correct that; the node tries again by itself',
})

export const unreadableFault = (path: string, why: string): Fault => ({
  name: 'replica-unreadable',
  message: `a replica cannot be read: ${why}`,
  fix: `check the disk; if another replica is in sync, remove ${path} and it is copied again`,
})

/** Returns one fault for each kind of trouble, however many volumes have it. */
export function replicaFaults(
  volumes: readonly { readonly name: string; readonly trouble: ReplicaTrouble | undefined }[],
  folder: string,
): Fault[] {
  const check = `check that the disk for ${folder} is mounted and sound`
  const words: Record<ReplicaTrouble, readonly [is: string, fix: string]> = {
    last: [
      'is missing, and no other replica in sync is reachable',
      `mount the disk that has it at ${folder}, or see mycelium volume show`,
    ],
    missing: ['is missing', `${check}; the replica is copied again by itself`],
    refilled: ['was missing and has been copied again', check],
  }
  return Object.entries(words).flatMap(([kind, [is, fix]]) => {
    const names = volumes.filter(({ trouble }) => trouble === kind).map(({ name }) => name)
    if (names.length === 0) return []
    const more = names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : ''
    const which = names.length === 1 ? 'volume' : 'each of the volumes'
    const message = `the replica of ${which} ${names.slice(0, NAMES_MAX).join(', ')}${more} ${is}`
    return { name: 'replica-missing', message, fix }
  })
}
