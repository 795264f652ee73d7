/** The subjects that test VMs and Compose projects, and how clients reach them. */
import { exitCode, type Step, type Subject, systemTests, tap } from './subject.ts'

/** Returns the subject for one system of e2e/kvm/systems.ts. */
function kvm(name: string, system: string, start?: Step): Subject {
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
    long: { covers: 'its parts in e2e/kvm/systems.ts', steps: [tap('test:kvm', ...args)] },
  }
}

export const GUEST_SUBJECTS: readonly Subject[] = [
  {
    name: 'apps',
    packages: ['compose', 'images', 'vms', 'endophyte'],
    needs: ['root', 'qemu', 'mmdebstrap'],
    reads: ['packages/node/bench/apps/**'],
    short: { covers: "AVX, and the limits, modules and `sysctls` of a project's guest" },
    long: {
      covers:
        'a reboot, a comparison with a stock Docker host, and seven stacks through a power failure',
      needs: ['app-programs'],
      isExclusive: true,
    },
  },
  {
    name: 'compose',
    packages: ['compose', 'images', 'lan', 'vms', 'endophyte', 'gateway'],
    needs: ['root', 'qemu', 'registry'],
    short: { covers: 'a Compose project in a real guest, through a power failure' },
    long: {
      covers: '`stop`, an unchanged deploy, and `drill project` with every kind of failure',
      // There are eleven kinds. The test of shares combines the failures with the other roles.
      steps: [exitCode('mycelium', 'drill', 'project', '--kills', '11')],
    },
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
      covers:
        'sixteen projects on 8 GiB, one that grows, their boots on one core, and modes that reboot',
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
      covers:
        "a stock Debian through deaths, a move and a power cut, and a project guest's scripts",
      steps: [exitCode('test:compose-guest')],
      needs: ['mmdebstrap'],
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
      covers: 'its whole hour with a project, with 99.9 % of the answers within 2 s',
      steps: [exitCode('mycelium', 'drill', 'soak')],
      // An emulated guest that lacks CPU time answers late after each move.
      isExclusive: true,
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
    long: {
      covers: 'good and bad images and systems in a real guest, and a power cut in each step',
    },
  },
  {
    name: 'vms',
    packages: ['lan', 'vms', 'endophyte'],
    needs: ['root', 'qemu'],
    tests: systemTests('vms'),
    short: { covers: "hosts, and a VM's screen" },
    long: {
      covers: 'manifests, power failures after moves, incompatible QEMUs, and the screen with UEFI',
      needs: ['browser', 'vnc'],
    },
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
