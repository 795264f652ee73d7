import { defineFindings } from '@mycelium/component'

export const FINDINGS = defineFindings({
  /** See docs/how-to/disks.md#missing-vm-disks-and-images. */
  'vm-disk-missing': {
    scope: 'machine',
    severity: 'warning',
    subject: 'vm',
    message: 'the disk of VM {vm} is missing in {folder}',
    fix: 'wait until it is copied from another host: mycelium vm show {vm}',
  },
  'disk-still-open': {
    code: 'vm-disk-missing',
    scope: 'machine',
    severity: 'warning',
    subject: 'vm',
    message: [
      'the disk of VM {vm} is missing in {folder}; the running VM still has the removed files',
      'open',
    ],
    fix: 'do not stop {vm}: {rescue}',
  },
  'disk-lost': {
    code: 'vm-disk-missing',
    scope: 'machine',
    severity: 'warning',
    subject: 'vm',
    message: [
      'the disk of VM {vm} is missing in {folder}, and no reachable host has a complete copy',
    ],
    fix: 'start a host that has one; {otherwise}',
  },
  /** It shows for five minutes. */
  'disk-repaired': {
    code: 'vm-disk-missing',
    scope: 'machine',
    severity: 'warning',
    subject: 'vm',
    message: 'the disk of VM {vm} was missing and has been copied again',
    fix: 'find out what removed {folder}',
  },
  /** See docs/how-to/disks.md#boot-from-an-older-copy. */
  'vm-copy-set-aside': {
    scope: 'machine',
    severity: 'warning',
    subject: 'folder',
    message:
      'a copy of the disk of {vm} was set aside in {folder}, and may have data that {vm} lacks',
    fix: 'save what you need from it, and then delete it: mycelium vm delete-copy {vm} --on {node}',
  },
  /** It shows until a later comparison finds nothing. See docs/how-to/disks.md#compare-vm-disks. */
  'vm-disk-differed': {
    scope: 'network',
    severity: 'warning',
    subject: 'vm',
    message: 'the last comparison of the disks of VM {vm} had to repair them: {found}',
    fix: 'check the disk of that machine (dmesg, smartctl), and then: mycelium vm scrub {vm}',
  },
  'vm-disk-damaged': {
    scope: 'network',
    severity: 'critical',
    subject: 'vm',
    message: 'the disk of VM {vm} has lost data: {found}',
    fix: 'restore a backup, or rewrite the files that fail to read; then: mycelium vm scrub {vm}',
  },
  'vm-image-missing': {
    scope: 'machine',
    severity: 'warning',
    subject: 'image',
    message: 'the image {image} of VM {vm} is missing',
    fix: 'wait until it is copied from another node',
  },
  'image-lost': {
    code: 'vm-image-missing',
    scope: 'machine',
    severity: 'warning',
    subject: 'image',
    message: 'the image {image} of VM {vm} is missing, and no reachable node has it',
    fix: 'start a node that has it, or import the same file: mycelium image import {image} FILE',
  },
  /** It shows for five minutes. */
  'image-repaired': {
    code: 'vm-image-missing',
    scope: 'machine',
    severity: 'warning',
    subject: 'image',
    message: 'the image {image} of VM {vm} was missing and has been copied again',
    fix: 'find out what removed its files',
  },
  /** See docs/reference/vms.md#failures. */
  'qemu-hung': {
    scope: 'machine',
    severity: 'warning',
    subject: 'vm',
    message: 'QEMU of VM {vm} hangs (process {pid})',
    fix: [
      'wait a few seconds: it is replaced if another host has the VM. If it stays, run kill',
      '-CONT {pid} there, or else mycelium vm stop {vm} and mycelium vm start {vm}, which loses',
      'its memory',
    ],
  },
  /** It shows for five minutes. */
  'qemu-repaired': {
    code: 'qemu-hung',
    scope: 'machine',
    severity: 'warning',
    subject: 'vm',
    message: 'QEMU of VM {vm} hung, and {outcome}',
    fix: 'check the VM with mycelium vm show {vm}, and find out what stopped its QEMU',
  },
  /** See docs/reference/vms.md#failures. */
  'lease-late': {
    scope: 'machine',
    severity: 'warning',
    subject: 'vm',
    message: '{vm} is paused, because no majority of the voters has renewed its lease',
    fix: 'bring back the other machines or the witness: it then goes on, unless it runs elsewhere',
  },
  /** See docs/reference/vms.md#hung-disks-and-overloaded-machines. */
  'standby-stalled': {
    scope: 'machine',
    severity: 'warning',
    subject: 'vm',
    message: '{node} was dropped as a standby of VM {vm}: {reason}',
    fix: 'check the disk and the load of {node}. It returns by itself once it responds promptly',
  },
  /** See docs/reference/vms.md#hung-disks-and-overloaded-machines. */
  'vm-disk-hung': {
    scope: 'machine',
    severity: 'critical',
    subject: 'vm',
    message: 'the disk of VM {vm} hangs, and the VM stays here, because {why}',
    fix: 'check the disk of this machine, its cable and its kernel log',
  },
  'vm-disk-left': {
    code: 'vm-disk-hung',
    scope: 'machine',
    severity: 'warning',
    subject: 'vm',
    message: 'the disk of VM {vm} hangs, so it was handed to a standby',
    fix: 'check the disk of this machine, its cable and its kernel log',
  },
  /** It shows for five minutes. */
  'vm-disk-hung-before': {
    code: 'vm-disk-hung',
    scope: 'machine',
    severity: 'warning',
    subject: 'vm',
    message: 'the disk of VM {vm} hung, and {outcome}',
    fix: 'check the disk of this machine, its cable and its kernel log',
  },
  /** See docs/reference/vms.md#memory. */
  'memory-short': {
    scope: 'machine',
    severity: 'warning',
    message: 'this machine is short of memory: it takes no new guests, and its guests cannot grow',
    fix: 'stop or move a project, or end other programs. mycelium capacity shows what is reserved',
  },
  'memory-awaited': {
    code: 'memory-short',
    scope: 'machine',
    severity: 'warning',
    subject: 'vm',
    message: '{vm} waits for the memory to boot',
    fix: 'stop another project or program on this machine',
  },
  'memory-exceeded': {
    scope: 'machine',
    severity: 'warning',
    subject: 'vm',
    message: '{vm} is paused, because it uses more memory than its machines could grant',
    fix: 'stop another project or program on its machines, or run mycelium stop {vm}',
  },
  'range-taken': {
    code: 'port-taken',
    scope: 'network',
    severity: 'advice',
    subject: 'vm',
    message: [
      'all ports of portRange are taken, so {vm} uses port {port} of {this node}, which a',
      'firewall may block',
    ],
    fix: 'set a wider portRange, and then restart {vm}',
  },
  /** It shows for a running project from 30 days on. */
  'old-system': {
    scope: 'network',
    severity: 'advice',
    subject: 'vm',
    message: 'the kernel and Docker Engine of {vm} are {days} days old',
    fix: 'mycelium update {vm} --only system, which restarts its services',
  },
  /** See docs/reference/vms.md#kvm-or-emulation. */
  KVM: {
    scope: 'network',
    severity: 'advice',
    message: 'VMs on {this node} are emulated, which is much slower: {reason}',
    fix: '{fix}',
  },
})
