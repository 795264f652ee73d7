import { defineFindings } from '@mycelium/component'

/** The library words these, because it also reports them without a node. */
export const FINDINGS = defineFindings({
  /**
   * A firewall drops the packets of pods. See docs/how-to/kubernetes.md#firewalls-and-forwarding.
   */
  'pods-firewall': {
    scope: 'machine',
    severity: 'warning',
    message: '{message}',
    fix: '{fix}',
  },
  /**
   * Clients of a UDP `hostPort` may not reach its new pod. The kernel needs `CONFIG_NF_CT_NETLINK`.
   */
  'pods-udp-flows': {
    scope: 'machine',
    severity: 'warning',
    message: '{message}',
    fix: '{fix}',
  },
})
