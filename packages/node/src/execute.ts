import type { NodeCommands } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import { NODE, type NodeCommand } from './composition.ts'
import { type Executor, NODE_HANDLERS } from './handlers.ts'

/**
 * The one place where commands are carried out. Rejects as what they ask for does. `signal` ends
 * what only its asker has something of: work of others, and measurements.
 */
export async function execute(
  executor: Executor,
  command: NodeCommand,
  options: AbortOptions = {},
): Promise<unknown> {
  const { name, input } = command
  const { audit, effective } = executor.parts
  const { spec, owner } = effective.composition.command(name)
  const event = `command:${name.replaceAll('.', '-')}`
  try {
    // SAFETY: the handler and the input are of one name.
    const result = await (owner === NODE
      ? NODE_HANDLERS[name as keyof NodeCommands](executor, input as never)
      : executor.call(owner, command, options))
    if (spec.isAudited) audit.append({ event })
    return result
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error)
    if (spec.isAudited) audit.append({ event, reason: `failed: ${reason}` })
    throw error
  }
}
