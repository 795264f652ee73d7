/** What the subcommands of `mycelium kv` do. It is loaded only when one of them runs. */
import { access } from 'node:fs/promises'
import { join } from 'node:path'
import { examine, UsageError } from '@mycelium/component'
import {
  type CommandAction,
  type PlainInput,
  readBounded,
  writeNewFile,
} from '@mycelium/component/cli'
import { decodeText } from '@mycelium/component/core'
import * as z from 'zod'
import {
  runCommand,
  type CommandOptions,
  type STATE_COMMANDS,
  type CommandResult,
} from '../commands.ts'
import { WITNESS_CACHE_FILE } from '../../witness-records/constants.ts'
import {
  BACKUP_BYTES_MAX,
  checkKey,
  isKey,
  isPrefix,
  KEY_RULE,
  PREFIX_RULE,
  textOf,
  VALUE_BYTES_MAX,
} from './key-text.ts'

type TxnInput<Given> = PlainInput<(typeof STATE_COMMANDS)['kv.txn'], Given>

interface RestoreOptions {
  readonly fromDisk?: true
  readonly yes?: true
}

export const backUpState: CommandAction = async (_, context, [file = '']) => {
  // In other commands `-` means a standard stream, so nobody means a file of that name.
  if (file === '-') throw new UsageError('a backup goes into a file: give its name')
  let revision = ''
  await writeNewFile(file, async () => {
    const packed = await runCommand('kv.backup', {}, context)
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
}

export const compareState: CommandAction = async (_, context, [file]) => {
  const result = await runCommand('kv.compare', await readBackup(file), context)
  context.result('mycelium.kv.compare/1', result, () => [
    ...result.newer.map(describeNewer),
    `seed files read: ${result.fileCount}; replicas with a newer state: ${result.newer.length}`,
  ])
}

async function readBackup(file: string | undefined): Promise<CommandOptions<'kv.restore'>> {
  const what = { what: 'the backup', bytesMax: BACKUP_BYTES_MAX }
  const backup = file && (await readBounded({ file, ...what })).toString('base64')
  return backup === undefined ? {} : { backup }
}

const OLDER_COPIES =
  'Projects and VMs may boot from older copies of their disks, and volumes may go on from older ' +
  'replicas, without their last writes. An older replica can overwrite a newer one that is up.'

export const restoreState: CommandAction<RestoreOptions> = async (options, context, [file]) => {
  if ((file === undefined) === (options.fromDisk === undefined)) {
    throw new UsageError('give either the file of a backup or --from-disk')
  }
  if (!options.yes) {
    // The comparison only adds to the refusal. The restore itself reports what made it fail.
    const { newer } = await access(join(context.paths.dataFolder, WITNESS_CACHE_FILE))
      .then(async () => await runCommand('kv.compare', await readBackup(file), context))
      .catch(() => ({ newer: [] }))
    throw new UsageError(
      'a restore replaces the shared state on all nodes, and discards newer writes. ' +
        newer.map((one) => `${describeNewer(one)}. `).join('') +
        `${OLDER_COPIES} ` +
        'Use it only if most voters are permanently lost and will stay off; if so, give --yes',
    )
  }
  const result = await runCommand('kv.restore', await readBackup(file), context)
  context.result('mycelium.kv.restore/1', result, () => [
    ...importLines(result),
    `restored the shared state as of revision ${result.revision}, as group ${result.group}: ` +
      context.typed('start this node (mycelium up); the others join when they connect'),
    OLDER_COPIES,
  ])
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

export const putKey: TxnInput<{ key: string; value?: string; file?: string }> = async (given) => {
  const { value: text, file } = given
  if ((text === undefined) === (file === undefined)) {
    throw new UsageError('give either a value or --file FILE')
  }
  const key = checkKey(given.key)
  const bytes =
    file === undefined
      ? Buffer.from(text ?? '')
      : await readBounded({ file, what: 'the value', bytesMax: VALUE_BYTES_MAX })
  if (bytes.length > VALUE_BYTES_MAX) {
    throw new UsageError(`the value may have at most ${VALUE_BYTES_MAX} bytes`)
  }
  const value = bytes.toString('base64')
  return { success: [{ type: 'put', key, value }] }
}

export const deleteKeys: TxnInput<{ key: string; prefix?: true }> = (given) => {
  const isPrefix = given.prefix === true
  const text = checkKey(given.key, { isPrefix })
  const range = isPrefix ? { prefix: text } : { key: text }
  return { success: [{ type: 'delete', ...range }] }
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

export const readTransaction: TxnInput<{ file: string }> = async ({ file }) => {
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
  return {
    compare: data.compare.map((one) =>
      'modRevision' in one
        ? { key: one.key, modRevision: `${one.modRevision}` }
        : { key: one.key, value: encoded(one) },
    ),
    success: data.success.map(mutationOf),
    failure: data.failure.map(mutationOf),
  }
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

export const watchKeys: CommandAction<{ from?: number }> = async (options, context, args) => {
  const prefix = checkKey(args[0] ?? '', { isPrefix: true })
  let from = options.from === undefined ? undefined : `${options.from}`
  while (!context.signal.aborted) {
    const input = { prefix, ...(from !== undefined && { from }) }
    const { changes, next }: WatchResult = await runCommand('kv.watch', input, context)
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
}
