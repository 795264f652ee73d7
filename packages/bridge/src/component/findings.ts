import { defineFindings } from '@mycelium/component'

export const FINDINGS = defineFindings({
  /** The delay outlasts a takeover. */
  bridge: {
    scope: 'network',
    severity: 'warning',
    subject: 'bridge',
    delayMs: 20_000,
    message: 'the bridge {bridge} is down: {why}',
    fix: 'see mycelium bridge list',
  },
  /** Only the node that runs the bridge reports it. */
  'bridge-store': {
    scope: 'network',
    severity: 'warning',
    message: 'the store {store} takes no backups of {bridge}: {why}',
    fix: 'see mycelium bridge backups',
  },
  'bridge-port': {
    scope: 'machine',
    severity: 'warning',
    subject: 'what',
    message: 'this node does not listen for {what}: {error}',
    fix: 'free that port, or choose another',
  },
  'bridge-chain': {
    scope: 'machine',
    severity: 'warning',
    subject: 'what',
    message: '{what} is closed, because the exported service {service} leads to it',
    fix: 'withdraw that export, or the import',
  },
  'bridge-gateway': {
    scope: 'machine',
    severity: 'warning',
    message: 'projects reach no import through this node, because its gateway has no TAP interface',
    fix: 'run its daemon as root',
  },
})
