/** Faults of the disk that holds a node's data directory, worded the same by every component. */
import type { DiskRefusal } from '@mycelium/disk'
import { OF_DISKS } from './remedy.ts'
import type { Fault } from './running-component.ts'

export type DiskFaultKind = DiskRefusal['kind'] | 'hung' | 'emptied'

const PREFIX = 'data-disk-'

const WORDS: Readonly<Record<DiskFaultKind, readonly [message: string, fix: string]>> = {
  full: ['the disk of the data directory is full', OF_DISKS.full],
  'read-only': ['the disk of the data directory is read-only', OF_DISKS['read-only']],
  broken: ['the disk of the data directory reports errors', OF_DISKS.broken],
  hung: [
    'the disk of the data directory does not respond',
    'check that disk and its cable (dmesg tells what fails), or stop that machine',
  ],
  emptied: [
    'the data directory has lost its files',
    'if its disk was unmounted, mount it and restart that node; if the files are gone, revoke ' +
      'that node and let the machine join again',
  ],
}

export function diskFault(kind: DiskFaultKind): Fault {
  const [message, fix] = WORDS[kind]
  return { name: PREFIX + kind, message, fix }
}

/** Whether a fault was made by {@link diskFault}, on this node or another. */
export function isDiskFault({ name }: Pick<Fault, 'name'>): boolean {
  return name.startsWith(PREFIX)
}
