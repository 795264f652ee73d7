import { defineFindings } from '../core/findings.ts'

export const FINDINGS = defineFindings({
  'component-failed': {
    scope: 'machine',
    severity: 'warning',
    subject: 'component',
    message: 'the component {component} failed to start: {why}',
    fix: 'read the log of that node',
  },
  /** A readiness check keeps failing. It shows only if the machine has no other fault. */
  'check-failed': {
    scope: 'machine',
    severity: 'warning',
    subject: 'check',
    delayMs: 10_000,
    message: '{check}: {why}',
    headline: 'its check {check} fails',
    fix: 'read the log of that node',
  },
})
