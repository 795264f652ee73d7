import { defineFindings } from '@mycelium/component'

export const FINDINGS = defineFindings({
  /** The node cannot listen at the address of a process. */
  'process-address': {
    scope: 'machine',
    severity: 'warning',
    subject: 'process',
    message: 'the process {process} {error}',
    fix: 'free the address, or run mycelium endpoint open {process} --listen HOST:PORT',
  },
  'process-replica': {
    scope: 'machine',
    severity: 'warning',
    subject: 'process',
    message: 'the replica of the process {process} has failed: {error}',
    fix: 'see mycelium process list',
  },
  /** It shows for 2 days. */
  'process-outvoted': {
    scope: 'network',
    severity: 'warning',
    subject: 'node',
    message: [
      '{node} has miscomputed the process {process}, and is chosen last for new work until',
      '{until} UTC',
    ],
    fix: 'test the memory of that machine',
  },
})
