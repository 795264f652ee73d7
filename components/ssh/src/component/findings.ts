import { defineFindings } from '@mycelium/component'

export const FINDINGS = defineFindings({
  'ssh-port': {
    scope: 'machine',
    severity: 'warning',
    message: 'this node does not serve SSH: {error}',
    fix: 'free that port, or set sshPort',
  },
})
