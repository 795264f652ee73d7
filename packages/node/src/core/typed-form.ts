/** Rewrites the commands suggested in output so that the user can type them as shown. */
import { shellWord } from '@mycelium/component/core'
import { isNamed, type NamedCommand } from './option-order.ts'

/** A program or one of its commands. Commander's `Command` satisfies this type. */
export interface TypedCommand extends NamedCommand {
  readonly commands: readonly TypedCommand[]
  readonly options: readonly { readonly long?: string | null | undefined }[]
}

/** The package name of this project's checkout, where the command is an npm script. */
const WORKSPACE = 'mycelium-workspace'
/**
 * Matches a suggested command, with the `sudo` that it may have already. It also matches the text
 * of `quoteForeign`, which may have been cut short, so that no command is found inside that.
 */
const COMMAND = /“[^”]*|(?<![\w./@:-])(sudo |)mycelium((?: [a-z]+)+| --help)/g

/** Returns the command that invokes this program, based on the variables of npm and sudo. */
export function calledAs(environment: Readonly<Record<string, string | undefined>>): string {
  const {
    npm_command: command,
    npm_lifecycle_event: script,
    npm_package_name: name,
    npm_config_package: source,
  } = environment
  // Under `sudo -s` the command of sudo is the shell, and the user types no sudo.
  const isSudo = /^\S*\/mycelium(?: |$)/.test(environment['SUDO_COMMAND'] ?? '')
  if (isSudo && environment['USER'] === 'root') return 'sudo mycelium'
  if (command === undefined) return 'mycelium'
  const isNpx = script === 'npx'
  if (script === 'mycelium' || (name === WORKSPACE && !isNpx)) return 'npm run mycelium --'
  return isNpx && source ? `npx --package ${shellWord(source)} mycelium` : 'npx mycelium'
}

/**
 * Replaces `mycelium COMMAND` in a text with the equivalent command for this invocation.
 *
 * @param context - the value of `--context`, if it was given
 * @param dataDir - the node's data directory, if commands have to specify it
 */
export function typedForm(
  text: string,
  program: TypedCommand,
  {
    caller,
    dataDir,
    context,
  }: {
    readonly caller: string
    readonly context?: string | undefined
    readonly dataDir?: string | undefined
  },
): string {
  return text.replaceAll(COMMAND, (all, sudo: string, words?: string) => {
    if (words === undefined) return all
    let command = program
    for (const word of words.trim().split(' ')) {
      const below = command.commands.find((one) => isNamed(one, word))
      if (below === undefined) break
      command = below
    }
    if (command === program && words !== ' --help') return all
    const option = (flag: string, value: string | undefined): string =>
      value !== undefined && command.options.some(({ long }) => long === flag)
        ? ` ${flag} ${shellWord(value)}`
        : ''
    const start = caller.startsWith(sudo) ? caller : `${sudo}${caller}`
    return `${start}${option('--data-dir', dataDir)}${option('--context', context)}${words}`
  })
}
