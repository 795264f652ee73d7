import { OF_DISKS } from '../../constants.ts'
import { defineFindings } from '../findings.ts'

/** The kinds that several components report. */
export const SHARED_FINDINGS = defineFindings({
  /**
   * Less than 1 MiB or no inode is free. The node stays ready, within the limits that
   * docs/how-to/disks.md describes.
   */
  'data-disk-full': {
    scope: 'machine',
    severity: 'warning',
    message: 'the disk of the data directory is full',
    fix: OF_DISKS.full,
  },
  'data-disk-read-only': {
    scope: 'machine',
    severity: 'warning',
    message: 'the disk of the data directory is read-only',
    fix: OF_DISKS['read-only'],
  },
  'data-disk-broken': {
    scope: 'machine',
    severity: 'warning',
    message: 'the disk of the data directory reports errors',
    fix: OF_DISKS.broken,
  },
  /** A log write has been pending for 5 s, or a check for 10 s. */
  'data-disk-hung': {
    scope: 'machine',
    severity: 'warning',
    message: 'the disk of the data directory does not respond',
    fix: 'check that disk and its cable (dmesg tells what fails), or stop that machine',
  },
  'data-disk-emptied': {
    scope: 'machine',
    severity: 'warning',
    message: 'the data directory has lost its files',
    fix: [
      'if its disk was unmounted, mount it and restart that node; if the files are gone, revoke',
      'that node and let the machine join again',
    ],
  },
  /** Nothing is broken without a firewall. With one, the failing connections are a fault. */
  'port-taken': {
    scope: 'network',
    severity: 'advice',
    subject: 'setting',
    message: [
      '{setting} {wanted} is taken, so {this node} uses port {port}, which a firewall may block',
    ],
    fix: 'set another {setting}, or end what uses it and restart the node',
  },
  /** A daemon's or host process's connections to a member keep failing. */
  'connection-fails': {
    scope: 'machine',
    severity: 'warning',
    subject: 'node',
    message: '{what} cannot connect to {node} at {addresses}',
    fix: 'open TCP port {port} in the firewall of {node}; mycelium doctor tests all ports',
  },
  /** The fast path of volumes, or the links to a light or client node, keep failing. */
  'optional-connection-fails': {
    code: 'connection-fails',
    scope: 'network',
    severity: 'advice',
    subject: 'subject',
    message: '{what} cannot connect to {node} at {addresses}',
    fix: 'open TCP port {port} in the firewall of {node}; mycelium doctor tests all ports',
  },
  'unknown-label': {
    code: 'placement',
    scope: 'network',
    severity: 'warning',
    message: '{what} has --{rule} {label}, but no machine has that label',
    fix: 'mycelium node set NODE --label {label}, or change the rule',
  },
  /** Something breaks its `--require`. */
  misplaced: {
    code: 'placement',
    scope: 'network',
    severity: 'warning',
    message: '{what} is on {node}, but {unmet}',
    fix: 'mycelium rebalance',
  },
})
