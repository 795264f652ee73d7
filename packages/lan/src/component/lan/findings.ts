import { defineFindings } from '@mycelium/component'
import { SILENCE_REMEDY } from './describe.ts'

export const FINDINGS = defineFindings({
  /** The address has not answered for 15 s. */
  'address-silent': {
    scope: 'machine',
    severity: 'warning',
    message: 'it gets no answer from the virtual IP {addresses}',
    fix: SILENCE_REMEDY,
  },
})
