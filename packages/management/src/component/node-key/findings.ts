import { defineFindings } from '@mycelium/component'
import { RESTART } from './constants.ts'

export const FINDINGS = defineFindings({
  /** `node replace-key` has stored a new key, which applies from the next start. */
  'key-not-replaced': {
    scope: 'machine',
    severity: 'warning',
    message: 'it still runs with the key that is being replaced',
    fix: `on that machine, ${RESTART}`,
  },
})
