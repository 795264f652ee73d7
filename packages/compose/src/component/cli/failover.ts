import type { CommandContext, NodeOptions } from '@mycelium/component/cli'

/** Carries out `mycelium drill failover NAME`, and prints its verdict. @returns the exit code */
export async function failOverProject(
  name: string,
  options: NodeOptions,
  context: CommandContext,
): Promise<number> {
  const { failOver } = await import('./failover-action.ts')
  return await failOver(name, options, context)
}
