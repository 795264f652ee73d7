/** What all actions share: their options, and the ways to ask the daemon. */
import { resolve } from 'node:path'
import { clientOf, type OptionsOf, UsageError } from '@mycelium/component'
import {
  type ActionContext,
  type CommandAction,
  type CommandContext,
  confirm,
  type NodeOptions,
  readLogin,
  readPassword,
} from '@mycelium/component/cli'
import { converse } from '@mycelium/component/conversation'
import { parseMoment } from '../../core/moment.ts'
import { addressOf } from '../address.ts'
import { BACKUP_COMMANDS, type Commands, type Result } from '../commands.ts'
import { SILENCE_MS_MAX } from '../constants.ts'

export interface Options extends NodeOptions {
  readonly from?: string
  readonly to?: string
  readonly as?: string
  readonly at?: string
  readonly id?: string
  readonly file?: string
  readonly timeZone?: string
  readonly limit?: string
  readonly keepDays?: number
  readonly keepWeeks?: number
  readonly keepMonths?: number
  readonly testDays?: number
  readonly checkDays?: number
  readonly passphraseFile?: string
  readonly loginFile?: string
  readonly tokenFile?: string
  readonly anonymous?: boolean
  readonly keepData?: boolean
  readonly plan?: boolean
  readonly repair?: boolean
  readonly force?: boolean
  readonly yes?: boolean
}

export type Action = CommandAction<Options>

/** Runs a command in the daemon, and prints the progress of a streamed one. */
export async function call<Name extends keyof Commands>(
  name: Name,
  input: OptionsOf<Commands[Name]>,
  { paths, signal, note }: ActionContext,
): Promise<Result<Name>> {
  if (!('isStreamed' in BACKUP_COMMANDS[name]))
    return await clientOf(BACKUP_COMMANDS)(name, input, { paths, signal })
  const onMessage = (message: unknown): void => note((message as { readonly line: string }).line)
  // SAFETY: the daemon's result follows the command's specification.
  return (await converse(
    paths.socket,
    { name, input },
    { signal, onMessage, silenceMs: SILENCE_MS_MAX },
  )) as Result<Name>
}

/** Parses a target. Anything without a scheme is a directory, which may be relative. */
export function targetOf(text: string): ReturnType<typeof addressOf> {
  return addressOf(/^[a-z\d]+:/i.test(text.trim()) || text.trim() === '' ? text : resolve(text))
}

/** Reads the credentials of a target that needs some. */
export async function loginOf(
  text: string,
  { loginFile, anonymous }: Options,
  { signal }: CommandContext,
) {
  const { kind } = targetOf(text)
  const isAsked = loginFile !== undefined || (kind !== 'folder' && kind !== 'bridge' && !anonymous)
  return isAsked ? await readLogin(loginFile, signal) : undefined
}

export async function passphraseOf(
  { passphraseFile: file }: Options,
  context: CommandContext,
): Promise<string> {
  return (
    await readPassword({ what: 'passphrase', flag: '--passphrase-file', file }, context)
  ).reveal()
}

/** Returns what opens the repository of `--from`, if that is given. */
export async function sourceOf(options: Options, context: CommandContext) {
  const { from } = options
  if (from === undefined) return undefined
  const { url } = targetOf(from)
  return {
    url,
    login: await loginOf(from, options, context),
    passphrase: await passphraseOf(options, context),
  }
}

/** Returns the fields by which `--at` selects a backup. */
export function choiceOf({ at }: Options): { readonly id?: string; readonly until?: number } {
  if (at === undefined) return {}
  const until = parseMoment(at)
  if (until !== undefined) return { until }
  if (/^[0-9a-f]{8,64}$/i.test(at)) return { id: at.toLowerCase() }
  throw new UsageError(
    `--at must be like 2027-01-03, "2027-01-03 14:30" or the id of a backup, got ${at}`,
  )
}

/** Prints what is about to happen, and returns whether the user agrees. */
export async function agrees(
  lines: readonly string[],
  { yes }: Options,
  context: CommandContext,
): Promise<boolean> {
  for (const line of lines) context.progress(context.typed(line))
  if (yes || (await confirm('Continue?', context, { isRisky: true }))) return true
  context.note('Nothing was done. To go on without a question, give --yes.')
  return false
}
