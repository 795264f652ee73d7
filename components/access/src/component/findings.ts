import { defineFindings } from '@mycelium/component'

export const FINDINGS = defineFindings({
  'access-port': {
    scope: 'machine',
    severity: 'warning',
    message: 'remote commands are not served: {error}',
    fix: 'free that port, or set accessPort',
  },
})
