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
  /** Any full node may become the one that asks for new commits. */
  'git-missing': {
    scope: 'network',
    severity: 'warning',
    subject: 'project',
    message:
      'the project {project} follows a repository, but {program} is not installed on {nodes}',
    fix: 'install {debianPackage} there',
  },
})
