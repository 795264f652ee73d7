import { access } from 'node:fs/promises'
import { join } from 'node:path'
import { examine, EXIT_FAILED, EXIT_OK, UsageError } from '@mycelium/component'
import {
  type AddCommand,
  addNodeOptions,
  addPlaceOptions,
  type CommandContext,
  integer,
  type NodeOptions,
  pathsOf,
  printVerbatim,
  readBounded,
  writeNewFile,
  yesOption,
} from '@mycelium/component/cli'
import { decodeText } from '@mycelium/component/core'
import { type Command, Option } from 'commander'
import * as z from 'zod'
import { runCommand, type CommandOptions, type CommandResult } from '../commands.ts'
import {
  checkArguments,
  checkKey,
  isKey,
  isPrefix,
  KEY_RULE,
  PREFIX_RULE,
  textOf,
} from './key-text.ts'
import { WITNESS_CACHE_FILE } from '../witness/constants.ts'
import { addGet } from './kv-get.ts'

/** The maximum size of a value. With its framing it must fit into one admin socket request. */
export const VALUE_BYTES_MAX = 700_000

/** The maximum size of a backup file: that of a snapshot. Its Base64 still fits into one string. */
export const BACKUP_BYTES_MAX: number = 256 * 2 ** 20

interface PutOptions extends NodeOptions {
  readonly file?: string
}

interface DeleteOptions extends NodeOptions {
  readonly prefix?: true
}

interface WatchOptions extends NodeOptions {
  readonly from?: number
}

interface TxnOptions extends NodeOptions {
  readonly file: string
}

interface RestoreOptions extends NodeOptions {
  readonly fromDisk?: true
  readonly yes?: true
}

/** Adds `mycelium kv get|put|del|watch|txn|backup|restore|compare`. */
export const addKv: AddCommand = (program, act) => {
  const kv = printVerbatim(program.command('kv')).description(
    'Read and write keys in the shared state',
  )
  kv.hook('preAction', (_, command) => {
    checkArguments(command)
  })
  addGet(kv, act)
  const put = kv
    .command('put')
    .description("Set a key's value")
    .argument('<key>', 'key to set')
    .argument('[value]', 'new value, unless --file is given')
    .option('--file <file>', 'read the value from this file; - for standard input')
  addNodeOptions(put).action(act((options: PutOptions, context) => putKey(put, options, context)))
  const del = kv
    .command('del')
    .description('Delete a key, or all keys with a prefix')
    .argument('<key>', 'key, or key prefix with --prefix')
    .option('--prefix', 'delete all keys with this prefix')
  addNodeOptions(del).action(
    act((options: DeleteOptions, context) => deleteKeys(del, options, context)),
  )
  const watch = kv
    .command('watch')
    .description('Print changes to keys with a prefix until Ctrl-C')
    .argument('[prefix]', 'key prefix (default: all keys)', '')
    .option(
      '--from <revision>',
      'also print past changes, starting from this revision',
      integer(1, Number.MAX_SAFE_INTEGER),
    )
  addNodeOptions(watch).action(
    act((options: WatchOptions, context) => watchKeys(watch, options, context)),
  )
  addNodeOptions(
    kv
      .command('txn')
      .description('Compare and change several keys atomically')
      .requiredOption(
        '--file <file>',
        'read the transaction from this JSON file; - for standard input',
      ),
  ).action(act(transact))
  addBackup(kv, act)
}

const addBackup: AddCommand = (kv, act) => {
  const backup = kv
    .command('backup')
    .description('Write the whole shared state to a file')
    .argument('<file>', 'file to write; must not exist')
  addNodeOptions(backup).action(
    act(async (options: NodeOptions, context) => {
      const [file = ''] = backup.args
      // In other commands `-` means a standard stream, so nobody means a file of that name.
      if (file === '-') throw new UsageError('a backup goes into a file: give its name')
      let revision = ''
      await writeNewFile(file, async () => {
        const init = { paths: pathsOf(options), signal: context.signal }
        const packed = await runCommand('kv.backup', {}, init)
        ;({ revision } = packed)
        return Buffer.from(packed.backup, 'base64')
      })
      context.result('mycelium.kv.backup/1', { file, revision }, () => [
        `${file} holds the state as of revision ${revision}`,
        'If all machines are lost, this file alone restores only keys and values.',
        context.typed(
          'For the rest, keep the identity of a full node too: mycelium identity backup FILE',
        ),
        'The data in volumes and on the disks of VMs and projects is in neither file.',
      ])
      return EXIT_OK
    }),
  )
  const restore = kv
    .command('restore')
    .description('Restore the shared state on this node after permanent quorum loss')
    .argument('[file]', 'file written by mycelium kv backup')
    .addOption(
      new Option('--from-disk', "restore from this node's own replica instead of a backup"),
    )
    .addOption(
      yesOption('confirm that the other voters are lost, and discard writes that only they had'),
    )
  addPlaceOptions(restore).action(
    act((options: RestoreOptions, context) => restoreState(restore, options, context)),
  )
  addCompare(kv, act)
}

