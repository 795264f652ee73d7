import { defineFindings } from '@mycelium/component'

export const FINDINGS = defineFindings({
  'page-port': {
    scope: 'machine',
    severity: 'warning',
    message: 'the web page is not served: {error}',
    fix: 'free that port, or set pagePort',
  },
})
