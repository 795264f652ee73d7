/** Generates the CLI of a component that has none from its command schemas. */
import { clientOf, type CommandSpecs, EXIT_OK } from '@mycelium/component'
import {
  type Action,
  type AddCommand,
  addNodeOptions,
  inOneLine,
  type NodeOptions,
  pathsOf,
} from '@mycelium/component/cli'
import { type Command, InvalidArgumentError, Option } from 'commander'

/** The options that every command has. */
const TAKEN: readonly string[] = ['dataDir', 'configDir', 'output', 'verbose', 'help', 'version']

/** The part of a JSON Schema that is needed to define an option. */
interface Field {
  readonly type?: string
  readonly description?: string
  readonly default?: unknown
}

/** The part of a JSON Schema that is needed to define the options of a command. */
interface Fields {
  readonly properties?: object
  readonly required?: readonly string[]
}

/**
 * Creates a CLI command for each spec. For example, `toy.greet` with the input `{ firstName }`
 * becomes `mycelium toy greet --first-name TEXT`.
 *
 * @param inputs - JSON Schemas by command, which replace the inputs of the specs
 */
export function declaredCommands(
  specs: CommandSpecs = {},
  inputs: Readonly<Record<string, Fields>> = {},
): AddCommand {
  return (program, act) => {
    const made = new Set<Command>()
    for (const [name, { summary, input }] of Object.entries(specs)) {
      const command = name.split('.').reduce((group, word) => {
        const there = group.commands.find((one) => one.name() === word && made.has(one))
        const next = there ?? group.command(word).description(summary)
        made.add(next)
        return next
      }, program)
      const { properties = {}, required = [] } = inputs[name] ?? input.toJSONSchema({ io: 'input' })
      for (const [key, field] of Object.entries(properties)) {
        if (TAKEN.includes(key)) throw new Error(`${name}: every command has the option ${key}`)
        command.addOption(optionOf(key, field as Field, required.includes(key)))
      }
      addNodeOptions(command.description(summary)).action(act(actionOf(specs, name)))
    }
  }
}

function actionOf(specs: CommandSpecs, name: string): Action<NodeOptions> {
  return async (options, { signal, offline, result }) => {
    const given = Object.entries(options).filter(
      ([key]) => !TAKEN.includes(key) && key !== 'loginContext',
    )
    const init = { paths: pathsOf(options), signal, offline }
    const answer = (await clientOf(specs)(name, Object.fromEntries(given), init)) ?? {}
    const fields =
      typeof answer === 'object' && !Array.isArray(answer) ? answer : { result: answer }
    result(`mycelium.${name}/1`, fields, () => linesOf(fields))
    return EXIT_OK
  }
}

function optionOf(key: string, field: Field, isRequired: boolean): Option {
  const { type, description, default: standard } = field
  const flag = key.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)
  if (type === 'boolean') {
    const option = new Option(standard === true ? `--no-${flag}` : `--${flag}`, description)
    return isRequired ? option.default(false) : option
  }
  const what =
    type === 'string' ? 'text' : type === 'integer' || type === 'number' ? 'number' : 'json'
  const option = new Option(`--${flag} <${what}>`, description)
  if (what !== 'text') option.argParser((text) => parseJson(text, what))
  return option.default(standard).makeOptionMandatory(isRequired)
}

function parseJson(text: string, what: 'number' | 'json'): unknown {
  try {
    return JSON.parse(text)
  } catch {
    throw new InvalidArgumentError(what === 'json' ? 'It must be JSON.' : 'It must be a number.')
  }
}

function linesOf(fields: object): readonly string[] {
  const width = Math.max(0, ...Object.keys(fields).map((key) => key.length))
  return Object.entries(fields).map(([key, value]) =>
    inOneLine(`${key.padEnd(width)}  ${typeof value === 'string' ? value : JSON.stringify(value)}`),
  )
}
