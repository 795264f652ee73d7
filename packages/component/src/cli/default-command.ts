import type { Command } from 'commander'
import { UsageError } from '../errors.ts'

/**
 * Adds the subcommand that runs when none is named. It takes no arguments, so an argument is
 * reported as an unknown subcommand.
 */
export function addDefaultCommand(group: Command, name: string): Command {
  return group
    .command(name, { isDefault: true })
    .allowExcessArguments()
    .hook('preAction', (_, command) => {
      const [first] = command.args
      if (first === undefined) return
      if (group.args[0] === name) throw new UsageError(`too many arguments for '${name}'`)
      const names = group.commands.map((one) => one.name()).join(', ')
      throw new UsageError(`unknown command '${first}'; ${group.name()} has ${names}`)
    })
}
