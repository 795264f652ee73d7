import { type AddCommand, commandAction } from '@mycelium/component/cli'
import { Argument, type Command } from 'commander'
import type { CommandTree, Shell } from '../../core/completion.ts'

const NAMES = ['mycelium', 'myc']

/** Adds `mycelium completion SHELL`. */
export const addCompletion: AddCommand = (program, act) => {
  program
    .command('completion')
    .description('Print a shell completion script')
    .addArgument(
      new Argument('<shell>', 'shell to print the script for').choices(['bash', 'zsh', 'fish']),
    )
    .action(
      commandAction(act, async (_, { print }, [shell]) => {
        const { renderCompletion } = await import('../../core/completion.ts')
        // SAFETY: Commander has validated the argument against the choices.
        const script = renderCompletion(shell as Shell, treeOf(program), NAMES)
        for (const line of script.trimEnd().split('\n')) print(line)
      }),
    )
}

function treeOf(command: Command): CommandTree {
  const help = command.createHelp()
  return {
    name: command.name(),
    summary: command.summary() || command.description(),
    options: help.visibleOptions(command).flatMap(({ long, short, required: hasValue }) => {
      if (long == null) return []
      // A renamed option has its former long flag in `short`.
      if (short?.startsWith('--')) return [long, short].map((name) => ({ name, hasValue }))
      return [{ name: long, ...(short != null && { short }), hasValue }]
    }),
    commands: help
      .visibleCommands(command)
      .filter((one) => one.name() !== 'help')
      .flatMap((one) => [one.name(), ...one.aliases()].map((name) => ({ ...treeOf(one), name }))),
  }
}
