/** The command lines with which hostile-output.node.spec.ts runs the declared commands. */
import type { Command } from 'commander'
import { createProgram } from '../src/cli/program.ts'
import type { Place } from './commands-kit.ts'

/** The commands and groups that are not run against the fake daemon, by reason. */
export const NOT_RUN: Readonly<Record<string, readonly string[]>> = {
  'it asks no daemon': [
    ...['completion', 'config validate', 'context', 'component pack', 'evidence check'],
    ...['process prepare', 'release', 'volume relay-program'],
  ],
  'it needs a stopped daemon': [
    ...['init', 'join', 'identity restore', 'kv compare', 'kv restore', 'recover'],
  ],
  'it starts nodes or programs': ['demo', 'doctor', 'drill', 'internal', 'up'],
  'it inspects or changes this machine': [
    ...['install', 'kubernetes disable', 'kubernetes enable', 'support-bundle'],
    ...['edge disable', 'edge enable', 'volume mount', 'volume unmount'],
  ],
  'it connects to other servers, or listens': [
    ...['image pull', 'login', 'logout', 'run', 'vm screen'],
  ],
  'it waits for a state that the fake daemon never reaches': ['resume'],
  'it relays raw bytes': ['cp', 'exec', 'process attach', 'process logs'],
  'it needs a real project, image, disk, module or token': [
    ...['backup files', 'deploy', 'image import', 'process run', 'rejoin', 'task map'],
  ],
}

const NODE = '12D3KooWCw3DKrJ24qA1mK5CzNvu9eRiGyddxiS338uTArUcM9Fs'
/** The contents of the files that a command line names as `@NAME`. Other such files are new. */
const FILES: Readonly<Record<string, string>> = {
  text: 'correct horse battery staple',
  ceph: 'A'.repeat(40),
  env: 'NAME=value',
  txn: '{"success":[]}',
  key: 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl',
}

/** The words of the commands for which `x` as each argument is not enough. */
const WORDS: Readonly<Record<string, string>> = {
  'alert add': 'ntfy x',
  'alert heartbeat': 'x',
  'backup to': '@new',
  'bridge accept': 'x --token-file @text',
  'ceph add': '--monitors x --pool x --key-file @ceph',
  'component add': '@text',
  'config rollback': '1 --no-wait',
  'config set': 'x x --no-wait',
  'config show': '--effective',
  'config unset': 'x --no-wait',
  'data ls': 'x/x:/',
  'data rm': 'x/x:/x',
  'domain set': 'x --dns x --env-file @env',
  drain: 'x --plan',
  'etcd admit': 'x @new',
  'identity backup': '@new --passphrase-file @text',
  'kv backup': '@new',
  'kv get': 'x --prefix --limit 2',
  'kv put': 'x x',
  'kv txn': '--file @txn',
  'members add': NODE,
  'members demote': NODE,
  'members promote': NODE,
  'members remove': NODE,
  'node set': 'x --name x --label x',
  'node type': 'x full',
  'process change': 'x --cpu-seconds 1',
  'propose rotate': 'network-key',
  reboot: 'x --plan',
  revoke: NODE,
  'service find': 'x',
  'snapshot take': 'x',
  'ssh add': 'x @key',
  'task run': '@text',
  update: 'x',
  'upgrade apply': '@text --no-wait',
  'upgrade renew': '--no-wait',
  'upgrade resume': '--no-wait',
  'upgrade undo': '--no-wait',
  'vm change': 'x --cpus 2',
  'vm protect': 'x --standbys 1',
  'volume change': 'x --copies 1',
  'volume create': 'x --size 1G',
  'volume resize': 'x --size 1G',
  'witness add': '@new',
}

/** All commands of the program that have no subcommands, by their full names. */
export const COMMANDS: ReadonlyMap<string, Command> = new Map(
  leavesOf(createProgram(process, () => async () => {})),
)

/** The names of the commands that {@link NOT_RUN} does not list. */
export const RUN: readonly string[] = [...COMMANDS.keys()].filter(
  (name) => !Object.values(NOT_RUN).some((listed) => listed.some((one) => isIn(name, one))),
)

/** Returns whether a command is `listed`, or in the group of that name. */
export function isIn(name: string, listed: string): boolean {
  return `${name} `.startsWith(`${listed} `)
}

/** Returns a valid command line, whose files are in `place`. */
export function commandLineOf(name: string, place: Place): string[] {
  const { registeredArguments, options } = COMMANDS.get(name)!
  const given = WORDS[name]?.split(' ') ?? [
    ...registeredArguments.filter(({ required }) => required).map(() => 'x'),
    ...options.filter(({ mandatory }) => mandatory).map(({ long }) => `${long}=x`),
  ]
  const words = given.map((word) => {
    if (!word.startsWith('@')) return word
    const content = FILES[word.slice(1)]
    return content === undefined ? place.path(crypto.randomUUID()) : place.put(word, content)
  })
  const yes = options.filter(({ long }) => long === '--yes').map(() => '--yes')
  return [...name.split(' '), ...words, ...yes, '--data-dir', place.folder]
}

function leavesOf(group: Command, prefix = ''): [string, Command][] {
  return group.commands.flatMap((one): [string, Command][] =>
    one.commands.length > 0
      ? leavesOf(one, `${prefix}${one.name()} `)
      : [[prefix + one.name(), one]],
  )
}
