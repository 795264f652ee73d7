import type { Command } from 'commander'

/** Returns the group `mycelium config`, to which the node and a component add commands. */
export function configGroupOf(program: Command): Command {
  const group = program.commands.find((command) => command.name() === 'config')
  return group ?? program.command('config').description('Show, validate and change settings')
}
