import type { Command } from 'commander'

/**
 * Returns the `mycelium internal` command, under which components add the entry points of their
 * child processes. It is hidden because users never type these, and their options may change.
 */
export function internalOf(program: Command): Command {
  const there = program.commands.find((one) => one.name() === 'internal')
  return there ?? program.command('internal', { hidden: true })
}
