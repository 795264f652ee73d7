import { defineFindings } from '@mycelium/component'
import { NEW_REPOSITORY_FIX } from './secret.ts'

export const FINDINGS = defineFindings({
  'backup-exposed': {
    scope: 'network',
    severity: 'critical',
    message: 'nothing is backed up, because a compromised node could read the backups',
    fix: NEW_REPOSITORY_FIX,
  },
})