const addCompare: AddCommand = (kv, act) => {
  const compare = kv
    .command('compare')
    .description('Show which replicas had a newer state than a restore would keep')
    .argument('[file]', "file written by mycelium kv backup; by default, this node's own replica")
  addPlaceOptions(compare).action(
    act(async (options: NodeOptions, context) => {
      const init = { paths: pathsOf(options), signal: context.signal, offline: context.offline }
      const result = await runCommand('kv.compare', await readBackup(compare.args[0]), init)
      context.result('mycelium.kv.compare/1', result, () => [
        ...result.newer.map(describeNewer),
        `seed files read: ${result.fileCount}; replicas with a newer state: ${result.newer.length}`,
      ])
      return EXIT_OK
    }),
  )
}

async function readBackup(file: string | undefined): Promise<CommandOptions<'kv.restore'>> {
  const what = { what: 'the backup', bytesMax: BACKUP_BYTES_MAX }
  const backup = file && (await readBounded({ file, ...what })).toString('base64')
  return backup === undefined ? {} : { backup }
}

async function restoreState(
  command: Command,
  options: RestoreOptions,
  context: CommandContext,
): Promise<number> {
  const [file] = command.args
  if ((file === undefined) === (options.fromDisk === undefined)) {
    throw new UsageError('give either the file of a backup or --from-disk')
  }
  const init = { paths: pathsOf(options), signal: context.signal, offline: context.offline }
  if (!options.yes) {
    // The comparison only adds to the refusal. The restore itself reports what made it fail.
    const { newer } = await access(join(init.paths.dataFolder, WITNESS_CACHE_FILE))
      .then(async () => await runCommand('kv.compare', await readBackup(file), init))
      .catch(() => ({ newer: [] }))
    throw new UsageError(
      'a restore replaces the shared state on all nodes, and discards newer writes. ' +
        newer.map((one) => `${describeNewer(one)}. `).join('') +
        'Use it only if most voters are permanently lost and will stay off; if so, give --yes',
    )
  }
  const result = await runCommand('kv.restore', await readBackup(file), init)
  context.result('mycelium.kv.restore/1', result, () => [
    ...importLines(result),
    `restored the shared state as of revision ${result.revision}, as group ${result.group}: ` +
      context.typed('start this node (mycelium up); the others join when they connect'),
  ])
  return EXIT_OK
}

function describeNewer(state: CommandResult<'kv.compare'>['newer'][number]): string {
  const { node, group, revision, writtenAt } = state
  return (
    `${node} had a newer state at ${new Date(writtenAt).toISOString()}: ` +
    `revision ${revision} of group ${group}`
  )
}

function importLines({ imported }: CommandResult<'kv.restore'>): string[] {
  if (imported === undefined) return []
  const { network, keyCount, etcdKeyCount, leftOut } = imported
  const rows = leftOut.map(({ what, count, names }) => {
    const more = count > names.length ? ` and ${count - names.length} more` : ''
    return `  ${what}: ${names.join(', ')}${more}`
  })
  return [
    `The backup is of another network, ${network}, so only keys and values were restored.`,
    `  keys of kv: ${keyCount}`,
    `  keys of the etcd API: ${etcdKeyCount}`,
    'Left out, because it belongs to that network:',
    ...rows,
    '  memberships, leases and the history of the keys',
    'To get all of it, run identity restore and then kv restore in an empty data directory.',
  ]
}

async function putKey(
  command: Command,
  options: PutOptions,
  context: CommandContext,
): Promise<number> {
  const [name = '', text] = command.args
  const { file } = options
  if ((text === undefined) === (file === undefined)) {
    throw new UsageError('give either a value or --file FILE')
  }
  const key = checkKey(name)
  const bytes =
    file === undefined
      ? Buffer.from(text ?? '')
      : await readBounded({ file, what: 'the value', bytesMax: VALUE_BYTES_MAX })
  if (bytes.length > VALUE_BYTES_MAX) {
    throw new UsageError(`the value may have at most ${VALUE_BYTES_MAX} bytes`)
  }
  const value = bytes.toString('base64')
  return await change({ success: [{ type: 'put', key, value }] }, options, context)
}

