import { defineFindings } from '@mycelium/component'
import { PASST_REMEDY } from './guest-path.ts'

export const FINDINGS = defineFindings({
  'passt-failed': {
    scope: 'machine',
    severity: 'warning',
    message: 'passt does not run, so projects reach no registry and no Internet: {problem}',
    fix: PASST_REMEDY,
  },
})
