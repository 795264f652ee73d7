import { defineFindings } from '@mycelium/component'

/** A disk that takes this long for one small read or write counts as hung. */
export const HUNG_SECONDS = 10

export const FINDINGS = defineFindings({
  'volumes-disk-hung': {
    scope: 'machine',
    severity: 'warning',
    message: `the disk for volumes ({folder}) has not answered for ${HUNG_SECONDS} s`,
    fix: 'check that disk and the kernel log',
  },
  'volumes-disk-full': {
    scope: 'machine',
    severity: 'warning',
    message: 'the disk for volumes ({folder}) is full',
    fix: 'discard data in a volume (fstrim), delete a volume, or enlarge the disk',
  },
  'volumes-disk-read-only': {
    scope: 'machine',
    severity: 'warning',
    message: 'the disk for volumes ({folder}) is read-only',
    fix: 'check the kernel log, repair the disk, and mount it writable',
  },
  'volumes-disk-broken': {
    scope: 'machine',
    severity: 'warning',
    message: 'the disk for volumes ({folder}) gives I/O errors',
    fix: 'check the kernel log, and replace the disk',
  },
  'volumes-stopped': {
    scope: 'machine',
    severity: 'warning',
    message: 'volumes cannot start, so no replica here can be used: {error}',
    fix: 'correct that; the node tries again by itself',
  },
  /** Its header is damaged. */
  'replica-unreadable': {
    scope: 'machine',
    severity: 'warning',
    message: 'a replica cannot be read: {error}',
    fix: 'check the disk; if another replica is in sync, remove {path} and it is copied again',
  },
  'replica-set-aside': {
    scope: 'machine',
    severity: 'warning',
    message: 'a replica of volume {volume} was set aside, and may have data that the volume lacks',
    fix: 'copy what you need from the raw disk image {path}/image, then delete that directory',
  },
  'replica-last': {
    code: 'replica-missing',
    scope: 'machine',
    severity: 'warning',
    message: 'the replica of {volumes} is missing, and no other replica in sync is reachable',
    fix: 'mount the disk that has it at {folder}, or see mycelium volume show VOLUME',
  },
  'replica-missing': {
    scope: 'machine',
    severity: 'warning',
    message: 'the replica of {volumes} is missing',
    fix: [
      'check that the disk for {folder} is mounted and sound; the replica is copied again by',
      'itself',
    ],
  },
  'replica-refilled': {
    code: 'replica-missing',
    scope: 'machine',
    severity: 'warning',
    message: 'the replica of {volumes} was missing and has been copied again',
    fix: 'check that the disk for {folder} is mounted and sound',
  },
})
