/** The command lines with which hostile-output.node.spec.ts runs the declared commands. */
import { dirname } from 'node:path'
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
  'it changes this machine': [
    ...['install', 'edge disable', 'edge enable', 'volume mount', 'volume unmount'],
  ],
  'it asks a remote node': ['login', 'logout'],
  'it writes the answers into a file': ['support-bundle'],
}

/** The commands that run only against a daemon that fails, by the reason why they get no result. */
export const ONLY_FAILING: Readonly<Record<string, readonly string[]>> = {
  'it needs a disk, a registry or a screen': ['backup files', 'image pull', 'vm screen'],
  "it would change this machine's unit, and prints like enable": ['kubernetes disable'],
  'it relays raw bytes': ['cp', 'exec', 'process attach', 'process logs'],
}

const NODE = '12D3KooWCw3DKrJ24qA1mK5CzNvu9eRiGyddxiS338uTArUcM9Fs'
/** The contents of the files that a command line names as `@NAME`. `@new` does not exist. */
const FILES: Readonly<Record<string, string | Uint8Array>> = {
  compose: 'name: x\nservices: { web: { image: registry.invalid/x } }',
  // An empty `_start` that imports its memory as a prepared module does, so it needs no wasm-opt.
  module: Buffer.from(
    '\0asm\x01\0\0\0\x01\x04\x01\x60\0\0\x02\x1e\x01\x12mycelium_process_1\x06memory\x02\0\x01' +
      '\x03\x02\x01\0\x07\x0a\x01\x06_start\0\0\x0a\x04\x01\x02\0\x0b',
  ),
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
  cp: 'x/x:/x @new',
  'data ls': 'x/x:/',
  'data rm': 'x/x:/x',
  deploy: '@compose',
  'domain set': 'x --dns x --env-file @env',
  drain: 'x --plan',
  'etcd admit': 'x @new',
  exec: 'x x x',
  'identity backup': '@new --passphrase-file @text',
  'image import': 'x @text --format container',
  'image pull': 'registry.invalid/x',
  'kv backup': '@new',
  'kv get': 'x --prefix --limit 3',
  'kv put': 'x x',
  'kv txn': '--file @txn',
  'members add': NODE,
  'members demote': NODE,
  'members promote': NODE,
  'members remove': NODE,
  'node set': 'x --name x --label x',
  'node type': 'x full',
  'process change': 'x --cpu-seconds 1',
  'process run': '@module --name x',
  'propose rotate': 'network-key',
  reboot: 'x --plan',
  rejoin: '--token-file @text',
  resume: 'x',
  revoke: NODE,
  run: 'registry.invalid/x',
  'service find': 'x',
  'snapshot take': 'x',
  'ssh add': 'x @key',
  'task map': '@module --inputs @folder --results @new',
  'task run': '@text',
  update: 'x',
  'upgrade apply': '@text --no-wait',
  'upgrade renew': '--no-wait',
  'upgrade resume': '--no-wait',
  'upgrade undo': '--no-wait',
  'vm change': 'x --cpus 2',
  'vm protect': 'x --standbys 1',
  'vm screen': 'x --screenshot @new',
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
    if (word === '@folder') return dirname(place.put('folder/file', 'content'))
    const content = FILES[word.slice(1)]
    return content === undefined ? place.path(crypto.randomUUID()) : place.put(word, content)
  })
  const yes = options.filter(({ long }) => long === '--yes').map(() => '--yes')
  // Some commands pass all words after their arguments on to a program.
  return [...name.split(' '), ...yes, '--data-dir', place.folder, ...words]
}

function leavesOf(group: Command, prefix = ''): [string, Command][] {
  return group.commands.flatMap((one): [string, Command][] =>
    one.commands.length > 0
      ? leavesOf(one, `${prefix}${one.name()} `)
      : [[prefix + one.name(), one]],
  )
}
