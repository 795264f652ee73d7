import { defineFindings } from '@mycelium/component'

export const FINDINGS = defineFindings({
  /** A signed component does not run, or fails a check. The node stays ready. */
  'component-failed': {
    scope: 'machine',
    severity: 'warning',
    subject: 'component',
    message: 'the component {component} fails: {why}',
    fix: 'see mycelium component list on that node',
  },
  /** A rollout of settings needs your action. */
  'settings-rollout': {
    scope: 'network',
    severity: 'warning',
    message: '{message}',
    headline: 'revision {revision} is {state}',
    fix: '{fix}',
  },
  /** An upgrade needs your action. */
  upgrade: {
    scope: 'network',
    severity: 'warning',
    message: '{message}',
    headline: 'the upgrade is {state}',
    fix: '{fix}',
  },
})
