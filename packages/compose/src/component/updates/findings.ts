import { defineFindings } from '@mycelium/component'

export const FINDINGS = defineFindings({
  /** The weekly message lists these. See docs/how-to/updates.md. */
  'update-available': {
    scope: 'network',
    severity: 'advice',
    subject: 'project',
    message: 'the project {project} can be updated: {what}',
    fix: '{fix}',
  },
  /** A window has closed without an update being possible. It shows until the next one opens. */
  'update-window-unused': {
    scope: 'network',
    severity: 'advice',
    subject: 'project',
    message: 'the last window of the project {project} was not used {what}',
    fix: 'mycelium update {project}',
  },
  /** A scheduled update has failed. It shows for two days, or until the project's next change. */
  'update-failed': {
    scope: 'network',
    severity: 'warning',
    subject: 'project',
    message: 'the {what}',
    headline: 'the project {project} was not updated',
    fix: '{fix}',
  },
  /** The former version has failed too. The project's updates stop until it is repaired. */
  'update-stuck': {
    scope: 'network',
    severity: 'critical',
    subject: 'project',
    message: 'the {what}',
    headline: 'the update of {project} has failed',
    fix: '{fix}',
  },
})
