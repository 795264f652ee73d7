import { defineFindings } from '@mycelium/component'

export const FINDINGS = defineFindings({
  'vpn-server': {
    scope: 'machine',
    severity: 'warning',
    message: 'WireGuard does not run: {why}',
    fix: 'install iproute2 and util-linux, and let the daemon create namespaces',
  },
  vpn: {
    scope: 'network',
    severity: 'warning',
    // It outlasts a takeover.
    delayMs: 15_000,
    message: 'the VPN does not work: {why}',
    fix: 'see mycelium vpn list',
  },
})
