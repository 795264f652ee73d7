import type { CommandContext, NodeOptions } from '@mycelium/component/cli'

/**
 * Runs `mycelium drill failover NAME` and prints the result.
 * @returns the exit code
 */
export async function failOverProject(
  name: string,
  options: NodeOptions,
  context: CommandContext,
): Promise<number> {
  const { failOver } = await import('./failover-action.ts')
  return await failOver(name, options, context)
}
