import {
  type ActionContext,
  type AddCommand,
  addNodeOptions,
  asRaw,
  commandAction,
  type CommandAction,
  inOneLine,
  integer,
} from '@mycelium/component/cli'
import { runCommand, type CommandOptions, type CommandResult } from '../commands.ts'
import { NoSuchKeyError } from '../errors.ts'
import { checkKey, textOf } from './key-text.ts'

interface GetOptions {
  readonly prefix?: true
  readonly revision?: number
  readonly stale?: true
  readonly limit: number
  readonly after?: string
}

/** Adds `mycelium kv get`. */
export const addGet: AddCommand = (kv, act) => {
  const get = kv
    .command('get')
    .description("Print a key's value, or all keys and values with a prefix")
    .argument('<key>', 'key, or key prefix with --prefix')
    .option('--prefix', 'read all keys with this prefix')
    .option('--revision <number>', 'read at this revision', integer(1, Number.MAX_SAFE_INTEGER))
    .option('--stale', "read this node's local state, which may be out of date")
    .option('--limit <count>', 'maximum number of keys', integer(1, 10_000), 1_000)
    .option('--after <key>', 'with --prefix: start after this key')
  addNodeOptions(get).action(commandAction(act, showKeys))
}

const showKeys: CommandAction<GetOptions> = async (options, context, [name = '']) => {
  const isPrefix = options.prefix === true
  const key = checkKey(name, { isPrefix })
  const { limit, revision, after, stale: isStale = false } = options
  const input = {
    key,
    isPrefix,
    isStale,
    limit,
    ...(revision !== undefined && { revision: `${revision}` }),
    ...(after !== undefined && { after: checkKey(after) }),
  }
  const found = await readPages(input, context)
  const [item] = found.items
  const last = found.items.at(-1)
  if (!isPrefix && item === undefined) throw new NoSuchKeyError(inOneLine(key))
  context.result('mycelium.kv.get/1', found, () =>
    isPrefix
      ? [
          ...found.items.map((one) => `${one.key} = ${textOf(one.value)}`),
          ...(found.more && last ? [`... and more: --after ${inShell(last.key)}`] : []),
        ]
      : asRaw(found.items.map((one) => textOf(one.value))),
  )
}

type GetInput = CommandOptions<'kv.get'> & { readonly limit: number }

/** Reads as many pages as needed, all at one revision. A page holds at most 1 MiB. */
async function readPages(input: GetInput, init: ActionContext): Promise<CommandResult<'kv.get'>> {
  const first = await runCommand('kv.get', input, init)
  const { revision } = first
  const items = [...first.items]
  let { more } = first
  for (;;) {
    const after = items.at(-1)?.key
    const limit = input.limit - items.length
    if (!more || limit === 0 || after === undefined) return { items, more, revision }
    const page = await runCommand('kv.get', { ...input, revision, limit, after }, init)
    items.push(...page.items)
    ;({ more } = page)
  }
}

/**
 * Quotes a key for pasting into a shell. Other users choose keys, so none may inject shell syntax.
 */
function inShell(text: string): string {
  return /^[\w./:@%+,-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`
}
