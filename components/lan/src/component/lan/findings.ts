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
  /** It stays until it is accepted, or the old address returns. */
  'address-changed': {
    scope: 'network',
    severity: 'warning',
    subject: 'change',
    message: '{noun} has changed from {before} to {address}',
    fix: 'update DNS records, forwarded ports and clients, then: mycelium lan accept',
  },
})
