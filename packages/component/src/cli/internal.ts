import type { Command } from 'commander'

/**
 * `mycelium internal`, under which components put the roles of their child processes. Hidden,
 * because nobody types them and their options may change at any time.
 */
export function internalOf(program: Command): Command {
  const there = program.commands.find((one) => one.name() === 'internal')
  return there ?? program.command('internal', { hidden: true })
}
