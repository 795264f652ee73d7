import { defineFindings } from '@mycelium/component'

export const FINDINGS = defineFindings({
  decisions: {
    scope: 'network',
    severity: 'warning',
    message: 'decisions stop if one more full node fails: no answer from {nodes}',
    fix: 'start each; for one that is gone for good, {command}',
  },
})
