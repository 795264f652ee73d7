import { defineFindings } from '@mycelium/component'
import { PASST_REMEDY } from './guest-path.ts'

export const FINDINGS = defineFindings({
  'passt-failed': {
    scope: 'machine',
    severity: 'warning',
    message: 'passt does not run, so projects reach no registry and no Internet: {problem}',
    fix: PASST_REMEDY,
  },
  'gateway-conflict': {
    scope: 'machine',
    severity: 'warning',
    message: 'its gateway serves no project or VM: {problem}',
    fix: 'give it another address of that subnet, with the setting gateway or up --gateway',
  },
  'gateway-full': {
    scope: 'network',
    severity: 'warning',
    subject: 'gateway',
    message: 'the gateway {gateway} serves only the first {countMax} of {count} projects and VMs',
    fix: 'remove some, including stopped ones',
  },
  /** It also holds no virtual IP if more than 64 are published. */
  'gateway-outdated': {
    scope: 'network',
    severity: 'warning',
    subject: 'gateway',
    message: 'the gateway {gateway} runs an older release, which serves only 64 projects and VMs',
    fix: 'upgrade it',
  },
})
