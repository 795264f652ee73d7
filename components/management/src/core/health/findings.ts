import { defineFindings, SHARED_FINDINGS } from '@mycelium/component/core'

const REJOIN_CLONE =
  'on the cloned machine, stop the node, move its data directory away, and join with a new token'

export const FINDINGS = defineFindings({
  /** Less than 10 % and 5 GiB are free. The node keeps its vote and its replicas. */
  'disk-nearly-full': {
    scope: 'machine',
    severity: 'warning',
    message: 'the disk of the data directory is more than 90 % full',
    fix: SHARED_FINDINGS['data-disk-full'].kind.fix,
  },
  /**
   * The daemon or host processes have stalled at least five times, and for 10 s in all, in the last
   * three minutes. See docs/how-to/health.md#a-machine-that-stalls.
   */
  'stalls-cpu': {
    code: 'machine-stalls',
    scope: 'machine',
    severity: 'warning',
    message: 'its processes stall repeatedly, because the machine lacks CPU time',
    fix: 'end other work on it (top shows it), or spread the guests: mycelium rebalance --load',
  },
  'stalls-memory': {
    code: 'machine-stalls',
    scope: 'machine',
    severity: 'warning',
    message: 'its processes stall repeatedly, because the machine lacks memory',
    fix: 'end other programs on it, or move a project. mycelium capacity shows what is reserved',
  },
  'stalls-disk': {
    code: 'machine-stalls',
    scope: 'machine',
    severity: 'warning',
    message: 'its processes stall repeatedly, because they wait for a disk',
    fix: 'check its disks and their cables (dmesg tells what fails), and what else uses them',
  },
  /** The clocks of two members differ by a minute or more. */
  clock: {
    scope: 'network',
    severity: 'warning',
    message: 'the clock of {one} is {difference} that of {other}{more}',
    fix: 'it is {time} here; on the machine that is wrong, run sudo timedatectl set-ntp true',
  },
  /** The clocks of two members differ by a second or more. */
  'clock-step': {
    code: 'clock',
    scope: 'network',
    severity: 'warning',
    message: [
      "the clock of {one} is {difference} that of {other}{more}, so a guest's clock would jump",
      'in a takeover',
    ],
    fix: 'on both machines, run sudo timedatectl set-ntp true',
  },
  certificate: {
    scope: 'network',
    severity: 'warning',
    message: 'the certificate of {this node} only becomes valid in {span}',
    fix: [
      'if it is not {time}, run sudo timedatectl set-ntp true; otherwise an authority replaces',
      'it once one is reachable, if it is at most 30 days early; beyond that, stop the node,',
      'move its data directory away, and join with a new token',
    ],
  },
  'twin-witness': {
    code: 'identity',
    scope: 'network',
    severity: 'warning',
    message: [
      'two machines have the identity of {node}; the one that started first{older} continues,',
      'and the other{younger} is excluded',
    ],
    fix: REJOIN_CLONE,
  },
  'twin-older': {
    code: 'identity',
    scope: 'network',
    severity: 'warning',
    message: [
      'another machine{younger} has the identity of {this node}, according to {witness}; it',
      'started later and is excluded',
    ],
    fix: REJOIN_CLONE,
  },
  'twin-younger': {
    code: 'identity',
    scope: 'network',
    severity: 'warning',
    message: [
      'another machine{older} has the identity of {this node} and started first, so this one is',
      'excluded until it is restarted',
    ],
    fix: REJOIN_CLONE,
  },
  'past-renewal': {
    code: 'membership',
    scope: 'network',
    severity: 'warning',
    message: 'the certificate of {this node} expired more than 30 days ago',
    fix: [
      'run mycelium rejoin --token-file FILE here, with the output of mycelium token create',
      '{options} on a full node',
    ],
  },
  /** A revocation with the reason `compromised` invalidates what that node has signed. */
  'certificate-refused': {
    code: 'membership',
    scope: 'network',
    severity: 'warning',
    message: 'members refuse the certificate of {this node}: a compromised node may have signed it',
    fix: [
      'run mycelium rejoin --token-file FILE here, with the output of mycelium token create',
      '{options} on a full node',
    ],
  },
  /**
   * A refusal has stood for 15 s. See
   * docs/explanation/keys-and-membership.md#returning-after-a-long-absence.
   */
  'keys-refused': {
    code: 'membership',
    scope: 'network',
    severity: 'warning',
    message: 'other members refuse the keys of {this node}',
    fix: [
      'if it was off during a key rotation, run mycelium rejoin --token-file FILE here, with',
      'the output of mycelium token create {options} on a full node that stayed on',
    ],
  },
  distrusted: {
    code: 'membership',
    scope: 'network',
    severity: 'warning',
    message: 'other members distrust {this node}, and refuse it',
    fix: [
      'on a full node, mycelium trust NODE says why. If it is barred, remove the cause, and run',
      'mycelium propose pardon NODE there',
    ],
  },
})
