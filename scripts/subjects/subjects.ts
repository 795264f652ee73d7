/**
 * The manifest of all tests: for each subject, what it covers, what it needs, and its two forms.
 * The test files in `e2e/NAME/` belong to the subject NAME. `npm run test:all -- --list` prints
 * this manifest with the recorded results.
 */
import { readSessions } from '../checks/readmes.ts'
import { PACKAGE_NAMES, packagePath } from '../../test-support/package-paths.ts'
import type { SystemName } from '../../e2e/kvm/systems.ts'
import { OWN_COVERAGE } from './own-coverage.ts'
import {
  exitCode,
  packageTests,
  type Step,
  type Subject,
  systemTests,
  tap,
  vitest,
} from './subject.ts'

/** Returns the subject for one system of kvm/systems.ts. Each takes over an hour. */
function kvm(name: string, system: SystemName, start?: Step): Subject {
  const args = ['--system', system]
  return {
    name,
    packages: ['endophyte', 'ram', 'lan', 'vms', 'gateway'],
    needs: ['root', 'qemu', 'mmdebstrap'],
    reads: ['e2e/kvm/**'],
    short: {
      covers: `a guest starts under nested KVM on the system ${system}`,
      steps: [start ?? tap('test:kvm', ...args, '--part', 'start')],
    },
    long: { covers: 'all parts of e2e/kvm/systems.ts', steps: [tap('test:kvm', ...args)] },
  }
}

