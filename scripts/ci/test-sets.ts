/**
 * Sorts the test files into vitest projects, and the projects into those of `npm test` and those
 * that only `npm run test:all` runs. A file's suffix decides, unless a list here names the file.
 */
import { globSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../../test-support/system.ts'

/** The projects that `npm test` runs without a filter. */
export const QUICK_PROJECTS: readonly string[] = ['unit', 'searches', 'smoke']

/** Turns paths below `packages/` into patterns. Throws if one matches no file. */
export function listed(...paths: readonly string[]): string[] {
  return paths.map((path) => {
    const pattern = `packages/${path}.spec.ts`
    if (globSync(pattern, { cwd: root }).length > 0) return pattern
    throw new Error(`scripts/ci/test-sets.ts lists ${pattern}, which does not exist`)
  })
}

export const ALL = 'packages/*/test/**/*.spec.ts'
/** Property tests and simulations. Measuring their coverage would triple their time. */
export const SEARCHES = 'packages/*/test/**/*.{property,sim}.spec.ts'
/** Tests with real processes, sockets, disks and guests. */
export const SYSTEM = 'packages/*/test/**/*.node.spec.ts'
/** Tests of the built command line. */
export const COMMANDS = 'packages/*/test/**/*.e2e.spec.ts'

/** One real path through each subsystem, for `npm test`. These files must pass without root. */
export const SMOKE: readonly string[] = listed(
  'backup/test/repository.node',
  'bridge/test/pairing.node',
  'ceph/test/client.node',
  'cni/test/hubs.node',
  'component/test/lifetime.node',
  'compose/test/component/handlers/deploy.node',
  'consensus/test/component/bootstrap.node',
  'csi/test/node-plugin.node',
  'disk/test/whole-file.node',
  'drills/test/drill/key-writer.node',
  'endophyte/test/guest-takeover.node',
  'endpoints/test/tcp-endpoint.node',
  'etcd/test/serve-etcd.node',
  'events/test/component/history/store.node',
  'fabric/test/fabric.node',
  'gateway/test/gateway.node',
  'grpc/test/serve-grpc.node',
  'https/test/acme.node',
  'identity/test/membership.node',
  'images/test/store/store.node',
  'interface/test/tar.node',
  'kubernetes/test/component/running.node',
  'kubernetes/test/operator.node',
  'lease/test/lease-server.node',
  'nbd/test/server.node',
  'node/test/bin.e2e',
  'node/test/page/server.node',
  'node/test/two-nodes.node',
  'node/test/vm-commands.node',
  'places/test/folder.node',
  'processes/test/streams.node',
  'raft/test/disk/processes.node',
  'ram/test/replication.node',
  'rhizomorph/test/node-channels.node',
  'spores/test/network.node',
  'ssh/test/component/server.node',
  'storage/test/compliance.node',
  'tasks/test/tasks.node',
  'vms/test/component/host/lease-release.node',
  'volume/test/open-file-volume.node',
)

/** The searches that take more than ten seconds. */
export const LONG_SEARCHES: readonly string[] = listed(
  'consensus/test/decisions.sim',
  'identity/test/core/audit-checker.property',
  'identity/test/core/facts-state.property',
  'processes/test/processes.sim',
  'raft/test/known-bugs.sim',
  'raft/test/raft.sim',
  'rhizomorph/test/known-bugs.sim',
  'spores/test/known-bugs.sim',
  'spores/test/pair.sim',
  'spores/test/primary.sim',
  'storage/test/storage.sim',
)

/**
 * The system tests that keep a core busy, most of them with an emulated guest, and those with short
 * leases or timeouts. Two of these run at once, and four of the others.
 */
export const BUSY_SYSTEM: readonly string[] = listed(
  '{endophyte,images,ram}/test/**/*.node',
  'ceph/test/ceph-engine.node',
  'compose/test/engine/*.node',
  'fabric/test/{peer-clocks,processes}.node',
  'kubernetes/test/component/supervisor.node',
  'lease/test/*.node',
  'node/test/{ceph,leave,maintenance,processes,silent-guest,volumes,volumes-released}.node',
  'processes/test/failures.node',
  'rhizomorph/test/links.node',
  'storage/test/faults.node',
  'storage/test/processes.node',
  'vms/test/component/handlers/stop.node',
)

/** The e2e tests that keep two cores busy, have leases of a second, or measure memory. */
export const EXCLUSIVE_COMMANDS: readonly string[] = listed(
  'node/test/demo.e2e',
  'node/test/demo-end.e2e',
  'node/test/faults.e2e',
  'node/test/kubernetes.e2e',
  'node/test/loaded.e2e',
  'node/test/memory-drill.e2e',
  'node/test/stock-debian.e2e',
  'node/test/volume-drill.e2e',
)

/**
 * The e2e tests whose daemons run without coverage, which saves a quarter of their CPU time. Other
 * tests reach almost all the lines that these daemons run. Commands and drills are still measured.
 */
export const UNMEASURED_DAEMONS: readonly string[] = listed(
  'node/test/compose.e2e',
  'node/test/demo.e2e',
  'node/test/demo-end.e2e',
  'node/test/etcd-faults.e2e',
  'node/test/health-drill.e2e',
  'node/test/late-passt.e2e',
  'node/test/maintenance-drills.e2e',
  'node/test/network.e2e',
  'node/test/pair.e2e',
  'node/test/primary.e2e',
  'node/test/process-drill.e2e',
  'node/test/unable-machine.e2e',
  'node/test/volume-drill.e2e',
)

/**
 * The tests whose child processes run without coverage. These processes can use the compile cache,
 * and start in a third of the time. The tests' workers reach almost all the lines that they run.
 */
export const UNMEASURED_CHILDREN: readonly string[] = listed(
  '{disk,endophyte,identity,lease,places,raft,ram,rhizomorph,volume}/test/**/*',
  'backup/test/*.node',
  'ceph/test/ceph-engine.node',
  'cni/test/{hubs,machine}.node',
  'compose/test/component/handlers/text.node',
  'compose/test/engine/*.node',
  'endpoints/test/policies.node',
  'fabric/test/processes.node',
  'node/test/{byzantine,deploy,drill-end,faults,restore,tutorial,volumes-mount}.e2e',
  'node/test/{join-code,network-address,network-components,update,upgrade}.e2e',
  'node/test/{cli-errors-*,commands-silent,commands-up,events,warnings}.node',
  'node/test/{access,backups,commands-secrets,daemon-clock,foreign-component}.node',
  'node/test/{links,placement,refusing-disk,upgrade}.node',
  'storage/test/{faults,processes}.node',
  'tasks/test/core/deterministic.node',
  'vms/test/{reachability,splicing}/*.node',
)

/** The directory in which Node keeps compiled modules, and sources without their types. */
export const COMPILE_CACHE: string = join(root, 'node_modules/.cache/sources')
