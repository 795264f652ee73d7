import type { Command } from 'commander'

/** It is a registered symbol because a component may bring its own copy of this package. */
const VERBATIM = Symbol.for('mycelium.prints-verbatim')

/**
 * Marks a command whose standard output is data, such as a user's values or a guest's log. Node ids
 * in it are not replaced with names. The mark also holds for the command's subcommands.
 */
export function printVerbatim(command: Command): Command {
  return Object.assign(command, { [VERBATIM]: true })
}

/** Returns whether {@link printVerbatim} marks the command or a group that it is in. */
export function printsVerbatim(command: Command): boolean {
  return VERBATIM in command || (command.parent !== null && printsVerbatim(command.parent))
}
