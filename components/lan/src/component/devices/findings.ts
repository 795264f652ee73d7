import { defineFindings } from '@mycelium/component'

export const FINDINGS = defineFindings({
  /** No other gateway of that VM can either. */
  'lan-device-unheld': {
    scope: 'machine',
    severity: 'warning',
    message: 'it cannot put {names} on the LAN, as {why}',
    fix: 'run a gateway as root, on Ethernet with private addresses, and without lan range own',
  },
})
