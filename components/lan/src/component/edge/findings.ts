import { defineFindings } from '@mycelium/component'

export const FINDINGS = defineFindings({
  /** A stolen full node may have added them. An older edge also keeps former members. */
  'edge-unknown-nodes': {
    scope: 'network',
    severity: 'warning',
    message: 'the edge {address} gives {nodes} rights that no full node confirms',
    fix:
      'update the edge and all full nodes. If this stays, run mycelium edge remove, and then ' +
      'mycelium edge add ADDRESS',
    delayMs: 60_000,
  },
})
