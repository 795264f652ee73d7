import { defineFindings } from '../core/findings.ts'

export const FINDINGS = defineFindings({
  'secret-known': {
    scope: 'network',
    severity: 'warning',
    subject: 'secret',
    message: 'a {kind} node knows {what}',
    fix: '{fix}. To keep it: mycelium secrets accept {secret}',
  },
})
