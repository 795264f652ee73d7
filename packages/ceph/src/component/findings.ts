import { defineFindings } from '@mycelium/component'

export const FINDINGS = defineFindings({
  /** The node has the key of the Ceph cluster, but cannot write to it. */
  ceph: {
    scope: 'machine',
    severity: 'warning',
    message: '{why}',
    headline: 'it cannot use Ceph',
    fix: 'see mycelium ceph show',
  },
})
