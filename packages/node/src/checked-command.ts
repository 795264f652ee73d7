import { examine, UsageError } from '@mycelium/component'
import type { Composition, NodeCommand } from './composition.ts'

/**
 * Validates a command's input and applies its defaults.
 * @throws {UsageError} if the command is unknown or the input is invalid
 */
export function checkedCommand(
  { commands }: Composition,
  name: string,
  given: unknown,
): NodeCommand {
  const { spec } = commands.get(name) ?? {}
  if (spec === undefined) throw new UsageError('there is no such command')
  const { data, complaint } = examine(spec.input, given)
  if (complaint !== undefined) throw new UsageError(`${name}: ${complaint}`)
  return { name, input: data }
}
