/** Generates the command line of a plain command, which sends one request and prints the answer. */
import { Argument, type Command, Option } from 'commander'
import type * as z from 'zod'
import type { AskOptions } from '../client/ask.ts'
import { clientOf } from '../client/client.ts'
import type { CommandSpec, CommandSpecs, OptionsOf, ResultOf } from '../commands/command-spec.ts'
import { EXIT_FAILED, EXIT_OK } from '../constants.ts'
import { type ActionContext, commandAction } from './actions.ts'
import { checkArgument } from './checked-argument.ts'
import type { Act, CommandContext } from './context.ts'
import { addDefaultCommand } from './default-command.ts'
import { addNodeOptions } from './node-options.ts'
import { renderTable } from './table.ts'

/** A positional argument, such as `['<name>', 'VM name']`. With a schema, it is checked at once. */
export type PlainArgument = Argument | readonly [usage: string, help: string, z.ZodType<string>?]

/** An option, such as `['--force', 'do not wait']`. The field has the name of its flag. */
export type PlainOption =
  | Option
  | readonly [flags: string, help: string, parse?: (text: string) => unknown, standard?: unknown]

/** A table with a row for each item of a result. */
export interface PlainTable<Result> {
  readonly head: readonly string[]
  readonly rows: (result: Result) => readonly (readonly string[])[]
  /** The sentence that replaces a table without rows. */
  readonly none?: string
}

/** Returns a command's input. It may read files, ask the user, and send other requests first. */
export type PlainInput<Spec extends CommandSpec, Given = OptionsOf<Spec>> = (
  given: Given,
  context: ActionContext,
) => OptionsOf<Spec> | Promise<OptionsOf<Spec>>

/** Returns the lines that people get for a result. */
export type PlainLines<Spec extends CommandSpec> = (
  result: ResultOf<Spec>,
  typed: CommandContext['typed'],
  input: OptionsOf<Spec>,
) => readonly string[]

/**
 * The command line of a plain command. People get its `sentence`, `table` and `lines`, in this
 * order. A command that the sentence or `none` suggests is shown as this user has to type it.
 *
 * @typeParam Given - the arguments and options, by field
 */
export interface PlainCommand<Spec extends CommandSpec, Given = OptionsOf<Spec>> {
  /** @default the last word of the command's name */
  readonly word?: string
  readonly alias?: string
  /** If true, it runs when its group is given without a subcommand. It then has no arguments. */
  readonly isDefault?: boolean
  /** @default the command's summary */
  readonly description?: string
  /** The positional arguments in their order, each under the name of its field. */
  readonly arguments?: Partial<Record<NoInfer<keyof Given>, PlainArgument>>
  readonly options?: readonly PlainOption[]
  /** Returns the command's input. @default the arguments and options as they are */
  readonly input?: (given: Given) => OptionsOf<Spec>
  /** Imports a function that replaces `input`, when the command runs. */
  readonly loadInput?: () => Promise<PlainInput<Spec, Given>>
  /** Returns how long the daemon may stay silent, in ms. @default as for any request */
  readonly silenceMs?: (input: OptionsOf<Spec>) => number
  /** The name of the result's schema. @default `mycelium.NAME/1` */
  readonly schema?: string
  /** Returns what programs get. @default the result */
  readonly value?: (result: ResultOf<Spec>, input: OptionsOf<Spec>) => object
  readonly sentence?: (result: ResultOf<Spec>, input: OptionsOf<Spec>) => string
  readonly table?: PlainTable<ResultOf<Spec>>
  readonly lines?: PlainLines<Spec>
  /** Imports `lines` when the command runs, so that other commands do not load a long function. */
  readonly loadLines?: () => Promise<PlainLines<Spec>>
  /** Returns whether the command exits with 1 after it has printed the result. */
  readonly isFailure?: (result: ResultOf<Spec>) => boolean
}

/** Adds the command line of the command `name`, and returns it. It may get further options. */
export type AddPlainCommand<Specs extends CommandSpecs> = <
  Name extends keyof Specs & string,
  Given = OptionsOf<Specs[Name]>,
>(
  name: Name,
  plain: PlainCommand<Specs[Name], Given>,
) => Command

