/** The layout of `--help`: command groups, their order, notes and examples. */
import { type Command, Help, type HelpConfiguration } from 'commander'
import { NOTES } from './help-notes.ts'

/** The built-in commands under their headings, in the order in which the help lists them. */
const GROUPS: Readonly<Record<string, readonly string[]>> = {
  'Get started:': ['init', 'join', 'up', 'status', 'demo', 'doctor'],
  'Applications:': [
    'deploy',
    'run',
    'ps',
    'logs',
    'exec',
    'cp',
    'data',
    'start',
    'stop',
    'restart',
    'update',
    'rm',
  ],
  'Snapshots and backups:': ['snapshot', 'clone', 'rollback', 'backup', 'restore', 'recover'],
  'Resources:': [
    'vm',
    'image',
    'volume',
    'ceph',
    'domain',
    'https',
    'share',
    'network',
    'lan',
    'service',
    'endpoint',
    'task',
    'process',
    'kubernetes',
  ],
  'Network:': [
    'nodes',
    'node',
    'token',
    'code',
    'links',
    'witness',
    'identity',
    'rejoin',
    'leave',
    'revoke',
    'secrets',
  ],
  'Access:': [
    'login',
    'logout',
    'whoami',
    'context',
    'person',
    'key',
    'namespace',
    'ca',
    'vpn',
    'edge',
    'ssh',
    'bridge',
  ],
  'Monitoring:': ['page', 'overview', 'events', 'alert'],
  'Maintenance:': ['drain', 'resume', 'reboot', 'capacity', 'rebalance', 'upgrade', 'release'],
  'Shared state:': ['kv', 'members', 'lease', 'etcd'],
  'Governance:': ['propose', 'approve', 'reject', 'decisions', 'trust', 'evidence'],
  'Operations:': [
    'install',
    'config',
    'component',
    'log',
    'audit',
    'support-bundle',
    'drill',
    'bench',
    'completion',
    'help',
  ],
}

/** The heading of all other commands, which come from third-party components. It is listed last. */
const OTHER_GROUP = 'Third-party components:'

type Example = readonly [purpose: string, args: string]

