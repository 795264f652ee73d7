import { defineFindings } from '@mycelium/component'
import { NEW_REPOSITORY_FIX } from './secret.ts'

export const FINDINGS = defineFindings({
  'backup-exposed': {
    scope: 'network',
    severity: 'critical',
    message: 'nothing is backed up, because a compromised node could read the backups',
    fix: NEW_REPOSITORY_FIX,
  },
  'backup-failed': {
    scope: 'network',
    severity: 'warning',
    subject: 'what',
    message: '{what} was not backed up: {error}',
    fix: 'mycelium backup run {disk}',
  },
  /** What is new waits for the next nightly run. */
  'backup-none': {
    scope: 'network',
    severity: 'advice',
    subject: 'what',
    message: '{what} has no backup yet',
    fix: 'mycelium backup run {disk}',
  },
  /** The backup is over 30 hours old. */
  'backup-late': {
    scope: 'network',
    severity: 'warning',
    subject: 'what',
    message: '{what} was last backed up {hours} hours ago',
    fix: 'mycelium backup run {disk}',
  },
  'backup-test-failed': {
    scope: 'network',
    severity: 'warning',
    subject: 'what',
    message: '{what} failed its restore test: {error}',
    fix: 'mycelium backup test {disk}',
  },
  'test-skipped': {
    code: 'backup-untested',
    scope: 'network',
    severity: 'warning',
    subject: 'what',
    message: '{what} has an untested backup: {error}',
    fix: 'mycelium backup test {disk}',
  },
  /** The test is over 2 days overdue. */
  'test-late': {
    code: 'backup-untested',
    scope: 'network',
    severity: 'warning',
    subject: 'what',
    message: '{what} was last restored for a test {days} days ago',
    fix: 'mycelium backup test {disk}',
  },
  /** It shows 2 days after the first interval of tests. */
  'never-tested': {
    code: 'backup-untested',
    scope: 'network',
    severity: 'warning',
    subject: 'what',
    message: '{what} was never restored for a test',
    fix: 'mycelium backup test {disk}',
  },
  /** The store at another network is at least 80 % full. */
  'backup-space': {
    scope: 'network',
    severity: 'warning',
    message: 'the backups take {used} of the {size} that their host allows',
    fix: 'ask the host for more space, or to allow deletion and then run mycelium backup prune',
  },
  /** One full node reports it. No backup expires meanwhile. */
  'backup-damaged': {
    scope: 'machine',
    severity: 'warning',
    message: 'the backups are damaged: {damage}',
    fix: 'mycelium backup check --repair',
  },
  /** A full node refuses the directory. It looks again every five minutes. */
  'backup-directory': {
    scope: 'machine',
    severity: 'warning',
    message: 'it cannot take over the backups: {why}',
    fix: 'on that machine, mount the directory, or add it to allowedDirectories',
  },
  /** The node that makes the backups looks for their directory each minute. */
  'backup-unmounted': {
    scope: 'machine',
    severity: 'warning',
    message: 'it cannot make backups, because their repository is missing in {folder}',
    fix: [
      'on that machine, mount the disk or the share of {folder} again; if the repository is lost:',
      'mycelium backup off, and then mycelium backup to URL',
    ],
  },
  'backup-cut-off': {
    scope: 'machine',
    severity: 'warning',
    message: 'it cannot make backups, because the bridge or the import of {url} has been removed',
    fix: 'set it up again, or choose another target: mycelium backup to URL',
  },
  'backup-maintenance': {
    scope: 'network',
    severity: 'warning',
    message: 'old backups were not checked and deleted: {error}',
    fix: 'remove the cause, and then run mycelium backup run',
  },
  'backup-paused': {
    scope: 'network',
    severity: 'warning',
    message: 'nothing is backed up, because backups are paused',
    fix: 'mycelium backup resume',
  },
  'paused-after-recovery': {
    code: 'backup-paused',
    scope: 'network',
    severity: 'warning',
    message: 'the recovery is complete, but nothing is backed up, because backups are paused',
    fix: 'mycelium backup resume',
  },
  'backup-recovering': {
    scope: 'network',
    severity: 'warning',
    subject: 'disk',
    message: '{disk} is not recovered yet',
    fix: 'wait; mycelium backup shows the progress',
  },
  /** A recovery proposes it after the last restore, and again until it is decided or rejected. */
  'policy-lost': {
    scope: 'network',
    severity: 'advice',
    subject: 'name',
    message: 'the policy {name} is not recovered yet',
    fix: 'mycelium propose policy {name} {value}',
  },
  'quorum-lost': {
    code: 'policy-lost',
    scope: 'network',
    severity: 'advice',
    message: 'one full node decides on membership, because the policy quorum is not recovered yet',
    fix: 'add full nodes until there are {count}: mycelium code create',
  },
  'recovery-stuck': {
    code: 'backup-recovering',
    scope: 'network',
    severity: 'warning',
    subject: 'disk',
    message: '{disk} is not recovered yet: {problem}',
    fix: 'remove the cause, or restore it yourself and run mycelium backup resume',
  },
})
