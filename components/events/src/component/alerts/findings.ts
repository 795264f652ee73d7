import { defineFindings } from '@mycelium/component'

export const FINDINGS = defineFindings({
  'alert-undelivered': {
    scope: 'machine',
    severity: 'warning',
    subject: 'receiver',
    message: 'a message to the receiver {receiver} at {host} was not delivered: {failure}',
    fix: 'check it on that node: mycelium alert test {receiver}',
  },
})