/** Examples by command path. The empty path is the top-level help. */
const EXAMPLES: Readonly<Record<string, readonly Example[]>> = {
  '': [
    ['Try a temporary one-node network', 'up --dev'],
    ['Deploy the Compose project in the current directory', 'deploy'],
    ['Run a container and publish its port', 'run --name web -p 8080:80 nginx'],
  ],
  init: [['Create a network named garden', 'init --name garden']],
  join: [
    ['Join with a code that "code create" printed on the same LAN', 'join 7QK4-FXM2-91TD'],
    ['Join with a token that "token create" printed on a member', 'join --token-file token.txt'],
  ],
  up: [
    ['Create a network and install the service, without questions', 'up --create --dhcp --systemd'],
    ['Run this node as a gateway to the VMs', 'up --gateway 10.77.0.1/24'],
    ['Try a temporary one-node network', 'up --dev'],
  ],
  deploy: [
    ['Show what deploying the current directory would do', 'deploy --plan'],
    ['Deploy a Compose file with two standbys', 'deploy -f compose.yaml --standbys 2'],
  ],
  run: [
    ['Run a web server and publish its port', 'run --name web -p 8080:80 nginx'],
    ['Run Redis with a volume', 'run --name cache -v data:/data redis'],
  ],
  cp: [
    ["Copy a service's directory to the current one", 'cp photos/web:/config .'],
    ['Fill a volume with the contents of a directory', 'cp ./pgdata/. photos/volume/db:/'],
    ['Save a volume as a tar archive', 'cp photos/volume/db:/ - > db.tar'],
  ],
  'vm create': [
    ['Run Redis in a VM whose memory survives a host failure', 'vm create cache --image redis'],
    [
      'Run PostgreSQL in a VM that reboots from a replicated disk',
      'vm create db --image postgres --survive disk',
    ],
  ],
  'volume create': [
    [
      'Create an encrypted volume with two replicas',
      'volume create data --size 10G --copies 2 --encrypt',
    ],
  ],
  lan: [
    ['Let your router assign the addresses', 'lan range dhcp'],
    ['Reserve addresses that your router does not hand out', 'lan range 192.168.1.240-249'],
    ["Use the gateways' own addresses, as on rented servers", 'lan range own'],
    ['Publish port 80 of the VM named web', 'lan publish web -p 80:80'],
  ],
  'witness add': [
    ['Use a directory that both machines mount from a NAS', 'witness add /mnt/nas/garden'],
    ['Use a WebDAV server', 'witness add davs://nas.example/garden --login-file login.txt'],
  ],
  'alert add': [
    ['Send alerts to a phone, by ntfy', 'alert add ntfy https://ntfy.example/garden'],
    ['Send them by mail', 'alert add mail smtps://mail.example --to me@example.org --login-file -'],
  ],
  drain: [
    ['Show what switching off nuc-1 would take and lose', 'drain nuc-1 --plan'],
    ['Drain one of two machines', 'drain nuc-1 --accept standby'],
  ],
  reboot: [['Reboot at night after system updates', 'reboot --when-needed 03:00-05:00']],
  upgrade: [['Bring all machines to a release', 'upgrade mycelium-1.4.0.tar']],
  release: [
    ['Make a key, and print its public half', 'release key owner.key'],
    ['Pack this program', 'release pack mycelium-1.4.0.tar --key owner.key --as 1.4.0'],
  ],
  propose: [
    ['Require at least two replicas of each volume', 'propose policy volumes.copies 2'],
    ['Let a quorum of full nodes decide on membership', 'propose policy membership quorum'],
  ],
}

/** The help settings that all commands inherit. Lists of commands show only their names. */
export const HELP: HelpConfiguration = {
  showGlobalOptions: true,
  subcommandTerm: (command) => command.name(),
  subcommandDescription: (command) =>
    command.name() === 'help'
      ? 'Show help for a command'
      : command.summary() || command.description(),
}

/** Groups the top-level help, and adds notes and examples. Call it after adding all commands. */
export function arrangeHelp(program: Command): void {
  const standard = new Help()
  const names = Object.values(GROUPS).flat()
  const rankOf = (command: Command): number => {
    const index = names.indexOf(command.name())
    return index === -1 ? names.length : index
  }
  const commands = standard.visibleCommands(program).sort((a, b) => rankOf(a) - rankOf(b))
  for (const command of commands) {
    const group = Object.entries(GROUPS).find(([, members]) => members.includes(command.name()))
    command.helpGroup(group?.[0] ?? (command.helpGroup() || OTHER_GROUP))
  }
  program.configureHelp({
    ...HELP,
    visibleCommands: () => commands,
    // By default, Commander orders the groups by when their first command was added.
    groupItems: (_added, visible, groupOf) => standard.groupItems(visible, visible, groupOf),
  })
  addDetails(program, [])
}

/** Returns the examples of a command such as `vm create`. */
export function examplesOf(path: string): readonly Example[] {
  return (Object.hasOwn(EXAMPLES, path) ? EXAMPLES[path] : undefined) ?? []
}

function addDetails(command: Command, words: readonly string[]): void {
  const path = words.join(' ')
  if (Object.hasOwn(NOTES, path)) {
    const summary = command.description()
    command.summary(summary).description(`${summary}\n\n${NOTES[path]}`)
  }
  const blocks = examplesOf(path).map(([purpose, args]) => `  # ${purpose}\n  mycelium ${args}`)
  if (blocks.length > 0) command.addHelpText('after', `\nExamples:\n${blocks.join('\n\n')}`)
  for (const inner of command.commands) addDetails(inner, [...words, inner.name()])
}