/* oxlint-disable max-lines -- The manifest is one table. */
export const SUBJECTS: readonly Subject[] = [
  {
    name: 'quick',
    packages: PACKAGE_NAMES,
    needs: ['qemu', 'acme', 'stock-programs'],
    isAlways: true,
    reads: ['{packages,components}/*/{test,sim,examples}/**'],
    short: {
      covers: '`npm test`: unit tests, short searches and smoke tests',
      steps: [vitest('test')],
      isExclusive: true,
    },
    long: { covers: 'more seeds and cases', isExclusive: true },
  },
  {
    name: 'stock',
    packages: ['node', 'compose', 'lan', 'vms', 'gateway', 'fabric', 'membership', 'setup'],
    needs: ['root', 'qemu', 'registry', 'mmdebstrap'],
    isAlways: true,
    reads: ['scripts/package/**'],
    short: {
      covers: 'the tutorial from the package on stock Debian 13, with ufw and a pulled plug',
      steps: [tap('test:stock')],
    },
    long: {
      covers: 'a restart, a newer package, needrestart, reboots and `shutdown`, also on Debian 12',
    },
  },
  {
    name: 'first-command',
    packages: ['node', 'drills', 'images', 'setup'],
    needs: ['root', 'qemu'],
    isAlways: true,
    reads: ['scripts/*.sh', 'scripts/build/**'],
    short: {
      covers: "the README's first command in a clean clone",
      steps: [tap('check:first-command')],
    },
    long: {
      covers: "its native code compiled again, and `npm test` too, with Debian 12's own Node 18",
      needs: ['mmdebstrap'],
      steps: [tap('check:first-command'), exitCode('new-machine', '--tests')],
      isExclusive: true,
    },
  },
  {
    name: 'releases',
    packages: PACKAGE_NAMES,
    needs: ['root'],
    isAlways: true,
    reads: ['released/**/!(*.md)', 'scripts/release/**'],
    short: {
      covers: 'the interfaces and the stored data of every release',
      steps: [tap('check:surface'), tap('check:data')],
    },
    long: {
      covers: 'an image and a disk of the first release, from the directory in RELEASED',
      needs: ['qemu'],
    },
  },
  {
    name: 'access',
    packages: ['access', 'lan', 'vms'],
    needs: ['root', 'qemu'],
    tests: systemTests('access'),
    short: { covers: 'logins, keys and the CA, and every command with every role' },
    long: { covers: 'every role by SSH, and a laptop that deploys within its quota' },
  },
  {
    name: 'apps',
    packages: ['compose', 'images', 'vms', 'endophyte'],
    needs: ['root', 'qemu', 'mmdebstrap'],
    reads: ['packages/node/bench/apps/**'],
    short: { covers: "AVX, and the limits, modules and `sysctls` of a project's guest" },
    long: {
      covers: 'a comparison with a stock Docker host, and seven stacks through a power failure',
      needs: ['app-programs'],
      isExclusive: true,
    },
  },
  {
    name: 'backup',
    packages: ['backup', 'places', 'storage'],
    needs: ['places'],
    tests: systemTests('backup'),
    short: { covers: "snapshots and backups of volumes, with Debian's restic and Apache" },
    long: {
      covers: 'a kill at each step, each kind of damage, MinIO and a recent restic',
      needs: ['place-servers'],
    },
  },
  {
    name: 'bridge',
    packages: ['bridge', 'gateway'],
    needs: ['root', 'qemu', 'places'],
    tests: systemTests('bridge'),
    short: { covers: 'a bridge between two networks, through one death' },
    long: { covers: 'deaths on both sides, an exported project, and floods' },
  },
  {
    name: 'bridge-backups',
    packages: ['bridge', 'backup'],
    needs: ['root', 'places'],
    short: { covers: 'backups across a bridge: the limit, a refused deletion, one lost machine' },
    long: { covers: 'both directions, a prune, new keys, and two lost machines' },
  },
  {
    name: 'ceph',
    packages: ['ceph', 'storage'],
    needs: ['root', 'qemu', 'ceph'],
    tests: systemTests('ceph'),
    short: { covers: 'volumes on a real Ceph: a frozen owner, a full pool and moves' },
    long: {
      covers: 'an unreachable cluster, killed moves, and PostgreSQL through a power failure',
    },
  },
  {
    name: 'components',
    packages: ['management', 'node'],
    needs: [],
    short: { covers: 'signed components that a network distributes' },
    long: { covers: 'a component that crashes daemons, and a death during a try' },
  },
  {
    name: 'compose',
    packages: ['compose', 'images', 'lan', 'vms', 'endophyte', 'gateway'],
    needs: ['root', 'qemu', 'registry'],
    short: { covers: 'a Compose project in a real guest, through a power failure' },
    long: {
      covers: '`stop`, an unchanged deploy, and `drill project` with every kind of failure',
      steps: [exitCode('mycelium', 'drill', 'project', '--kills', '20')],
    },
  },
  {
    name: 'consensus',
    packages: ['consensus', 'tasks'],
    needs: [],
    tests: systemTests('consensus', 'tasks'),
    short: { covers: 'decisions and verified tasks with Byzantine nodes' },
    long: { covers: 'restored and damaged vote directories' },
  },
  {
    name: 'demo',
    packages: ['drills', 'endophyte', 'ram', 'lan', 'vms', 'gateway'],
    needs: ['root', 'qemu'],
    short: {
      covers: 'the demo and the failover drill, and an interrupted drill',
      isExclusive: true,
    },
    long: {
      covers:
        'the demo on two machines, a restarting daemon, an interrupted demo, and `drill rebalance`',
      isExclusive: true,
    },
  },
  {
    name: 'density',
    packages: ['vms', 'endophyte', 'compose'],
    needs: ['root', 'qemu'],
    short: {
      covers:
        'two projects with little memory, a power loss, endless allocation, and the boot order',
      isExclusive: true,
    },
    long: {
      covers: 'sixteen projects on 8 GiB, their boots on one core, and the modes that reboot',
      needs: ['curl'],
      isExclusive: true,
    },
  },
  {
    name: 'deploy',
    packages: ['compose', 'images'],
    needs: ['root', 'qemu', 'registry', 'acme'],
    tests: ['packages/compose/test/{,!(component)/**/,component/{,!(updates)/**/}}*.node.spec.ts'],
    short: { covers: '`deploy`, its plan, and the engine without a guest' },
    long: {
      covers: 'templates of app stores, shares, `--follow` and a serial device, in real guests',
      needs: ['nas'],
    },
  },
  {
    name: 'disks',
    packages: ['lan', 'vms', 'storage', 'compose'],
    needs: ['root', 'qemu'],
    short: { covers: 'the life of a VM on a volume, and a boot from an older copy' },
    long: { covers: 'changed and full disks of Compose guests, and the older copy of a project' },
  },
  {
    name: 'doctor',
    packages: ['drills', 'node'],
    needs: ['root', 'qemu'],
    tests: systemTests('drills'),
    short: { covers: '`doctor`, its report without guests, and the parts of the drills' },
    long: { covers: 'a report with all measurements, and a silent package server' },
  },
  {
    name: 'endophyte',
    packages: ['endophyte', 'ram', 'lease'],
    needs: ['root', 'qemu', 'tpm'],
    tests: systemTests('endophyte', 'ram', 'lease'),
    short: { covers: 'the active host and the standby, with real QEMUs' },
    long: { covers: 'PostgreSQL through the loss of each host and of all, and 20 power cuts' },
  },
  {
    name: 'edge',
    packages: ['fabric', 'rhizomorph', 'gateway', 'lan', 'vpn'],
    needs: ['root'],
    reads: ['packages/node/test/homes-kit.ts'],
    short: { covers: 'two homes behind NAT form a network through a member, and through an edge' },
    long: {
      covers:
        'both at 20 and 120 ms, and a download and the VPN through a restart and a pulled plug',
      needs: ['qemu', 'acme', 'browser'],
    },
  },
  {
    name: 'etcd',
    packages: ['etcd', 'grpc', 'spores'],
    needs: ['root', 'stock-programs'],
    tests: systemTests('etcd'),
    short: { covers: "the etcd API beside a real etcd, and under Kubernetes' API server" },
    long: { covers: 'its history under kills and partitions', steps: [exitCode('etcd-faults')] },
  },
  {
    name: 'examples',
    packages: ['spores', 'raft', 'lease', 'consensus', 'ram', 'rhizomorph', 'storage', 'node'],
    needs: ['root', 'qemu', 'arm64'],
    reads: ['examples/**', '{packages,components}/*/package.json', 'scripts/build/**'],
    short: {
      covers: 'publishing to Verdaccio, and the libraries, the demo and the examples from there',
      steps: [tap('check:examples')],
    },
    long: { covers: 'the whole demo, and 20 kills of each example' },
  },
  {
    name: 'health',
    packages: ['events', 'traces', 'drills', 'node', 'management'],
    needs: ['root'],
    short: { covers: '`drill health`, the history, alerts and traces' },
    long: { covers: 'more trials of the drill' },
  },
  {
    name: 'https',
    packages: ['https', 'compose'],
    needs: ['root', 'qemu', 'acme'],
    tests: systemTests('https'),
    short: { covers: 'one project with certificates from Pebble, and a renewal' },
    long: {
      covers: 'two projects, Chromium, the deaths of both machines, a stall, and a rollback',
      needs: ['browser'],
    },
  },
  {
    name: 'images',
    packages: ['images'],
    needs: ['root', 'qemu', 'registry'],
    tests: systemTests('images'),
    short: { covers: 'imports, pulls and the guests that are built from Debian' },
    long: {
      covers: 'a stock Debian through ten deaths, a move and a power cut, on two QEMUs',
      needs: ['mmdebstrap'],
      isExclusive: true,
    },
  },
  {
    name: 'kubernetes',
    packages: ['kubernetes', 'cni', 'csi', 'etcd', 'compose'],
    needs: ['root', 'qemu', 'pods', 'stock-programs'],
    reads: ['docs/how-to/move-to-kubernetes.md'],
    short: { covers: 'a cluster of three machines through a power failure', isExclusive: true },
    long: {
      covers: 'a recovery after all machines are lost, 1,000 services, and moving a project',
      isExclusive: true,
    },
  },
  kvm('kvm', 'debian-13', tap('check:kvm')),
  {
    name: 'kvm-arm64',
    packages: ['endophyte', 'ram', 'vms', 'compose', 'images'],
    needs: ['root', 'qemu', 'mmdebstrap', 'arm64-guest'],
    reads: ['e2e/kvm/**'],
    short: {
      covers: 'a guest starts under KVM in an emulated arm64 machine',
      steps: [tap('test:kvm-arm64')],
    },
    long: { covers: 'a project on two hosts there, through a pulled plug' },
  },
  kvm('kvm-debian-12', 'debian-12'),
  kvm('kvm-no-uffd', 'no-userfaultfd'),
  {
    name: 'lan',
    packages: ['gateway', 'endpoints', 'lan', 'vms'],
    needs: ['root', 'qemu'],
    tests: systemTests('gateway', 'endpoints', 'lan'),
    short: { covers: 'virtual IPs and services, between real kernels' },
    long: { covers: 'every failure of a gateway' },
  },
  {
    name: 'lan-device',
    packages: ['gateway', 'lan', 'vms', 'compose', 'images', 'endophyte'],
    needs: ['root', 'qemu', 'discovery'],
    reads: ['e2e/lan-device/**', 'components/lan/test/reachability/**'],
    short: { covers: 'a card on the LAN with avahi, SSDP and dnsmasq, without a guest' },
    long: { covers: 'a project and a VM with such a card, through a pulled plug' },
  },
  {
    name: 'links',
    packages: ['rhizomorph', 'fabric'],
    needs: ['root'],
    tests: systemTests('rhizomorph', 'fabric'),
    short: { covers: 'links between daemons, `drill network`, and rented servers with firewalls' },
    long: { covers: 'five nodes, and more steps on rented servers' },
  },
  {
    name: 'maintenance',
    packages: ['management', 'lan', 'vms', 'drills'],
    needs: ['root', 'qemu'],
    short: { covers: 'drains, reboots, `shutdown` and placement without guests' },
    long: {
      covers: 'drains and `shutdown` under guests, and `drill upgrade`',
      steps: [exitCode('mycelium', 'drill', 'upgrade')],
    },
  },
  {
    name: 'membership',
    packages: ['identity', 'fabric', 'spores', 'node', 'membership'],
    needs: ['root'],
    tests: systemTests('identity'),
    short: { covers: 'joins, names, node types, key rotation and revocation' },
    long: { covers: 'a missed key rotation without a witness' },
  },
  {
    name: 'models',
    packages: [],
    needs: ['spin'],
    reads: ['models/*.pml'],
    short: {
      covers: 'the models of hung disks and paused processes, and their known bugs',
      steps: [tap('check:models')],
    },
    long: { covers: 'nothing' },
  },
  {
    name: 'native',
    packages: ['ram'],
    needs: [],
    short: { covers: 'the C++ tests under ASan and UBSan', steps: [tap('check:native')] },
    long: {
      covers: 'the same tests in emulated arm64 guests, with pages of 4 and 16 KiB',
      steps: [tap('check:native'), tap('arm64-guest'), tap('arm64-guest', '--flavor', 'arm64-16k')],
    },
  },
  {
    name: 'node',
    packages: ['node', 'management', 'membership', 'setup', 'access', 'events', 'page', 'spores'],
    needs: ['root', 'qemu'],
    tests: systemTests('node', 'component', 'interface'),
    short: { covers: "the daemon's start, its commands and their errors" },
    long: { covers: 'a clock skew between members' },
  },
  {
    name: 'own-coverage',
    packages: Object.keys(OWN_COVERAGE),
    needs: ['root', 'acme', 'places'],
    reads: Object.keys(OWN_COVERAGE).map((name) => packagePath(`${name}/test/**`)),
    short: {
      covers: "that these packages' own tests run 80 % of their lines",
      steps: [tap('check:own-coverage')],
    },
    long: { covers: 'nothing' },
  },
  {
    name: 'packaging',
    packages: PACKAGE_NAMES,
    // The example in the README of `ceph` starts a cluster.
    needs: ['root', 'arm64', 'ceph', 'mmdebstrap'],
    reads: [
      'scripts/{build,package}/**',
      'README.md',
      '{packages,components}/*/{README.md,ADVANCED.md,examples/*}',
      ...readSessions().keys(),
    ],
    short: {
      covers: "arm64, Wine, the tarballs, the Debian package, and the docs' programs",
      steps: [
        tap('check:arm64'),
        tap('check:prebuilds'),
        exitCode('check:publint'),
        tap('check:pack'),
        tap('check:tarball'),
        tap('check:portability'),
        tap('check:package'),
        tap('check:git'),
      ],
    },
    long: { covers: 'lintian, and a daemon on emulated arm64', needs: ['lintian'] },
  },
  {
    name: 'plugs',
    packages: ['endophyte', 'ram', 'gateway', 'volume', 'vms', 'storage', 'lease'],
    needs: ['root', 'qemu'],
    reads: ['packages/endophyte/test/{network,programs}/**'],
    short: {
      covers: 'three pulled plugs with replicated memory, and two under PostgreSQL on a volume',
      isExclusive: true,
    },
    long: { covers: '100 pulled plugs of each kind', isExclusive: true },
  },
  {
    name: 'pods',
    packages: ['kubernetes', 'cni', 'csi'],
    needs: ['root', 'pods', 'stock-programs'],
    tests: systemTests('kubernetes', 'cni', 'csi'),
    short: { covers: 'the network and the volumes of pods, and the supervisor of Kubernetes' },
    long: { covers: 'nothing' },
  },
  {
    name: 'processes',
    packages: ['processes'],
    needs: ['root'],
    tests: systemTests('processes'),
    short: {
      covers: 'lock-step processes: a frozen leader, a killed follower, a move, a power cut',
    },
    long: { covers: 'both kinds of death in both roles, and an automatic replacement' },
  },
  {
    name: 'project-network',
    packages: ['compose', 'gateway', 'names', 'lan', 'vms'],
    needs: ['root', 'qemu'],
    short: { covers: "the network's own address on the LAN" },
    long: { covers: 'leased and shared addresses, private networks and a late passt, with guests' },
  },
  {
    name: 'released-hosts',
    packages: ['node', 'lan', 'vms', 'endophyte', 'management'],
    needs: ['root', 'qemu'],
    short: {
      covers: 'a VM of the latest release survives an update, an upgrade and its undo',
      steps: [tap('released-hosts')],
    },
    long: {
      covers: 'every release: upgrades, mixed networks, and a Compose project',
      isExclusive: true,
    },
  },
  {
    name: 'deployments',
    packages: ['spores', 'raft', 'lease', 'disk', 'rhizomorph', 'ram', 'storage', 'consensus'],
    needs: ['root'],
    short: {
      covers: 'the libraries in containers that restart, grow, shrink, block and share a directory',
    },
    long: { covers: 'emptied directories, more blocked event loops, and three members to one' },
  },
  {
    name: 'secure-boot',
    packages: ['endophyte', 'vms', 'images', 'backup'],
    needs: ['root', 'qemu', 'tpm', 'mmdebstrap'],
    short: { covers: 'Debian unlocks LUKS by its TPM, also after a takeover and a power cut' },
    long: { covers: 'moves, rollbacks, clones, restores, `--survive disk`, and refusals' },
  },
  {
    name: 'shared-state',
    packages: ['spores', 'raft', 'places', 'disk'],
    needs: ['root', 'places'],
    tests: systemTests('spores', 'raft', 'places', 'disk'),
    // A store's thousand clients share one process, which needs a whole core for their pings.
    short: {
      covers: 'the shared state and its witnesses: drills, a frozen disk, and a restore',
      isExclusive: true,
    },
    long: {
      covers: 'known bugs in the drill, more disk faults, and witnesses on three S3 servers',
      isExclusive: true,
      needs: ['place-servers'],
    },
  },
  {
    name: 'simulations',
    packages: [
      ...['consensus', 'endophyte', 'identity', 'processes'],
      ...['raft', 'rhizomorph', 'spores', 'storage'],
    ],
    needs: [],
    tests: packageTests(
      'consensus/test/decisions.sim',
      'consensus/test/founding.sim',
      'endophyte/test/disk.sim',
      'identity/test/core/audit-checker.property',
      'identity/test/core/facts-state.property',
      'processes/test/processes.sim',
      'raft/test/known-bugs.sim',
      'raft/test/raft.sim',
      'rhizomorph/test/known-bugs.sim',
      'spores/test/known-bugs.sim',
      'spores/test/lists.sim',
      'spores/test/misuse.property',
      'spores/test/pair.sim',
      'spores/test/pair-stalls.sim',
      'spores/test/primary.sim',
      'storage/test/storage.sim',
    ),
    short: { covers: 'the searches that take more than ten seconds, with every fourth known bug' },
    long: { covers: 'more seeds, and every known bug' },
  },
  {
    name: 'sites',
    packages: ['spores', 'storage', 'vms', 'events', 'management', 'fabric', 'drills'],
    needs: ['root', 'qemu'],
    short: {
      covers: 'sites and trust domains, 30 s of a lossy link, and a VM whose site is lost',
      isExclusive: true,
    },
    long: {
      covers: 'half an hour of that link, and a project whose site is lost',
      isExclusive: true,
    },
  },
  {
    name: 'snapshots',
    packages: ['backup', 'lan', 'vms', 'drills'],
    needs: ['root', 'qemu'],
    short: { covers: 'snapshots and backups of VMs, and `drill backup`' },
    long: { covers: 'disks through deaths, and projects after a failed migration or a total loss' },
  },
  {
    name: 'soak',
    packages: ['management', 'lan', 'vms', 'drills'],
    needs: ['root', 'qemu'],
    short: { covers: 'each kind of step of `drill soak`, without a guest' },
    long: {
      covers: 'its whole hour with a project, without a bound on the waits',
      steps: [exitCode('mycelium', 'drill', 'soak', '--aim', '0')],
    },
  },
  {
    name: 'ssh',
    packages: ['ssh', 'access'],
    needs: ['root', 'qemu'],
    short: { covers: 'OpenSSH and `docker` on a daemon, without a guest' },
    long: { covers: "the same on a real guest, at the network's address" },
  },
  {
    name: 'stalls',
    packages: ['endophyte', 'lease', 'vms', 'lan', 'storage', 'spores', 'raft', 'drills'],
    needs: ['root', 'qemu'],
    short: { covers: 'guests of each mode under a hung and a failing disk', isExclusive: true },
    long: {
      covers: 'each fault on a leader and a follower, a sleeping witness, overload, and resyncs',
      isExclusive: true,
    },
  },
  {
    name: 'systemd',
    packages: ['node', 'management', 'setup'],
    needs: ['root', 'qemu', 'mmdebstrap'],
    short: {
      covers: '`up`, `join` and `witness add` under systemd on stock Debian 12',
      steps: [tap('systemd-guest', 'setup')],
    },
    long: { covers: 'all parts of e2e/systemd/test.ts', steps: [tap('systemd-guest')] },
  },
  {
    name: 'takeover',
    packages: ['endophyte', 'ram', 'lease', 'drills'],
    needs: ['root', 'qemu'],
    short: { covers: 'faults of real host processes, and `drill memory`', isExclusive: true },
    long: {
      covers: 'a standby that fails repeatedly, a lost lease server, and a corrupted page',
      isExclusive: true,
    },
  },
  {
    name: 'tooling',
    packages: ['simulator'],
    needs: ['qemu'],
    reads: ['scripts/**', '*.{json,ts}', '.*.{json,jsonc,mjs}', '{packages,components}/*/bench/**'],
    short: {
      covers: 'the scripts of this repository, and that its checks detect violations',
      steps: [
        tap('check:ci'),
        tap('check:ci-report'),
        tap('check:schedule'),
        tap('check:line-markers'),
        tap('check:usage'),
        tap('check:bootstrap'),
        tap('check:sim'),
        tap('check:bench'),
        tap('check:ended'),
        tap('check:rules'),
      ],
    },
    long: { covers: 'violations for the slow checks too' },
  },
  {
    name: 'tasks',
    packages: ['tasks', 'processes', 'names'],
    needs: ['root'],
    short: { covers: 'WASI tasks by HTTP, and `task map` on three workers through a pulled plug' },
    long: {
      covers: 'a container with and without a grant, and a module and an input of 256 MiB',
      needs: ['qemu', 'curl'],
    },
  },
  {
    name: 'tutorial',
    packages: ['page', 'compose', 'node', 'membership', 'setup'],
    needs: ['root', 'qemu', 'registry', 'browser'],
    // Its nodes run at terminals, and so would take most CPU time from another subject.
    short: {
      covers: 'the tutorials in bare namespaces, and every screen of the web page',
      isExclusive: true,
    },
    long: {
      covers: "the page's main actions, and a project from a pasted file",
      isExclusive: true,
    },
  },
  {
    name: 'updates',
    packages: ['compose', 'images', 'vms', 'events'],
    needs: ['root', 'qemu', 'registry'],
    tests: ['packages/compose/test/component/updates/*.node.spec.ts'],
    short: { covers: 'checks, scheduled updates and power failures in them, with a fake engine' },
    long: { covers: 'good and bad images and systems in a real guest, beside PostgreSQL' },
  },
  {
    name: 'upgrade',
    packages: ['management', 'node'],
    needs: [],
    short: { covers: 'upgrades, and settings that are rolled over a network' },
    long: { covers: 'further restarts and steps' },
  },
  {
    name: 'vms',
    packages: ['lan', 'vms', 'endophyte'],
    needs: ['root', 'qemu'],
    tests: systemTests('vms'),
    short: { covers: "hosts, a VM's screen, and a power failure right after a move" },
    long: {
      covers: 'manifests, moves, incompatible QEMUs, and the screen with UEFI',
      needs: ['browser', 'vnc'],
    },
  },
  {
    name: 'volume-faults',
    packages: ['storage', 'drills'],
    needs: ['root', 'qemu'],
    short: { covers: '`drill volume` with a frozen owner, and a frozen disk', isExclusive: true },
    long: {
      covers: 'every fault and power cuts under fio, ext4 and SQLite, also on Ceph',
      steps: [exitCode('storage-faults')],
      needs: ['ceph'],
      isExclusive: true,
    },
  },
  {
    name: 'volumes',
    packages: ['storage', 'nbd', 'volume', 'disk'],
    needs: ['root', 'qemu'],
    tests: systemTests('storage', 'nbd', 'volume'),
    short: { covers: 'replicated volumes, their commands and mounts' },
    long: { covers: 'power cuts under fio and plain files' },
  },
  {
    name: 'vpn',
    packages: ['vpn', 'gateway'],
    needs: ['root', 'qemu'],
    tests: systemTests('vpn'),
    short: { covers: 'a restart, a killed daemon and a killed WireGuard, without a guest' },
    long: { covers: 'a connection to a project through five failures of the holder' },
  },
  {
    name: 'week',
    packages: ['drills', 'compose', 'events', 'backup', 'lan', 'management', 'vms'],
    // Without restic, the verdict warns that old backups are not deleted.
    needs: ['root', 'qemu', 'places'],
    short: { covers: '`drill week` with one deploy, whose machine loses power' },
    long: {
      covers: 'five seeds with sick machines, and five known bugs to find',
      isExclusive: true,
    },
  },
]