type AnyCommand = PlainCommand<CommandSpec>
type Send = (name: string, input: OptionsOf<CommandSpec>, init: SendInit) => Promise<unknown>
type SendInit = ActionContext & AskOptions

/** Returns a function that adds plain commands to a group, or to the program itself. */
export function plainCommands<Specs extends CommandSpecs>(
  group: Command,
  act: Act,
  specs: Specs,
): AddPlainCommand<Specs> {
  return (name, plain) => {
    const { word = name.replace(/.*\./, ''), alias, isDefault } = plain
    const command = isDefault ? addDefaultCommand(group, word) : group.command(word)
    if (alias !== undefined) command.alias(alias)
    const send = specs[name]?.isStreamed ? sendStreamed : clientOf<CommandSpecs>(specs)
    // SAFETY: its functions get the input and the result of their own command.
    definePlainCommand(command, act, { specs, name, send }, plain as unknown as AnyCommand)
    return command
  }
}

/** Gives an existing command its description, arguments, options and action. */
export function definePlainCommand(
  command: Command,
  act: Act,
  { specs, name, send = clientOf(specs) }: { specs: CommandSpecs; name: string; send?: Send },
  plain: AnyCommand,
): void {
  command.description(plain.description ?? specs[name]?.summary ?? '')
  const positional = Object.entries(plain.arguments ?? {}) as [string, PlainArgument][]
  for (const [, one] of positional)
    command.addArgument('name' in one ? one : new Argument(one[0], one[1]))
  for (const one of plain.options ?? []) command.addOption('flags' in one ? one : optionOf(one))
  // The check of the released interface reads the schema's name from the command.
  const { resultSchema } = Object.assign(command, {
    resultSchema: plain.schema ?? `mycelium.${name}/1`,
  })
  addNodeOptions(command).action(
    commandAction(act, async (options, context) => {
      const { dataDir: _data, configDir: _config, loginContext: _login, ...flags } = options
      const given = { ...argumentsOf(command, positional), ...flags }
      const inputOf = plain.input ?? (await plain.loadInput?.())
      const input = (await inputOf?.(given, context)) ?? given
      const lines = plain.lines ?? (await plain.loadLines?.())
      const patience = plain.silenceMs && { silenceMs: plain.silenceMs(input) }
      const answer = await send(name, input, { ...context, ...patience })
      const value = plain.value?.(answer, input) ?? (answer as object)
      const { typed } = context
      context.result(resultSchema, value, () => {
        const first = [
          ...(plain.sentence ? [typed(plain.sentence(answer, input))] : []),
          ...(plain.table ? tableOf(plain.table, answer, typed) : []),
        ]
        const last = lines?.(answer, typed, input) ?? []
        // A copy would lose the mark of `asRaw`.
        return first.length === 0 ? last : [...first, ...last]
      })
      return plain.isFailure?.(answer) ? EXIT_FAILED : EXIT_OK
    }),
  )
}

/** Runs a streamed command, and prints its messages `{ type: 'progress', line }` as notes. */
const sendStreamed: Send = async (name, input, init) => {
  const { converse } = await import('../conversation.ts')
  const onMessage = (message: unknown): void => {
    const { type, line } = message as { readonly type?: string; readonly line: string }
    if (type === 'progress') init.note(line)
  }
  return await converse(init.paths.socket, { name, input }, { ...init, onMessage })
}

function optionOf([flags, help, parse, standard]: Exclude<PlainOption, Option>): Option {
  const option = new Option(flags, help).default(standard)
  return parse ? option.argParser(parse) : option
}

/** Returns the arguments that were given, by field. */
function argumentsOf(
  command: Command,
  positional: readonly (readonly [field: string, PlainArgument])[],
): Record<string, unknown> {
  const fields = positional.flatMap(([field, one], at): [string, unknown][] => {
    const value: unknown = command.processedArgs[at]
    const schema = 'name' in one ? undefined : one[2]
    if (schema) for (const text of [value ?? []].flat()) checkArgument(text as string, schema)
    return value === undefined ? [] : [[field, value]]
  })
  return Object.fromEntries(fields)
}

function tableOf(
  { head, rows, none }: PlainTable<unknown>,
  result: unknown,
  typed: CommandContext['typed'],
): readonly string[] {
  const found = rows(result)
  return found.length === 0 && none !== undefined ? [typed(none)] : renderTable(head, found)
}
