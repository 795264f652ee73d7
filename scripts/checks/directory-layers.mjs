/**
 * The order within the large packages, lowest first, for `.dependency-cruiser.mjs`. A key is a
 * directory. Its layers name everything in it: subdirectories with a slash, and files without
 * `.ts`. Each may import only from lower layers, except that files of one layer may import each
 * other.
 */
export const directoryLayers = {
  // component
  'packages/component/src': [
    ['constants', 'errors', 'remedy'],
    ['core/'],
    ['commands/', 'diagnostics/', 'machine/', 'records/', 'services/'],
    ['client/', 'signed/'],
    ['conversation', 'yaml'],
    ['cli/'],
    ['contract/'],
    ['keys/'],
    ['peers/', 'toolkit/'],
    ['host/', 'secrets/'],
    ['admin/'],
    ['cli', 'core', 'diagnostics', 'host', 'index', 'peers', 'records', 'signed'],
    ['testing/'],
    ['ssh-key', 'testing'],
  ],

  // compose
  'packages/compose/src': [
    // The core throws the errors, and one of them formats the core's remarks.
    ['constants', 'errors', 'wait-notice', 'core/.+'],
    ['engine/', 'read/'],
    ['local/', 'testing/'],
    ['index', 'testing'],
    ['component/'],
  ],
  'packages/compose/src/core': [
    ['model/', 'fair-share', 'progress', 'short-list'],
    ['apply/', 'data/', 'git/', 'serial/'],
    ['https/', 'shares/'],
    ['status/'],
    ['engine-api/', 'read/', 'updates/'],
    ['plan/'],
  ],
  'packages/compose/src/engine': [
    ['api/'],
    ['resources/'],
    ['data/', 'streams/'],
    ['apply/', 'status/'],
    ['project-engine'],
  ],
  'packages/compose/src/component': [
    ['schemas/', 'findings', 'messages', 'settings', 'shared-slots'],
    ['call', 'client', 'commands', 'content-server', 'find-registries'],
    ['context', 'namespaced', 'secret', '(?:site-|update-)?store'],
    ['namespace-rights', 'project-ca', 'project-lock'],
    ['guest/', 'sandbox/', 'shares/'],
    ['https/', 'private-networks/', 'serial/'],
    ['status/'],
    ['cli/', 'plan/'],
    ['deploy/'],
    ['text/', 'updates/'],
    ['git/', 'handlers/'],
    ['component', 'index', 'reconciler', 'running', 'service'],
  ],

  // endophyte
  'packages/endophyte/src': [
    ['constants', 'errors'],
    ['core/', 'cpu-waits', 'listen', 'pinned-file', 'prebuilds', 'sleep', 'status-lines'],
    ['disk/', 'qemu/'],
    ['machine/'],
    ['probe/', 'host-types', 'watch-faults'],
    ['lease/'],
    ['checkpoint/', 'booting/'],
    ['standby/'],
    ['active/'],
    ['host', 'index'],
  ],
  'packages/endophyte/src/core': [
    ['network/', 'qemu/', 'vm-record'],
    ['booting/', 'checkpoint/', 'disk/', 'probe/'],
    ['lease/'],
    ['active/', 'standby/'],
  ],

  // spores
  'packages/spores/src': [
    ['constants', 'errors', 'quoted', 'transports'],
    // wire.ts belongs to the core: it uses core/protocol/, and core/state/ uses it.
    ['(?:core/.*|wire)'],
    ['client/', 'group/', 'records/'],
    ['calls/', 'leases/', 'witness/'],
    ['replica/'],
    ['primary/'],
    ['discovery/', 'standalone/'],
    ['component/', 'testing/'],
    ['datastore', 'index', 'keyv', 'testing'],
  ],
  'packages/spores/src/core': [
    ['collections/', 'discovery/', 'sites/'],
    ['protocol/'],
    ['client/', 'spaces/', 'witness/'],
    ['membership/', 'server/', 'state/'],
  ],
  'packages/spores/src/component': [
    ['gossip/', 'witness-records/'],
    ['state/'],
    ['names/', 'node-types/', 'seeds/', 'services/', 'sites/', 'witness/'],
    ['index'],
  ],

  // storage
  'packages/storage/src': [
    ['constants', 'errors'],
    ['core/'],
    [
      'chunks',
      'cipher',
      'data-path',
      'prebuilds',
      'stall-main',
      'stall-warning',
      'volume-engine',
      'wire',
    ],
    ['argument-shapes', 'leases/', 'native/'],
    ['replica/', 'snapshots/'],
    ['owner/'],
    ['nbd/'],
    ['embedded/'],
    ['open-storage/', 'component/'],
    ['core', 'engine', 'index', 'testing'],
  ],
  'packages/storage/src/core': [
    [
      'accept-loss',
      'generation',
      'messages',
      'procedures',
      'record',
      'replica',
      'replica-presence',
      'snapshot-list',
    ],
    ['disk-history/', 'owner/', 'placement/'],
  ],
  'packages/storage/src/component': [
    ['commands', 'findings', 'paths', 'settings', 'sizes'],
    ['definitions/', 'mount/'],
    [
      'engines/',
      'health/',
      'channel-pool',
      'flush-mounts',
      'peer-rpc',
      'snapshot-types',
      'store',
      'volumes',
    ],
    ['leases/'],
    ['peers/'],
    ['deps', 'describe', 'preconditions', 'reconciler'],
    ['placement/', 'replicas/', 'snapshots/'],
    ['handlers/'],
    [
      'cli',
      'cli-actions',
      'component',
      'index',
      'placer-hooks',
      'running',
      'service',
      'volume-manager',
    ],
  ],

  // vms
  'components/vms/src': [
    ['constants'],
    ['core/'],
    ['schemas/', 'oom-score', 'remedies', 'replaced-files'],
    ['host-protocol/'],
    ['host-process/'],
    ['component/'],
    ['cli', 'core', 'index', 'testing'],
  ],
  'components/vms/src/core': [
    ['findings', 'cloud-seed', 'plan-renewal', 'probe-schedule', 'reserved-names'],
    ['costs/', 'disks/', 'health/', 'memory/', 'screen/', 'supervisor/'],
    ['describe/', 'placement/', 'quota'],
    ['load/'],
    ['moves/'],
  ],
  'components/vms/src/component': [
    // The declarations and the records. The table of all commands includes those of `images/`.
    ['commands', 'images/commands', 'findings', 'folders', 'history', 'settings', 'words'],
    ['definition', 'dev', 'manifest-changes', 'namespaced', 'secret', 'store', 'template'],
    // The parts of the manager.
    ['(?!images/commands)images/', 'leases/', 'load/'],
    ['costs/', 'offer/'],
    ['context'],
    ['disks/', 'placement/'],
    ['own-loader/', 'volume/'],
    ['supervisor/'],
    ['health/'],
    ['reconciler', 'vm-manager', 'gateway-of-node', 'vms-of-node'],
    // The work that uses the manager.
    ['describe/'],
    ['handlers/'],
    ['conversion/', 'moves/', 'older-copies/', 'screen/', 'snapshots/', 'shutdown'],
    ['drain/', 'upgrade/'],
    ['cli/', 'peer-rpc', 'running', 'service'],
    ['component'],
  ],
}
