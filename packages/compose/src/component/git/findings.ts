import { defineFindings } from '@mycelium/component'

export const FINDINGS = defineFindings({
  /** It ends by itself when its cause does. A commit that fails gives `update-failed` instead. */
  'following-paused': {
    scope: 'network',
    severity: 'warning',
    subject: 'project',
    message: 'the project {project} gets no new commits: {why}',
    fix: 'remove that cause, or deploy the project yourself with --follow',
  },
})
