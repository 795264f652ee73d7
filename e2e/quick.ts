/** What every change gets first: the static checks, and the tests of `npm test`. */
import { exitCode, packageTests, type Step, tap } from './subject.ts'

/** The checks that read the sources and run nothing of the product, the longest first. */
export const STATIC_CHECKS: readonly Step[] = [
  exitCode('check:types'),
  exitCode('check:docs'),
  exitCode('check:lint'),
  exitCode('check:layers'),
  exitCode('check:unused'),
  exitCode('check:format'),
  tap('check:format-native'),
  exitCode('check:core'),
  exitCode('check:changes'),
  tap('check:links'),
  tap('check:manifests'),
  tap('check:test-sets'),
]

/**
 * The system tests of `npm test`: one real path through each package. They must pass without root.
 * `npm test` also has all unit tests, and all searches that belong to no other subject.
 */
export const SMOKE: readonly string[] = packageTests(
  'access/test/component/people.node',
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
  'node/test/bin.node',
  'node/test/exec-words.node',
  'node/test/hostile-output.node',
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
