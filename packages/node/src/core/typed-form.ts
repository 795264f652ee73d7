/** Commands in what is printed, in the form in which whoever reads it can type them. Pure. */
import { isNamed, type NamedCommand } from './option-order.ts'

/** A program, or one of its commands; commander's fit. */
export interface TypedCommand extends NamedCommand {
  readonly commands: readonly TypedCommand[]
  readonly options: readonly { readonly long?: string | null | undefined }[]
}

/** Of this project's checkout, where the command is a script. */
const WORKSPACE = 'mycelium-workspace'

/** What calls this program, by what npm tells the programs that it runs. */
export function calledAs(environment: Readonly<Record<string, string | undefined>>): string {
  const {
    npm_command: command,
    npm_lifecycle_event: script,
    npm_package_name: name,
    npm_config_package: source,
  } = environment
  if (command === undefined) return 'mycelium'
  const isNpx = script === 'npx'
  if (script === 'mycelium' || (name === WORKSPACE && !isNpx)) return 'npm run mycelium --'
  return isNpx && source ? `npx --package ${quoted(source)} mycelium` : 'npx mycelium'
}

/**
 * Replaces `mycelium COMMAND` in a text by what does the same where it is typed.
 *
 * @param dataDir - of the node that is spoken of, if it must be named
 */
export function typedForm(
  text: string,
  program: TypedCommand,
  { caller, dataDir }: { readonly caller: string; readonly dataDir?: string | undefined },
): string {
  return text.replaceAll(/(?<![\w./@:-])mycelium((?: [a-z]+)+| --help)/g, (all, words: string) => {
    let command = program
    for (const word of words.trim().split(' ')) {
      const below = command.commands.find((one) => isNamed(one, word))
      if (below === undefined) break
      command = below
    }
    if (command === program && words !== ' --help') return all
    const hasPlace = command.options.some(({ long }) => long === '--data-dir')
    const place = hasPlace && dataDir !== undefined ? ` --data-dir ${quoted(dataDir)}` : ''
    return `${caller}${place}${words}`
  })
}

/** One word of a shell. */
function quoted(word: string): string {
  return /^[\w./:@%+,=-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`
}
