import type { Command } from 'commander'

/** Returns the group `mycelium node`, to which several components add commands. */
export function nodeGroupOf(program: Command): Command {
  const group = program.commands.find((command) => command.name() === 'node')
  return group ?? program.command('node').description('Change a node of the network')
}
