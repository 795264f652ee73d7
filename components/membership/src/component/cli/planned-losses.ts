import { clientOf } from '@mycelium/component'
import type { ActionContext } from '@mycelium/component/cli'
import { MACHINE_COMMANDS } from '@mycelium/management/component'

/**
 * Describes what the network loses without a node. It never rejects, and has no result after
 * `limitMs`, because a revocation must also work without a majority.
 */
export async function describeLossesWithout(
  { node, name = node }: { readonly node: string; readonly name?: string | undefined },
  limitMs: number,
  context: ActionContext,
): Promise<string[] | undefined> {
  const signal = AbortSignal.any([context.signal, AbortSignal.timeout(limitMs)])
  return await clientOf(MACHINE_COMMANDS)('machines.losses', { node }, { ...context, signal }).then(
    ({ losses }) => losses.map(({ message }) => `without ${name}, ${message}`),
    () => undefined,
  )
}