async function deleteKeys(
  command: Command,
  options: DeleteOptions,
  context: CommandContext,
): Promise<number> {
  const isPrefix = options.prefix === true
  const text = checkKey(command.args[0] ?? '', { isPrefix })
  const range = isPrefix ? { prefix: text } : { key: text }
  return await change({ success: [{ type: 'delete', ...range }] }, options, context)
}

async function change(
  input: CommandOptions<'kv.txn'>,
  options: NodeOptions,
  context: CommandContext,
): Promise<number> {
  const init = { paths: pathsOf(options), signal: context.signal }
  const result = await runCommand('kv.txn', input, init)
  context.result('mycelium.kv.txn/1', result, () => [
    result.succeeded ? `revision ${result.revision}` : 'the comparison failed',
  ])
  return result.succeeded ? EXIT_OK : EXIT_FAILED
}

const key = z.string().refine(isKey, KEY_RULE)
const value = z.string().refine((text) => text.isWellFormed(), 'must be text; see valueBase64')
const valueBase64 = z.base64('must be base64, padded')

const ACTION = z.lazy(() =>
  z.union(
    [
      z.strictObject({ put: key, value }),
      z.strictObject({ put: key, valueBase64 }),
      z.strictObject({ delete: key }),
      z.strictObject({ deletePrefix: z.string().refine(isPrefix, PREFIX_RULE) }),
    ],
    'must have put with value or valueBase64, or delete, or deletePrefix, and nothing else',
  ),
)

const COMPARE = z.lazy(() =>
  z.union(
    [
      z.strictObject({ key, value }),
      z.strictObject({ key, valueBase64 }),
      z.strictObject({ key, modRevision: z.int().min(0) }),
    ],
    'must have key with value, valueBase64 or modRevision (a whole number), and nothing else',
  ),
)

/** The JSON format that `kv txn` reads. Values are plain text unless marked as Base64. */
const TXN = z.lazy(() =>
  z.strictObject({
    compare: z.array(COMPARE).default([]),
    success: z.array(ACTION, 'must be a list of changes'),
    failure: z.array(ACTION, 'must be a list of changes').default([]),
  }),
)

async function transact(options: TxnOptions, context: CommandContext): Promise<number> {
  const { file } = options
  const name = file === '-' ? 'standard input' : file
  const what = { what: 'a transaction', bytesMax: VALUE_BYTES_MAX }
  const bytes = await readBounded({ file, ...what })
  let given: unknown
  try {
    // Decode strictly, or replacement characters would be written in place of invalid bytes.
    given = JSON.parse(decodeText(bytes, { fatal: true }))
  } catch (cause) {
    throw new UsageError(`${name} is not JSON: ${(cause as Error).message}`, { cause })
  }
  const { data, complaint } = examine(TXN, given)
  if (complaint !== undefined) throw new UsageError(`${name}: ${complaint}`)
  const input = {
    compare: data.compare.map((one) =>
      'modRevision' in one
        ? { key: one.key, modRevision: `${one.modRevision}` }
        : { key: one.key, value: encoded(one) },
    ),
    success: data.success.map(mutationOf),
    failure: data.failure.map(mutationOf),
  }
  return await change(input, options, context)
}

type TxnAction = z.output<typeof ACTION>

function mutationOf(action: TxnAction): CommandOptions<'kv.txn'>['success'][number] {
  if ('put' in action) return { type: 'put', key: action.put, value: encoded(action) }
  if ('delete' in action) return { type: 'delete', key: action.delete }
  return { type: 'delete', prefix: action.deletePrefix }
}

function encoded(given: { readonly value: string } | { readonly valueBase64: string }): string {
  return 'value' in given ? Buffer.from(given.value).toString('base64') : given.valueBase64
}

type WatchResult = CommandResult<'kv.watch'>

async function watchKeys(
  command: Command,
  options: WatchOptions,
  context: CommandContext,
): Promise<number> {
  const prefix = checkKey(command.args[0] ?? '', { isPrefix: true })
  const { signal } = context
  const init = { paths: pathsOf(options), signal }
  let from = options.from === undefined ? undefined : `${options.from}`
  while (!signal.aborted) {
    const input = { prefix, ...(from !== undefined && { from }) }
    const { changes, next }: WatchResult = await runCommand('kv.watch', input, init)
    from = next
    for (const one of changes) {
      const { revision, key, current } = one
      context.result('mycelium.kv.watch/1', one, () => [
        current === undefined
          ? `${revision}  deleted ${key}`
          : `${revision}  ${key} = ${textOf(current.value)}`,
      ])
    }
  }
  return EXIT_OK
}
