import { defineFindings } from '@mycelium/component'
import { RESTART } from './constants.ts'

export const FINDINGS = defineFindings({
  /** `node replace-key` has stored a new key, which applies from the next start. */
  'key-not-replaced': {
    scope: 'machine',
    severity: 'warning',
    message: 'it still runs with the key that is being replaced',
    fix: `on that machine, ${RESTART}`,
  },
  /** The node has its new key, and takes over its replicas before it revokes the old one. */
  'key-not-revoked': {
    scope: 'machine',
    severity: 'warning',
    delayMs: 10_000,
    message: 'its former id {former} is not revoked yet, because the new one waits for {wait}',
    fix: [
      'see mycelium volume list. If that cannot wait, mycelium revoke {former} --reason',
      'compromised, after which replicas may be copied again',
    ],
  },
})
