import { defineFindings } from '@mycelium/component'

export const FINDINGS = defineFindings({
  'tasks-gateway': {
    scope: 'machine',
    severity: 'warning',
    message: 'guests cannot submit tasks through this node: {why}',
    fix: 'run its daemon as root',
  },
})
