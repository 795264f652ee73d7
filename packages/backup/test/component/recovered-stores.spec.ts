/** Says for each store of a node what a recovery does with it, so that none is lost unnoticed. */
import { readSources } from '@mycelium/test-support/package-paths'
import { expect, it } from 'vitest'
import { DROPPED_PREFIXES } from '../../src/component/recovery.ts'

const SOURCES = [...readSources()].map(([path, code]) => [path.replace('/src', ''), code] as const)

/** The parts of the shared state that a recovery deletes, and what replaces each. */
const DROPPED: Readonly<Record<string, string>> = {
  'placement/projects': 'each is restored from its backup, with its settings and rules',
  'placement/vms': 'each is restored from its backup, with its settings and rules',
  'placement/vm-addresses': 'each guest asks for its former address again',
  'placement/volumes': 'each is restored from its backup, with its settings and rules',
  'placement/processes': 'excluded: their programs and data were on the lost machines',
}

/** The parts that return as they were, with the backup of the shared state. */
const KEPT = `
  config/access config/alerts config/backup-identities config/bridges config/ceph
  config/components config/edge config/etcd config/key-rotation config/kubernetes
  config/machines config/overview config/page
  config/places config/settings config/turn config/upgrade config/vpn placement/backups
  placement/deleted-volumes placement/house placement/https placement/networks placement/shares
  placement/task-grants placement/updates placement/vm-gateway-guard`
  .split(/\s+/)
  .filter(Boolean)

/** The sources that write state files. Those are on one machine, and so in no backup by default. */
const FILES: Readonly<Record<string, readonly string[]>> = {
  'recovered: the policies are proposed again; excluded: scores and votes of lost machines': [
    'consensus/component/store/files.ts',
    'consensus/component/vote-keys.ts',
    'tasks/component/excluded-workers.ts',
  ],
  'excluded: settings of one machine, which recover prints': ['node/config/config-files.ts'],
  'excluded: choices for one machine, which may not suit the new one': [
    'component/host/known-directories.ts',
    'etcd/component/kubernetes-store.ts',
    'kubernetes/component/machine-manager.ts',
    'kubernetes/component/reconciler/guest-zone.ts',
    'kubernetes/component/supervisor-link.ts',
    'vms/component/dev.ts',
  ],
  'excluded: installed programs, whose signed archives their owner has': [
    'component/signed/folder.ts',
    'management/component/network-components/crash-count.ts',
    'management/releases/ledger.ts',
  ],
  'excluded: caches of what the shared state or other nodes have': [
    'lan/component/edge/store.ts',
    'node/config/network-settings.ts',
    'spores/component/gossip/store.ts',
    'spores/component/names/cached-names.ts',
    'spores/component/sites/store.ts',
    'spores/component/witness-records/cached-witnesses.ts',
  ],
  'excluded: the progress of work on one machine, or what only that machine offers': [
    'backup/component/cli/recover.ts',
    'bridge/component/backups/recovery-file.ts',
    'management/component/node-key/store.ts',
    'membership/node-parts.ts',
    'node/daemon/bootstrap-runner.ts',
    'node/daemon/watch-revocation.ts',
    'spores/component/node-types/store.ts',
    'spores/component/services/store.ts',
  ],
  'excluded: what one machine has measured of its links and its guests': [
    'rhizomorph/component/measured-rates.ts',
    'vms/component/costs/store.ts',
  ],
  'excluded: the key of an edge and logins of a client, which are not on a node': [
    'lan/component/edge/identity.ts',
    'access/component/cli-contexts.ts',
    'component/client/context-addresses.ts',
  ],
}

it('each part of the shared state is kept by a recovery, or dropped for a reason', () => {
  const keys = /(?:['`](config|placement)\/|\$\{(CONFIG|PLACEMENT)_PREFIX\})([a-z][a-z-]*)/g
  const found = SOURCES.flatMap(([, text]) =>
    [...text.matchAll(keys)].map(([, plain, named, part]) =>
      `${plain ?? named}/${part}`.toLowerCase(),
    ),
  )
  expect(new Set(found)).toEqual(new Set([...KEPT, ...Object.keys(DROPPED)]))
  expect(DROPPED_PREFIXES).toEqual(Object.keys(DROPPED).map((part) => `${part}/`))
})

it('each state file is recovered, or excluded for a reason', () => {
  const found = SOURCES.filter(([, text]) => /(?<!function )writeStateFile\(/.test(text))
  expect(new Set(found.map(([path]) => path))).toEqual(new Set(Object.values(FILES).flat()))
})
