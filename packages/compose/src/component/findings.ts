import { defineFindings } from '@mycelium/component'

export const FINDINGS = defineFindings({
  /** A published port has not answered within 5 minutes of a boot or a change, or ever before. */
  'port-unused': {
    scope: 'network',
    severity: 'warning',
    subject: 'project',
    message: 'the project {project} has never answered at {ports}',
    fix: [
      'make its service listen on 0.0.0.0, at the container port that `ports` names. If nothing',
      'need listen, give the service the label mycelium.optional-ports={numbers} and deploy again',
    ],
  },
  /** No reachable full node is on the subnet of these addresses. */
  unprobed: {
    scope: 'network',
    severity: 'advice',
    subject: 'project',
    message: 'no node checks whether the project {project} answers at {targets}',
    fix: 'run a full node on the subnet of its address, or give its services health checks',
  },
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
