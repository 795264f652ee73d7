/** What a command's help says beyond its summary and its options. */

const NODE_TYPES =
  'A full node is always on, and can replicate the shared state and vote. A light node ' +
  'contributes spare resources, and does neither. A client only uses the network, and needs no ' +
  'open port.'

/** Sets of commands that are easily confused. The help of each one lists the others. */
export const SIMILAR: readonly (readonly string[])[] = [
  ['up', 'init', 'install'],
  ['log', 'logs', 'events'],
  ['node', 'nodes', 'members'],
  ['update', 'upgrade'],
  ['restore', 'recover', 'rollback'],
  ['status', 'overview', 'doctor'],
  ['key', 'token', 'code'],
  ['volume', 'data'],
  ['drain', 'reboot', 'shutdown'],
]

/** The paragraph that follows the summary in a command's own help, by command path. */
export const NOTES: Readonly<Record<string, string>> = {
  up:
    'On a machine that is in no network, it offers to create one and to install a systemd ' +
    'service. With the service, it returns when the node runs. Otherwise it runs the node in ' +
    'this terminal until Ctrl-C or SIGTERM.',
  init: NODE_TYPES,
  join:
    'In a code, letter case, dashes and spaces do not matter. O is read as 0, and I and L as 1. ' +
    'The node that made it must accept TCP 7752, and both machines mDNS (UDP 5353). Give --at if ' +
    'they are in different IPv4 subnets, multicast does not pass, or either node listens only on ' +
    'loopback. Use a token if this machine has untrusted users, who can read command lines. ' +
    '--at and --systemd are only for a code: after a token, run mycelium up --systemd.',
  demo:
    'After SIGKILL, a directory mycelium-demo-* remains in the temporary directory. The same ' +
    "user's next demo removes it.",
  'token create': NODE_TYPES,
  'code create':
    'A code admits one node within one hour, and five wrong tries end it. It stays valid if a ' +
    'join fails for another reason, such as a wrong clock. A node can have 64 open codes. ' +
    NODE_TYPES,
  deploy:
    'For a WASI module, --memory limits its memory and files together, from 64 to 256 MiB. The ' +
    'options of projects and VMs are refused for it.',
  'vm create':
    'With --survive disk, --standbys counts the nodes that are ready to boot the VM, each of ' +
    'which has a replica of its disk. --shutdown-timeout is at most 480.',
  image: 'A project needs no such image: deploy pulls the images of its containers.',
  service: 'The command ps lists the services of a Compose project.',
  network: 'These networks connect containers. The command nodes lists the machines.',
  'volume create': 'In a size, G and GiB are powers of 1,024, and GB is a power of 1,000.',
  'service register':
    '--instance tells the instances of one service on one node apart. An instance has up to 8 ' +
    'endpoints, each a URL, a multiaddr or HOST:PORT.',
  'task run': '--liars is from 1 to 15, and one more node than that must give the same result.',
  'task map':
    'It skips the inputs that have a result, and exits with 1 if one has failed. The files that ' +
    'a program writes to /out go into a directory beside its result, with the suffix .files.',
  'process run':
    'A name has 1 to 63 of a-z, 0-9 and -. A port alone is on 127.0.0.1, and 0 picks a free one. ' +
    '--env without a value takes it from your shell, which keeps a secret out of the command ' +
    'line. HOME is / unless you set it. --copy puts a file at /NAME by default, and the process ' +
    'never touches the original.',
  'bridge export':
    '--mbit limits all connections of the export together, and connections beyond --streams are ' +
    'reset. --dir is an absolute path that is empty, does not exist yet, or has this store ' +
    'already. On another node, it must be below /mnt or its allowedDirectories. Under systemd, ' +
    'the service must be allowed to write there.',
  'kv get':
    '--prefix reads all keys at a single revision. To page through a consistent state, give ' +
    '--revision with --after.',
  'kv watch': 'If the program that reads the output exits, the watch ends at the next change.',
  members:
    'These commands record a request, which the leader applies when it can. It makes one change ' +
    'at a time, and never one that would leave no reachable majority.',
  'drill soak':
    '--minutes is from 0.01 to 10,080, and steps that take longer than the interval extend it. ' +
    'Lower --aim if you shorten the interval.',
}
