import { defineFindings } from '@mycelium/component'
import { FREE_STATE } from './words.ts'

export const FINDINGS = defineFindings({
  'log-missing': {
    code: 'data-disk-emptied',
    scope: 'machine',
    severity: 'warning',
    message: 'the log of the shared state was deleted, or its disk is not mounted',
    fix: [
      'if other voters run, restart that node: it gets the state from them. If it is the only',
      'voter, first save the state, which is still in its memory: mycelium kv backup FILE',
    ],
  },
  /** A log write has failed. Restart the node. */
  'state-failed': {
    scope: 'machine',
    severity: 'warning',
    message: 'its replica of the shared state has failed: {why}',
    fix: 'read the log of that node',
  },
  /** Two restores, for example, have got the same generation. */
  'state-split': {
    scope: 'machine',
    severity: 'warning',
    message: 'it belongs to the group {own} of the shared state, but peers to {rivals}',
    fix: 'stop a node of the group to keep, and run mycelium kv restore --from-disk there',
  },
  /** One of two machines cannot use the witness. */
  'witness-lost': {
    scope: 'machine',
    severity: 'warning',
    message: 'the witness is not usable: {limit}',
    fix: '{fix}',
  },
  /** The disk of one of two machines hangs, and the other cannot get the witness's vote. */
  'state-blocked': {
    scope: 'machine',
    severity: 'critical',
    message: 'the shared state accepts no writes, because its disk hangs and {limit}',
    fix: 'make that disk work again, and do not wipe it: it may have the only copy of some writes',
  },
  /** It shows from 90 % on. */
  'state-full': {
    scope: 'network',
    severity: 'warning',
    message: 'the shared state is {percent} % full; at 100 % it rejects new data',
    fix: FREE_STATE,
  },
  /** `rotateIsolationKey` is on. The leader of the shared state reports it. */
  'key-not-rotated': {
    scope: 'machine',
    severity: 'warning',
    message: 'the rotation of the isolation key is overdue: {why}',
    fix: 'mycelium identity rotate --what isolation-key',
  },
  seeds: {
    scope: 'network',
    severity: 'warning',
    message: 'a file at {witness} is ignored: {reason}',
    fix: 'check who can write to that witness, and the clocks of the members',
  },
  /** It concerns a stored registration of a service. */
  'service-not-restored': {
    scope: 'network',
    severity: 'warning',
    message: '{what} is not in effect: {reason}',
    fix: 'register it again with mycelium service register SERVICE',
  },
  'services-not-gossiped': {
    scope: 'network',
    severity: 'warning',
    message: 'these services do not fit into gossip and seed files, and need a quorum: {services}',
    fix: 'shorten the names and endpoints of services, or move some to another node',
  },
})
