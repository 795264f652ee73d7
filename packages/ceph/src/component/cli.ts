import { nodeNameOrId } from '@mycelium/component'
import { type AddCommand, checkArgument, plainCommands } from '@mycelium/component/cli'
import { CEPH_COMMANDS } from './commands.ts'

const listOf = (text: string): string[] => text.split(/[\s,]+/).filter(Boolean)
/** Also reads the notation of `ceph mon dump`, such as `[v2:HOST:3300/0,v1:HOST:6789/0]`. */
const monitorsOf = (text: string): string[] =>
  listOf(text).map((one) => one.replace(/^\[?(v[12]:.*:\d+)(?:\/0)?\]?$/, '$1'))

/** Adds `mycelium ceph`. */
export const addCeph: AddCommand = (program, act) => {
  const ceph = program.command('ceph').description('Store volumes in an existing Ceph cluster')
  const load = () => import('./cli-actions.ts')
  const add = plainCommands(ceph, act, CEPH_COMMANDS)
  add('ceph.add', {
    loadInput: async () => (await load()).readCluster,
    loadLines: async () => (await load()).addedLines,
  })
    .requiredOption(
      '--monitors <hosts>',
      'comma-separated monitors, as HOST or HOST:PORT',
      monitorsOf,
    )
    .requiredOption('--pool <name>', 'RBD pool for the volumes')
    .option('--user <name>', "Ceph user (default: the keyring's only user, or else mycelium)")
    .option('--key-file <file>', "file with the user's key or keyring, or - for standard input")
    .option(
      '--allow <nodes>',
      'comma-separated list of all nodes that get the key besides full nodes',
      (text) => listOf(text).map((node) => checkArgument(node, nodeNameOrId)),
    )
  add('ceph.show', { loadLines: async () => (await load()).clusterLines })
  add('ceph.remove', {
    lines: () => [
      'Ceph is removed from this network. Its key stays valid until you run ceph auth rm.',
      'Its images stay in the pool. If the setting volumeEngine is ceph, unset it.',
    ],
  }).option('--force', 'remove it although it has volumes, whose images stay in Ceph')
}
