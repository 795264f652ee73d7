/** Generates the CLI of a component that has none from its command schemas. */
import { type Command, InvalidArgumentError, Option } from 'commander'
import type { CommandSpecs } from '../commands/command-spec.ts'
import type { AddCommand } from './context.ts'
import { inOneLine } from '../core/escape.ts'
import { definePlainCommand } from './plain-commands.ts'

/** The options that every command has. */
const TAKEN: readonly string[] = ['dataDir', 'configDir', 'output', 'verbose', 'help', 'version']

/** The part of a JSON Schema that is needed to define an option. */
interface Field {
  readonly type?: string
  readonly description?: string
  readonly default?: unknown
}

/** The part of a JSON Schema that is needed to define the options of a command. */
export interface InputSchema {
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
  inputs: Readonly<Record<string, InputSchema>> = {},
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
      const options = Object.entries(properties).map(([key, field]) => {
        if (TAKEN.includes(key)) throw new Error(`${name}: every command has the option ${key}`)
        return optionOf(key, field as Field, required.includes(key))
      })
      definePlainCommand(
        command,
        act,
        { specs, name },
        { options, value: fieldsOf, lines: linesOf },
      )
    }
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

function fieldsOf(result: unknown): object {
  const answer = result ?? {}
  return typeof answer === 'object' && !Array.isArray(answer) ? answer : { result: answer }
}

/** Returns a line for each field. The output of a third party's command would keep line breaks. */
function linesOf(result: unknown): readonly string[] {
  const fields = Object.entries(fieldsOf(result))
  const width = Math.max(0, ...fields.map(([key]) => key.length))
  return fields.map(([key, value]) =>
    inOneLine(`${key.padEnd(width)}  ${typeof value === 'string' ? value : JSON.stringify(value)}`),
  )
}
