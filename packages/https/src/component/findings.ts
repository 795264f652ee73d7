import { defineFindings } from '@mycelium/component'

export const FINDINGS = defineFindings({
  /** A project's certificate is missing, or was not renewed in time. */
  'https-certificate': {
    scope: 'network',
    severity: 'warning',
    subject: 'project',
    message: '{trouble}',
    fix: 'correct the cause, then: mycelium https renew {project}',
  },
})
